namespace Dcp.Server.Telemetry;

/// <summary>
/// HAProxy's counters for the sessions of a frontend or of one of its targets. Changed by any thread with
/// <see cref="Interlocked"/>.
/// </summary>
internal sealed class ProxyCounters
{
    /// <summary>Sessions that got no server. For a target, those that tried it last.</summary>
    internal long Rejected;

    /// <summary>Sessions that continued with another target, because this one could not be reached.</summary>
    internal long Redispatches;

    /// <summary>Sessions that ended because the client disconnected or was silent for too long.</summary>
    internal long ClientAborts;

    /// <summary>Sessions that ended because the server disconnected or was silent for too long.</summary>
    internal long ServerAborts;

    /// <summary>Those of <see cref="ServerAborts"/> that the server has closed.</summary>
    internal long ResponseErrors;

    /// <summary>
    /// Times of sessions that had a server: until it was chosen, from then until the connection was established, and
    /// from accept to end.
    /// </summary>
    internal SlidingAverage QueueTime { get; } = new();

    internal SlidingAverage ConnectTime { get; } = new();

    internal SlidingAverage TotalTime { get; } = new();
}
