using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Frontends;

/// <summary>The numbers of a frontend at one moment.</summary>
/// <param name="MaxSessions">Maximum number of simultaneous clients: <c>maxconn</c>, or a number that follows from the
/// limit of open files.</param>
/// <param name="Counters">The live counters, which continue to change.</param>
internal sealed record FrontendSnapshot(
    FrontendConfig Config,
    IReadOnlyList<EndPoint> ListenAddresses,
    int MaxSessions,
    int ClientCount,
    long PeakSessions,
    int WaitingCount,
    int PeakWaitingCount,
    FrontendCounters Counters,
    IReadOnlyList<TargetState> Targets
)
{
    internal long TotalConnections => Volatile.Read(ref Counters.TotalConnections);

    internal long BytesReceived => Volatile.Read(ref Counters.BytesReceived);

    internal long BytesSent => Volatile.Read(ref Counters.BytesSent);

    internal long DeniedCount => Volatile.Read(ref Counters.DeniedConnections);

    /// <summary>Clients that got no server.</summary>
    internal long FailedCount => Volatile.Read(ref Counters.Outcomes.Rejected);

    /// <summary>Connection attempts after a first one that failed.</summary>
    internal long Retries => Volatile.Read(ref Counters.Outcomes.Redispatches);
}
