using Dcp.Server.Metrics;

namespace Dcp.Server.Targets;

/// <summary>Logs that a target went up or down, or that another one is the primary.</summary>
internal static class TargetLog
{
    /// <summary>Logs the role that a host has reported.</summary>
    /// <param name="before">The host's last role; null if unknown.</param>
    internal static void LogRole(PoolerLog log, TargetSet set, Member member, TargetRole? before)
    {
        var successor = member.Successor;
        if (successor is not null && !ReferenceEquals(successor, member.LoggedSuccessor))
            log.Warn(
                $"server {set.Name}/{member.Name} claims to be the primary{On(member)}, "
                    + $"but {successor.Name} has replaced it{On(successor)}: it gets no connections"
            );
        member.LoggedSuccessor = successor;
        if (successor is null && before is { } old && member.Role is { } now && old.InRecovery != now.InRecovery)
            log.Note($"server {set.Name}/{member.Name} is now a {now.Word}{On(member)}");
    }

    private static string On(Member member) =>
        member.Facts is { Timeline: > 0 and var timeline } ? $" (timeline {timeline})" : "";

    internal static void Tell(PoolerLog log, TargetSet set, Member member, CheckResult result)
    {
        var (active, backup) = (
            set.Members.Count(other => other.IsUp && !other.Entry.Backup),
            set.Members.Count(other => other.IsUp && other.Entry.Backup)
        );
        var who = $"{set.Name}/{member.Name}";
        var took = (long)result.Took.TotalMilliseconds;
        if (member.IsUp)
            log.TargetUp(who, result.Code, result.Info, took, active, backup, member.Active);
        else
            log.TargetDown(who, result.Code, result.Info, took, active, backup, member.Active);
        if (active + backup == 0)
            log.NoTarget(set.Name);
    }
}
