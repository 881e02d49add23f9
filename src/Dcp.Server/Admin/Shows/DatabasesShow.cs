using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Shows;

/// <summary>All databases that are configured or were made from the fallback entry, and the console's own.</summary>
internal sealed class DatabasesShow()
    : Show(
        "DATABASES",
        "name = database entry",
        "host = database hosts; NULL for the Unix socket",
        "port:int4 = port of the first host",
        "database = database name on the host",
        "force_user = user for all server connections; NULL if clients use their own",
        "pool_size:int4 = maximum server connections per pool; with automatic sizing, the largest pool's",
        "min_pool_size:int4 = minimum server connections per pool",
        "reserve_pool_size:int4 = additional connections for clients that wait too long",
        "server_lifetime:int4 = age in seconds at which an idle server connection is closed",
        "pool_mode = NULL if the global setting applies",
        "load_balance_hosts = load balancing method; NULL with a single host",
        "max_connections:int4 = max_db_connections; 0 is unlimited",
        "current_connections:int4 = current server connections",
        "max_client_connections:int4 = max_db_client_connections; 0 is unlimited",
        "current_client_connections:int4 = current client connections",
        "paused:int4 = 1 if paused",
        "disabled:int4 = 1 if disabled"
    )
{
    /// <summary>PgBouncer's value for its own database.</summary>
    internal const int ConsolePoolSize = 2;

    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        List<string?[]> rows = [.. context.Host.Registry.Databases.Select(database => Row(context, database))];
        rows.Add(ConsoleRow(context.Host.Settings, context.Host.Registry.ConsoleClientLimit.Count));
        return rows.OrderBy(row => row[0], StringComparer.Ordinal);
    }

    private static string?[] Row(ConsoleContext context, Database database)
    {
        var entry = database.Config;
        var settings = context.Host.Registry.Config.GetSettings(entry);
        return
        [
            database.Name,
            entry.Host,
            Cell.Format(entry.Ports[0]),
            entry.DbName,
            entry.User,
            Cell.Format(GetPoolSize(database, settings)),
            Cell.Format(settings.MinPoolSize),
            Cell.Format(settings.ReservePoolSize),
            Cell.Seconds(settings.ServerLifetime),
            entry.Overrides.Has("pool_mode") ? ValueKinds.PoolMode.Format(settings.PoolMode) : null,
            GetLoadBalanceHosts(entry),
            Cell.Format(settings.MaxDbConnections),
            Cell.Format(database.ServerLimit.Count),
            Cell.Format(settings.MaxDbClientConnections),
            Cell.Format(database.ClientLimit.Count),
            Cell.Format(database.IsPaused),
            Cell.Format(database.IsDisabled),
        ];
    }

    /// <summary>The value of load_balance_hosts if there are several hosts; otherwise null.</summary>
    internal static string? GetLoadBalanceHosts(DatabaseConfig entry) =>
        entry.Host?.Contains(',') == true ? ValueKinds.LoadBalanceHosts.Format(entry.LoadBalanceHosts) : null;

    /// <summary>The pool size. With automatic sizing, the largest current one.</summary>
    private static int GetPoolSize(Database database, PoolerSettings settings) =>
        settings.AutoSizeBounds is { } bounds
            ? database.Pools.All.Select(pool => pool.Size).DefaultIfEmpty(bounds.InitialSize).Max()
            : settings.PoolSize;

    private static string?[] ConsoleRow(PoolerSettings settings, int clientCount) =>
        [
            DcpConfig.ConsoleDatabase,
            null,
            Cell.Format(settings.ListenPort),
            DcpConfig.ConsoleDatabase,
            DcpConfig.ConsoleDatabase,
            Cell.Format(ConsolePoolSize),
            "0",
            Cell.Format(settings.ReservePoolSize),
            Cell.Seconds(settings.ServerLifetime),
            ValueKinds.PoolMode.Format(PoolMode.Statement),
            null,
            Cell.Format(settings.MaxDbConnections),
            "0",
            Cell.Format(settings.MaxDbClientConnections),
            Cell.Format(clientCount),
            "0",
            "0",
        ];
}
