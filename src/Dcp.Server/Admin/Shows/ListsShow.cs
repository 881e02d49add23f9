using Dcp.Server.Session;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The number of objects of each kind. Some are always 0, because dcp keeps no spare objects and lets the operating
/// system look up names.
/// </summary>
internal sealed class ListsShow() : Show("LISTS", "list = item type", "items:int4 = number of items")
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        var host = context.Host;
        var states = await host.CollectAsync(session => session.State);
        var loginCount = states.Count(state => state == ClientState.Login);
        (string Name, int Items)[] lists =
        [
            ("databases", host.Registry.Databases.Count() + 1),
            (
                "users",
                UsersShow
                    .GetUserNames(host.Registry.Config, host.Registry.Accounts.Select(account => account.Name))
                    .Count
            ),
            ("peers", host.Registry.Config.Peers.Count),
            ("pools", host.Pools.All.Count + 1),
            ("peer_pools", host.Registry.Config.Peers.Count),
            ("free_clients", 0),
            ("used_clients", states.Count - loginCount),
            ("login_clients", loginCount),
            ("free_servers", 0),
            ("used_servers", host.Pools.All.Sum(pool => pool.Snapshot().Servers.Count)),
            ("dns_names", host.Pools.Resolver.CachedNames.Count()),
            ("dns_zones", 0),
            ("dns_queries", 0),
            ("dns_pending", 0),
        ];
        return lists.Select(list => new string?[] { list.Name, Cell.Format(list.Items) });
    }
}
