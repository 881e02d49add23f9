using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Targets;

/// <summary>The treatment of the servers that are connected to a host.</summary>
internal enum DrainAction
{
    /// <summary>The servers stay in use.</summary>
    Keep,

    /// <summary>
    /// Checks find the host down, and there is no other. Servers that still answer stay in use, and each is checked
    /// before a client gets it.
    /// </summary>
    Suspect,

    /// <summary>Idle servers are closed now, the others when their clients release them.</summary>
    Drain,

    /// <summary>All are closed at once.</summary>
    Abort,
}

/// <summary>Decides about a host's servers, from the state of all hosts. No IO, no clock.</summary>
/// <param name="Reason">The reason for the log, if the servers are closed.</param>
internal readonly record struct DrainDecision(DrainAction Action, CloseReason? Reason = null)
{
    /// <param name="allTargets">All hosts of the database, including this one.</param>
    /// <param name="requiredRole">The role that a host must have.</param>
    internal static DrainDecision Decide(
        TargetState target,
        IReadOnlyList<TargetState> allTargets,
        SessionAttrs requiredRole
    )
    {
        // The new primary does not have transactions that are committed here, so no client may see them succeed.
        if (target.LastSuccessor is not null)
            return new DrainDecision(DrainAction.Abort, CloseReason.HostReplaced);
        var downAction = target.Entry.ClosesConnectionsWhenDown ? DrainAction.Abort : DrainAction.Drain;
        if (target.EffectiveAdminState == AdminState.Maint)
            return new DrainDecision(downAction, CloseReason.HostDown);
        if (!target.IsHealthy)
            return HasAlternative(target, allTargets, requiredRole) || IsExternallyManaged(target, allTargets)
                ? new DrainDecision(downAction, CloseReason.HostDown)
                : new DrainDecision(DrainAction.Suspect);
        if (target.Role is { } role && !HasRequiredRole(role, target, allTargets, requiredRole))
            return new DrainDecision(DrainAction.Drain, CloseReason.HostHasWrongRole);
        // A host that has announced its shutdown is still used if it is the only one.
        return target.IsAvailable || (target.IsDrainedByShutdown && !HasAlternative(target, allTargets, requiredRole))
            ? new DrainDecision(DrainAction.Keep)
            : new DrainDecision(
                DrainAction.Drain,
                target.IsLagging ? CloseReason.HostLagging : CloseReason.HostDrained
            );
    }

    /// <summary>prefer-standby accepts a primary while no standby is available.</summary>
    private static bool HasRequiredRole(
        TargetRole role,
        TargetState target,
        IReadOnlyList<TargetState> allTargets,
        SessionAttrs requiredRole
    ) =>
        requiredRole == SessionAttrs.PreferStandby
            ? role.InRecovery || !allTargets.Any(other => !ReferenceEquals(other, target) && other.MayBeStandby)
            : role.Satisfies(requiredRole);

    /// <summary>
    /// The host is checked by HTTP, through a service that decides which host may be used, such as Patroni. As long as
    /// any host answers, another one may be promoted at any moment, and transactions committed here would be lost.
    /// </summary>
    private static bool IsExternallyManaged(TargetState target, IReadOnlyList<TargetState> allTargets) =>
        target.Entry.Check.Method.Kind == CheckKind.Http && allTargets.Any(other => other.HasResponded);

    /// <summary>New servers can be opened on another host, as far as dcp knows.</summary>
    private static bool HasAlternative(
        TargetState target,
        IReadOnlyList<TargetState> allTargets,
        SessionAttrs requiredRole
    ) =>
        allTargets.Any(other =>
            !ReferenceEquals(other, target)
            && other is { IsAvailable: true, ConsecutiveFailures: 0 }
            && (
                requiredRole is SessionAttrs.Any or SessionAttrs.PreferStandby
                || other.Role?.Satisfies(requiredRole) == true
            )
        );
}
