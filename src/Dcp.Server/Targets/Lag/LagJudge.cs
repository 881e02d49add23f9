using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>Compares a host's lag with the max_lag of one entry. Unknown lag counts as too much.</summary>
internal static class LagJudge
{
    /// <summary>Longest time for which a standby stays in use although its lag is unknown.</summary>
    internal static readonly TimeSpan Doubt = TimeSpan.FromSeconds(1);

    /// <summary>Updates a member's role and verdict, and tells the log and the pools of changes.</summary>
    /// <param name="host">Null if the host is not asked for now. </param>
    /// <param name="primary">The answer for the last mark; null if there is none.</param>
    internal static void Apply(TargetSet set, Member member, HostLog? host, LogPosition? primary, Reactor reactor)
    {
        var (freshness, wasLate) = (member.Freshness, member.IsLate);
        if (host is null || member is not { Entry.Lag: { } config, Wanted: not AdminState.Maint })
        {
            freshness.Verdict = freshness.Verdict.Paused;
            return;
        }

        var verdict = Judge(host, primary, freshness.Verdict.IsLate, config.Most, reactor);
        // A host that does not report may have been promoted, so the search for a primary has to try it.
        freshness.Verdict = verdict with
        {
            Excludes = verdict.IsLate && (host.Position is not null || !set.WantsPrimary),
        };
        var isNews =
            host.Position is { } position && IsChange(member, position) && set.Learn(member, FactsOf(member, position));
        if (member.IsLate && !wasLate && host.Silence is null)
            set.Services.Log.Warn(
                $"server {set.Name}/{member.Name} is too far behind the primary: {freshness.Verdict.Why}"
            );
        else if (wasLate && !member.IsLate && host.Position is { InRecovery: true })
            set.Services.Log.Note($"server {set.Name}/{member.Name} has caught up with the primary");
        if (isNews || wasLate != member.IsLate)
            set.Services.Changed?.Invoke(member);
    }

    private static LagVerdict Judge(HostLog host, LogPosition? primary, bool wasLate, TimeSpan limit, Reactor reactor)
    {
        var (now, position) = (reactor.Now, host.Position);
        LagVerdict verdict = new() { Position = position, IsDecided = true };
        if (position is { InRecovery: false })
            return verdict;
        if (host.Silence is { } silence)
            return verdict with { IsLate = true, Why = $"position unknown: {silence}" };
        if (position is not null && primary is not null && position?.System != primary?.System)
            return verdict with { IsLate = true, Why = "standby of another cluster" };

        // A standby that does not answer may lack anything since the question.
        var since = Math.Min(host.Progress.LagSince ?? now, host.AskingSince ?? now);
        var lag = reactor.Elapsed(Math.Min(since, now), now);
        var isUnknown = host.UnknownSince is not null;
        // A standby that catches up is only used again when it is well within the limit, so that its state does not
        // change constantly.
        var isLate = host.UnknownSince is { } unknown
            ? wasLate || reactor.Elapsed(unknown, now) > (limit < Doubt ? limit : Doubt)
            : lag > (wasLate ? limit / 2 : limit);
        return verdict with
        {
            Lag = position is null || primary is null ? null : lag,
            IsLate = isLate,
            IsDecided = isLate || !isUnknown,
            Why =
                !isLate ? null
                : position is null ? "position unknown"
                : primary is null ? "position of the primary unknown"
                : position?.Timeline != primary?.Timeline ? "old timeline"
                : $"lag {lag.TotalSeconds:F1}s",
        };
    }

    /// <summary>The host's role or timeline has changed. Other results of its health checks stay as they are.</summary>
    private static bool IsChange(Member member, LogPosition position) =>
        member.Facts is not { } known
        || known.Role.InRecovery != position.InRecovery
        || (!position.InRecovery && known.Timeline != position.Timeline);

    private static HostFacts FactsOf(Member member, LogPosition position) =>
        new(
            new TargetRole(position.InRecovery, member.Role?.ReadOnly ?? false),
            position.InRecovery ? 0 : position.Timeline,
            position.InRecovery ? null : member.Facts?.System
        );
}
