using Dcp.Server.Telemetry;

namespace Dcp.Server.Targets;

/// <summary>Logs that a target went up or down, or that another one is the primary.</summary>
internal static class TargetLog
{
    /// <summary>Logs the role that a host has reported.</summary>
    /// <param name="before">The host's last role; null if unknown.</param>
    internal static void LogRole(PoolerLog log, TargetSet set, TargetState target, TargetRole? before)
    {
        var successor = target.Successor;
        if (successor is not null && !ReferenceEquals(successor, target.LoggedSuccessor))
            log.Warn(
                $"server {set.Name}/{target.Name} claims to be the primary{FormatTimeline(target)}, "
                    + $"but {successor.Name} has replaced it{FormatTimeline(successor)}: it gets no connections"
            );
        target.LoggedSuccessor = successor;
        if (successor is null && before is { } old && target.Role is { } now && old.InRecovery != now.InRecovery)
            log.Note($"server {set.Name}/{target.Name} is now a {now.Label}{FormatTimeline(target)}");
    }

    private static string FormatTimeline(TargetState target) =>
        target.HostInfo is { Timeline: > 0 and var timeline } ? $" (timeline {timeline})" : "";

    internal static void LogHealthChange(PoolerLog log, TargetSet set, TargetState target, CheckResult result)
    {
        var (active, backup) = (
            set.Members.Count(other => other.IsUp && !other.Entry.Backup),
            set.Members.Count(other => other.IsUp && other.Entry.Backup)
        );
        var name = $"{set.Name}/{target.Name}";
        var milliseconds = (long)result.Duration.TotalMilliseconds;
        if (target.IsUp)
            log.TargetUp(name, result.Code, result.Info, milliseconds, active, backup, target.ActiveCount);
        else
            log.TargetDown(name, result.Code, result.Info, milliseconds, active, backup, target.ActiveCount);
        if (active + backup == 0)
            log.NoTarget(set.Name);
    }
}
