namespace Dcp.Server.Frontends;

/// <summary>
/// The end of a connection in HAProxy's two letters. The first is the cause: C client, S server, c or s a timeout on
/// that side, D server found down, K killed, R no capacity, P rejected, I internal error. The second is the phase: R
/// request, Q queue, C connecting, D data.
/// </summary>
/// <param name="Reason">The code in words, for counters.</param>
internal readonly record struct TerminationState(string Code, string Reason)
{
    internal static readonly TerminationState Normal = new("--", "both sides closed");
    internal static readonly TerminationState ClientAborted = new("CD", "client connection lost");
    internal static readonly TerminationState ServerAborted = new("SD", "server connection lost");
    internal static readonly TerminationState ClientTimeout = new("cD", "client timeout");
    internal static readonly TerminationState ServerTimeout = new("sD", "server timeout");
    internal static readonly TerminationState ServerDown = new("DD", "server is down");
    internal static readonly TerminationState Killed = new("KD", "killed");
    internal static readonly TerminationState ClientLeftConnecting = new("CC", "client left while connecting");
    internal static readonly TerminationState NoServer = new("SC", "no server");
    internal static readonly TerminationState ConnectTimeout = new("sC", "connect timeout");
    internal static readonly TerminationState ClientLeftQueue = new("CQ", "client left the queue");
    internal static readonly TerminationState QueueTimeout = new("sQ", "queue timeout");
    internal static readonly TerminationState QueueFull = new("RQ", "queue is full");
    internal static readonly TerminationState BadProxyHeader = new("PR", "bad PROXY header");
    internal static readonly TerminationState ProxyHeaderTimeout = new("cR", "PROXY header timeout");
    internal static readonly TerminationState InternalError = new("ID", "internal error");

    /// <summary>The client has disconnected or was silent for too long, except before its first bytes.</summary>
    internal bool IsClientAbort => Code[0] is 'C' or 'c' && Code[1] != 'R';

    /// <summary>The server has disconnected or was silent for too long, after the connection was established.</summary>
    internal bool IsServerAbort => Code[0] is 'S' or 's' && Code[1] == 'D';

    /// <summary>The client got no service.</summary>
    internal bool IsUnserved => Code[1] is 'C' or 'Q' && Code[0] != 'C';
}
