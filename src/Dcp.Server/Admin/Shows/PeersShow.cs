namespace Dcp.Server.Admin.Shows;

/// <summary>The entries of [peers], and the other addresses of peer_dns_name.</summary>
internal sealed class PeersShow()
    : Show(
        "PEERS",
        "peer_id:int4 = peer ID; 0 for a peer found through peer_dns_name",
        "host = peer's host",
        "port:int4 = peer's port",
        "pool_size:int4 = maximum concurrent cancel requests"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var config = context.Host.Registry.Config;
        var configuredRows =
            from peer in config.Peers.Values
            orderby peer.Id
            select new string?[]
            {
                Cell.Format(peer.Id),
                peer.Host,
                Cell.Format(peer.Port),
                Cell.Format(peer.PoolSize ?? Math.Max(0, config.Pooler.DefaultPoolSize)),
            };
        var discoveredRows =
            from peer in context.Host.PeerGroup?.OtherPeers ?? []
            select new string?[] { "0", $"{peer.Address}", Cell.Format(peer.Port), "0" };
        return configuredRows.Concat(discoveredRows);
    }
}
