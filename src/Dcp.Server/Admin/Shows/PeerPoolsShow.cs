namespace Dcp.Server.Admin.Shows;

/// <summary>Cancel requests that are being passed on, by peer.</summary>
internal sealed class PeerPoolsShow()
    : Show(
        "PEER_POOLS",
        "peer_id:int4 = peer ID",
        "cl_active_cancel_req:int4 = cancel requests being forwarded to the peer",
        "cl_waiting_cancel_req:int4 = always 0",
        "sv_active_cancel:int4 = same as cl_active_cancel_req",
        "sv_login:int4 = always 0"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from peer in context.Host.Registry.Config.Peers.Values
        orderby peer.Id
        let inFlightCount = Cell.Format(context.Host.PeerCancels.GetInFlightCount(peer.Id))
        select new string?[] { Cell.Format(peer.Id), inFlightCount, "0", inFlightCount, "0" };
}
