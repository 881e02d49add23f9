using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>The treatment of the servers that are connected to a host.</summary>
internal enum FateKind
{
    /// <summary>The servers stay in use.</summary>
    Keep,

    /// <summary>
    /// Checks find the host down, and there is no other. Servers that still answer stay in use, and each is checked
    /// before a client gets it.
    /// </summary>
    Doubt,

    /// <summary>Idle servers are closed now, the others when their clients give them back.</summary>
    Leave,

    /// <summary>All are closed at once.</summary>
    Cut,
}

/// <summary>Decides about a host's servers, from the state of all hosts. No IO, no clock.</summary>
/// <param name="Reason">The reason for the log, if the servers are closed.</param>
internal readonly record struct Fate(FateKind Kind, string Reason = "")
{
    internal const string Replaced = "another host is the primary";
    internal const string Unwanted = "target is drained";
    private const string Late = "standby is too far behind (max_lag)";
    private const string Down = "target is down";
    private const string WrongRole = "host does not match target_session_attrs";

    /// <param name="all">All hosts of the database, including this one.</param>
    /// <param name="attrs">The role that a host must have.</param>
    internal static Fate Of(Member member, IReadOnlyList<Member> all, SessionAttrs attrs)
    {
        // The new primary does not have transactions that are committed here, so no client may see them succeed.
        if (member.Successor is not null)
            return new Fate(FateKind.Cut, Replaced);
        var whenDown = member.Entry.CutsWhenDown ? FateKind.Cut : FateKind.Leave;
        if (member.Wanted == AdminState.Maint)
            return new Fate(whenDown, Down);
        if (!member.IsHealthy)
            return HasBetter(member, all, attrs) || IsJudged(member, all)
                ? new Fate(whenDown, Down)
                : new Fate(FateKind.Doubt);
        if (member.Role is { } role && !Fits(role, member, all, attrs))
            return new Fate(FateKind.Leave, WrongRole);
        // A host that has announced its shutdown is still used if it is the only one.
        return member.IsOpen || (member.IsDrainedByShutdown && !HasBetter(member, all, attrs))
            ? new Fate(FateKind.Keep)
            : new Fate(FateKind.Leave, member.IsLate ? Late : Unwanted);
    }

    /// <summary>prefer-standby accepts a primary while no standby is available.</summary>
    private static bool Fits(TargetRole role, Member member, IReadOnlyList<Member> all, SessionAttrs attrs) =>
        attrs == SessionAttrs.PreferStandby
            ? role.InRecovery || !all.Any(other => !ReferenceEquals(other, member) && other.MayBeStandby)
            : role.Satisfies(attrs);

    /// <summary>
    /// The host is checked by HTTP, through a service that decides which host may be used, such as Patroni. As long as
    /// any host answers, another one may be promoted at any moment, and transactions committed here would be lost.
    /// </summary>
    private static bool IsJudged(Member member, IReadOnlyList<Member> all) =>
        member.Entry.Check.Method.Kind == CheckKind.Http && all.Any(other => other.HasAnswered);

    /// <summary>New servers can be opened on another host, as far as dcp knows.</summary>
    private static bool HasBetter(Member member, IReadOnlyList<Member> all, SessionAttrs attrs) =>
        all.Any(other =>
            !ReferenceEquals(other, member)
            && other is { IsOpen: true, Failures: 0 }
            && (attrs is SessionAttrs.Any or SessionAttrs.PreferStandby || other.Role?.Satisfies(attrs) == true)
        );
}
