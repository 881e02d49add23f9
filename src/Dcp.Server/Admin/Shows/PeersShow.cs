namespace Dcp.Server.Admin.Shows;

/// <summary>The entries of [peers], and the other addresses of peer_dns_name.</summary>
internal sealed class PeersShow()
    : Show(
        "PEERS",
        "peer_id:i = peer ID; 0 for a peer found through peer_dns_name",
        "host = peer's host",
        "port:i = peer's port",
        "pool_size:i = maximum concurrent cancel requests"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleContext call)
    {
        var config = call.Host.Registry.Config;
        var numbered =
            from peer in config.Peers.Values
            orderby peer.Id
            select new string?[]
            {
                Cell.Format(peer.Id),
                peer.Host,
                Cell.Format(peer.Port),
                Cell.Format(peer.PoolSize ?? Math.Max(0, config.Pooler.DefaultPoolSize)),
            };
        var found =
            from peer in call.Host.PeerGroup?.OtherPeers ?? []
            select new string?[] { "0", $"{peer.Address}", Cell.Format(peer.Port), "0" };
        return numbered.Concat(found);
    }
}
