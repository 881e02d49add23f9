using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// The state of a database's hosts at one moment: the primaries, their timelines, and which primary has been replaced
/// by another. Immutable: any thread.
/// </summary>
internal sealed class Topology
{
    internal static readonly Topology Empty = new(SessionAttrs.Any, []);

    private readonly SessionAttrs _requiredRole;
    private readonly HostEntry[] _hosts;

    private Topology(SessionAttrs requiredRole, HostEntry[] hosts)
    {
        _requiredRole = requiredRole;
        _hosts = hosts;
    }

    /// <summary>The host's information; null if it has not reported any.</summary>
    internal HostInfo? GetInfo(TargetState target) => Find(target)?.Info;

    /// <summary>
    /// The primary that has replaced this one; null if there is none. A promotion begins a higher timeline. So of two
    /// primaries of one system, the one with the lower timeline is the old one, whatever it reports.
    /// </summary>
    internal TargetState? FindSuccessor(TargetState target)
    {
        // With target_session_attrs=any all hosts are equal.
        if (_requiredRole == SessionAttrs.Any || Find(target) is not { Info.Role.InRecovery: false } oldPrimary)
            return null;
        HostEntry? newest = null;
        foreach (var other in _hosts)
        {
            if (other.Replaces(newest ?? oldPrimary))
                newest = other;
        }

        return newest?.Target;
    }

    /// <summary>The topology after a host has reported new information.</summary>
    /// <param name="order">A number that is higher in each call.</param>
    internal Topology With(TargetState target, HostInfo info, long order)
    {
        var previousEntry = Find(target);
        var promotionOrder = previousEntry switch
        {
            _ when info.Role.InRecovery => 0,
            { Info.Role.InRecovery: true } => order,
            _ => previousEntry?.PromotionOrder ?? 0,
        };
        // Some sources do not report the timeline. A known primary keeps its last one until another is reported.
        if (
            info is { Timeline: 0, Role.InRecovery: false }
            && previousEntry is { Info.Role.InRecovery: false } previous
        )
            info = info with { Timeline = previous.Info.Timeline, SystemId = previous.Info.SystemId };
        return new Topology(_requiredRole, [.. Except(target), new HostEntry(target, info, promotionOrder)]);
    }

    /// <summary>The topology without this host's information.</summary>
    internal Topology Without(TargetState target) => new(_requiredRole, [.. Except(target)]);

    /// <summary>The topology for these hosts and this required role.</summary>
    internal Topology WithTargets(SessionAttrs requiredRole, IReadOnlyList<TargetState> states) =>
        new(requiredRole, Array.FindAll(_hosts, host => states.Contains(host.Target)));

    private HostEntry? Find(TargetState target)
    {
        foreach (var host in _hosts)
        {
            if (ReferenceEquals(host.Target, target))
                return host;
        }

        return null;
    }

    private IEnumerable<HostEntry> Except(TargetState target) =>
        _hosts.Where(host => !ReferenceEquals(host.Target, target));

    /// <param name="PromotionOrder">The order of the promotions that were observed; 0 if the host was a primary from
    /// the start.</param>
    private sealed record HostEntry(TargetState Target, HostInfo Info, long PromotionOrder)
    {
        /// <summary>Both hosts are primaries, and this one is newer.</summary>
        internal bool Replaces(HostEntry old)
        {
            var (current, older) = (Info, old.Info);
            if (current.Role.InRecovery)
                return false;
            if (current.SystemId is { } systemId && older.SystemId is { } otherSystemId && systemId != otherSystemId)
                return false;
            return current.Timeline > 0 && older.Timeline > 0
                ? current.Timeline > older.Timeline
                : PromotionOrder > old.PromotionOrder;
        }
    }
}
