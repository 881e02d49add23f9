using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// A member's part in a <see cref="SharedCheck"/>. On the check's reactor, except for <see cref="Hurry"/>.
/// </summary>
internal sealed class CheckedMember(SharedCheck check, TargetSet set, Member member)
{
    /// <summary>The answer to the last check with the member's own login; null before the first.</summary>
    private Answer? _own;

    internal SharedCheck Check => check;

    /// <summary>Null if the member only has an agent.</summary>
    internal HealthMachine? Machine { get; } = member.Machine;

    internal CheckAccess Access => set.Services.Access(member.Entry);

    internal bool AsksRole => set.WantsRole;

    internal bool HidesTimeline => member.HidesTimeline;

    /// <inheritdoc cref="CheckCall.WasReady"/>
    internal bool WasReady => Machine?.Report is { IsUp: true, Checks: > 0 };

    /// <summary>The member has no result of the present round yet.</summary>
    internal bool IsDue { get; set; } = true;

    /// <summary>The member with the lowest turn provides the login for the next check.</summary>
    internal long Turn { get; set; }

    /// <summary>The host does not have the member's database, so a check with it says little.</summary>
    internal bool LacksDatabase { get; private set; }

    /// <summary>Checks the member at once because of a suspected problem. Any thread.</summary>
    internal void Hurry() => check.Hurry(this);

    /// <summary>Notes the result of a check with the member's own login.</summary>
    internal void OnOwnResult(CheckResult result)
    {
        if (!result.IsAboutHost)
            (_own, LacksDatabase) = (AnswerOf(result), result.LacksDatabase);
    }

    /// <summary>
    /// The result of another member's check counts for this one. A database may refuse the login or be read-only while
    /// the others are not, so an answer counts only for the members that have last had the same one.
    /// </summary>
    internal bool Accepts(CheckedMember other, CheckCall call, CheckResult result)
    {
        if (call.Config.Method.Kind is not (CheckKind.Pgsql or CheckKind.Query))
            return call.WasReady == WasReady || !call.Config.Method.IsReadiness;
        return result.IsAboutHost || (_own == other._own && (LacksDatabase || !result.LacksDatabase));
    }

    internal void Observe(CheckResult result)
    {
        IsDue = false;
        set.Observe(member, Machine!, result);
    }

    /// <param name="reply">Null if the agent has not sent a valid one.</param>
    internal void Observe(AgentReply? reply, CheckResult result)
    {
        member.AgentResult = result;
        if (reply is not null)
            set.Observe(member, reply);
    }

    private Answer AnswerOf(CheckResult result) =>
        new(
            result.Passed ? null : result.Info,
            result.Facts?.Role.ReadOnly ?? false,
            HidesTimeline || result.HidesTimeline
        );

    /// <summary>The parts of a result that may differ between the databases of a host.</summary>
    private readonly record struct Answer(string? Refusal, bool IsReadOnly, bool HidesTimeline);
}
