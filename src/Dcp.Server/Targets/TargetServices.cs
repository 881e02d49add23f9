using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;

namespace Dcp.Server.Targets;

/// <summary>The services that a set of targets needs from the rest of the process.</summary>
/// <param name="Access">The login and encryption for the checks of a target.</param>
internal sealed record TargetServices(
    IReadOnlyList<Reactor> Reactors,
    Resolver Resolver,
    PoolerLog Log,
    Func<TargetEntry, CheckAccess> Access
)
{
    internal TimeProvider Clock => Reactors[0].Clock;

    /// <summary>The health checks, which other sets may share.</summary>
    internal SharedChecks Checks { get; init; } = new();

    /// <summary>The watches for the lag of standbys; null for a frontend.</summary>
    internal LagWatches? Watches { get; init; }

    /// <summary>
    /// The login for a watch, whose password may have to be fetched; null with the reason if that fails.
    /// </summary>
    internal Func<TargetEntry, Task<(CheckAccess? Access, string? Problem)>>? LagAccess { get; init; }

    /// <summary>There are clients for whom the lag of standbys matters. Any thread.</summary>
    internal Func<bool>? IsInUse { get; init; }

    /// <summary>
    /// Called when a member went up or down, or when an operator has changed its state. On any thread, outside all
    /// locks.
    /// </summary>
    internal Action<Member>? Changed { get; init; }

    /// <summary>
    /// Called when the database's own settings have changed, so that new sessions begin with other values. On any
    /// thread, outside all locks.
    /// </summary>
    internal Action? Reconfigured { get; init; }

    /// <summary>
    /// Called when a name no longer has the member's address. On the first reactor, outside all locks.
    /// </summary>
    internal Action<Member>? Gone { get; init; }
}
