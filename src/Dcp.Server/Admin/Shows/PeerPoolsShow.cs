namespace Dcp.Server.Admin.Shows;

/// <summary>Cancel requests that are being passed on, by peer.</summary>
internal sealed class PeerPoolsShow()
    : Show(
        "PEER_POOLS",
        "peer_id:i = peer ID",
        "cl_active_cancel_req:i = cancel requests being forwarded to the peer",
        "cl_waiting_cancel_req:i = always 0",
        "sv_active_cancel:i = same as cl_active_cancel_req",
        "sv_login:i = always 0"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from peer in context.Host.Registry.Config.Peers.Values
        orderby peer.Id
        let inFlightCount = Cell.Format(context.Host.PeerCancels.GetInFlightCount(peer.Id))
        select new string?[] { Cell.Format(peer.Id), inFlightCount, "0", inFlightCount, "0" };
}
