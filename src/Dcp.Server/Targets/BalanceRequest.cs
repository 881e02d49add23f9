using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>A request for a target.</summary>
/// <param name="SourceHash">A hash of the client's address.</param>
/// <param name="RequiredRole">The role that the host must have.</param>
/// <param name="TriedTargets">Targets to which a connection has already failed; null for none.</param>
/// <param name="PreferLeastLoaded">Choose the target that has the least of its share, whatever the policy.</param>
internal readonly record struct BalanceRequest(
    ulong SourceHash = 0,
    SessionAttrs RequiredRole = SessionAttrs.Any,
    IReadOnlyCollection<TargetState>? TriedTargets = null,
    bool PreferLeastLoaded = false
);
