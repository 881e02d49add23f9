using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Admin.Shows;

/// <summary>The users in auth_file, [users] and database entries, with their limits.</summary>
internal sealed class UsersShow()
    : Show(
        "USERS",
        "name = user from auth_file, [users] or a database entry",
        "pool_size = per-user override; empty if inherited from the database",
        "reserve_pool_size = likewise for the reserve pool",
        "pool_mode = NULL if inherited from the database",
        "max_user_connections:int4 = 0 is unlimited",
        "current_connections:int4 = current server connections",
        "max_user_client_connections:int4 = 0 is unlimited",
        "current_client_connections:int4 = current client connections"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var registry = context.Host.Registry;
        var serverCounts = registry.Accounts.ToDictionary(
            account => account.Name,
            account => account.ServerLimit.Count,
            StringComparer.Ordinal
        );
        return GetUserNames(registry.Config, serverCounts.Keys)
            .Select(name =>
                Row(registry.Config, name, serverCounts.GetValueOrDefault(name), registry.CountClients(name))
            );
    }

    internal static SortedSet<string> GetUserNames(DcpConfig config, IEnumerable<string> accountNames) =>
        new(
            config.Secrets.Names.Concat(config.Users.Keys).Concat(accountNames).Append(DcpConfig.ConsoleDatabase),
            StringComparer.Ordinal
        );

    private static string?[] Row(DcpConfig config, string name, int serverCount, int clientCount)
    {
        var overrides = config.FindUser(name)?.Overrides ?? EntryOverrides.None;
        var settings = overrides.ApplyTo(config.Pooler);
        return
        [
            name,
            overrides.Has("pool_size") ? FormatPoolSize(settings.DefaultPoolSize) : "",
            overrides.Has("reserve_pool_size") ? FormatPoolSize(settings.ReservePoolSize) : "",
            overrides.Has("pool_mode") ? ValueKinds.PoolMode.Format(settings.PoolMode) : null,
            Cell.Format(settings.MaxUserConnections),
            Cell.Format(serverCount),
            Cell.Format(settings.MaxUserClientConnections),
            Cell.Format(clientCount),
        ];
    }

    /// <summary>Right-aligned text, as in PgBouncer.</summary>
    private static string FormatPoolSize(int size) => ValueKinds.PoolSize.Format(size).PadLeft(9);
}
