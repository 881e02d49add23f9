namespace Dcp.Net;

/// <summary>The destination of a connection that leaves its reactor as soon as no operation is pending.</summary>
internal sealed record PendingMove(Reactor Target, Action<Connection> OnArrived)
{
    /// <summary>For connections that leave the process, and do not arrive at another reactor.</summary>
    internal static readonly PendingMove Handoff = new(null!, _ => { });
}
