using Dcp.Server.Config;
using Dcp.Server.Config.Table;

namespace Dcp.Server.Admin.Shows;

/// <summary>The users in auth_file, [users] and database entries, with their limits.</summary>
internal sealed class UsersShow()
    : Show(
        "USERS",
        "name = user from auth_file, [users] or a database entry",
        "pool_size = per-user override; empty if inherited from the database",
        "reserve_pool_size = likewise for the reserve pool",
        "pool_mode = NULL if inherited from the database",
        "max_user_connections:i = 0 is unlimited",
        "current_connections:i = current server connections",
        "max_user_client_connections:i = 0 is unlimited",
        "current_client_connections:i = current client connections"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call)
    {
        var catalog = call.Host.Catalog;
        var accounts = catalog.Accounts.ToDictionary(
            account => account.Name,
            account => account.Budget.Taken,
            StringComparer.Ordinal
        );
        return Names(catalog.Config, accounts.Keys)
            .Select(name => Row(catalog.Config, name, accounts.GetValueOrDefault(name), catalog.CountClientsOf(name)));
    }

    internal static SortedSet<string> Names(DcpConfig config, IEnumerable<string> accounts) =>
        new(
            config.Secrets.Names.Concat(config.Users.Keys).Concat(accounts).Append(DcpConfig.ConsoleDatabase),
            StringComparer.Ordinal
        );

    private static string?[] Row(DcpConfig config, string name, int servers, int clients)
    {
        var own = config.FindUser(name)?.Own ?? OwnSettings.None;
        var settings = own.Over(config.Pooler);
        return
        [
            name,
            own.Has("pool_size") ? Size(settings.DefaultPoolSize) : "",
            own.Has("reserve_pool_size") ? Size(settings.ReservePoolSize) : "",
            own.Has("pool_mode") ? Kinds.PoolMode.Format(settings.PoolMode) : null,
            Cell.Of(settings.MaxUserConnections),
            Cell.Of(servers),
            Cell.Of(settings.MaxUserClientConnections),
            Cell.Of(clients),
        ];
    }

    /// <summary>Right-aligned text, as in PgBouncer.</summary>
    private static string Size(int size) => Kinds.PoolSize.Format(size).PadLeft(9);
}
