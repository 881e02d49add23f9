using Dcp.Server.Telemetry;

namespace Dcp.Server.Frontends;

/// <summary>The counters of a frontend since the start. Changed by any thread with <see cref="Interlocked"/>.</summary>
internal sealed class FrontendCounters(TimeProvider clock)
{
    /// <summary>Accepted connections.</summary>
    internal long TotalConnections;

    /// <summary>Connections that became sessions. The others sent no PROXY header although one was required.</summary>
    internal long SessionsStarted;

    /// <summary>Current sessions.</summary>
    internal long OpenSessions;
    internal long PeakSessions;

    internal long BytesReceived;
    internal long BytesSent;
    internal long DeniedConnections;

    internal RateCounter ConnectionRate { get; } = new(clock);

    internal RateCounter SessionRate { get; } = new(clock);

    internal ProxyCounters Outcomes { get; } = new();
}
