namespace Dcp.Tests.Simulation.Commits;

internal enum Direction
{
    Requests,
    Replies,
}

internal enum FaultKind
{
    Close,
    Reset,

    /// <summary>Nothing passes in either direction for seconds, and then the connection is reset.</summary>
    Silence,

    /// <summary>A proxy sends its own FATAL 08P01 and closes, as PgBouncer does after its query_timeout.</summary>
    ProxyError,

    /// <summary>The host ends all sessions with FATAL 57P01, and refuses connections for a while.</summary>
    Restart,

    /// <summary>The host ends all sessions without a message, and refuses connections for a while.</summary>
    Crash,

    /// <summary>An idle session ends with FATAL 57P05. Any other connection just closes.</summary>
    IdleTimeout,

    /// <summary>A CockroachDB node drains for a while.</summary>
    Drain,

    /// <summary>
    /// The primary crashes, its synchronous standby is promoted, and the old primary returns as a standby.
    /// </summary>
    Promotion,

    /// <summary>The operator runs KILL, and RESUME a moment later.</summary>
    Kill,

    /// <summary>dcp ends all sessions, as in an immediate shutdown.</summary>
    Shutdown,
}

/// <summary>A fault on a server connection.</summary>
/// <param name="Start">The time from the start of the history.</param>
/// <param name="Direction">
/// The direction that breaks <paramref name="Offset"/> bytes after the start. If null, the fault hits any connection
/// at the start, even an idle one.
/// </param>
/// <param name="Delay">
/// The time between the break and the end of the connection. The other direction still works meanwhile, so a request
/// can arrive and commit while its reply is lost.
/// </param>
internal sealed record Fault(FaultKind Kind, TimeSpan Start, Direction? Direction, int Offset, TimeSpan Delay);
