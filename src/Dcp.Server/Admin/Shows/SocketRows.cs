using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Shows;

/// <summary>Reads connections, each on its own reactor.</summary>
internal static class SocketRows
{
    internal static async Task<IEnumerable<SocketRow>> ReadClientsAsync(SessionHost host) =>
        (await host.CollectAsync(SocketRow.From)).OrderBy(row => row.SortKey);

    /// <summary>Reads all servers. A server that keeps moving between reactors may be missing.</summary>
    internal static async Task<IEnumerable<SocketRow>> ReadServersAsync(SessionHost host)
    {
        var unreadServers = host
            .Pools.All.Select(pool => pool.Snapshot())
            .SelectMany(pool => pool.Servers.Concat(pool.ListeningServers))
            .ToList();
        List<SocketRow> rows = [];
        for (var pass = 0; pass < 2 && unreadServers.Count > 0; pass++)
        {
            foreach (var reactor in host.Reactors)
            {
                var servers = unreadServers;
                (var readRows, unreadServers) = await ReactorCall.RunAsync(reactor, () => Read(servers));
                rows.AddRange(readRows);
            }
        }

        return rows.OrderBy(row => row.SortKey);
    }

    private static (List<SocketRow> Read, List<ServerConnection> Others) Read(List<ServerConnection> servers)
    {
        List<SocketRow> readRows = [];
        List<ServerConnection> onOtherReactors = [];
        foreach (var server in servers)
        {
            if (!(server.Connection?.IsOnCurrentReactor ?? server.Reactor.IsCurrent))
                onOtherReactors.Add(server);
            else if (server.State != ServerState.Closed)
                readRows.Add(SocketRow.From(server));
        }

        return (readRows, onOtherReactors);
    }
}
