namespace Dcp.Server.Targets;

/// <summary>The health of a target at one moment. Immutable: any thread.</summary>
/// <param name="Streak">The number of equal results in a row that count towards a change of state: 1 of 3 for <c>UP
/// 1/3</c>.</param>
/// <param name="RequiredStreak">The number of results needed for the change.</param>
/// <param name="Score">HAProxy's health counter, from 0 to rise + fall - 1. The target is up at rise or above.</param>
/// <param name="FailuresWhileUp">The number of failures while the target was up, as HAProxy counts them.</param>
/// <param name="History">The last results, the newest at the end.</param>
internal sealed record HealthReport(
    HealthState State,
    int Streak,
    int RequiredStreak,
    int Score,
    long CheckCount,
    long FailureCount,
    long FailuresWhileUp,
    long DownCount,
    IReadOnlyList<CheckResult> History
)
{
    internal bool IsUp => State is HealthState.Up or HealthState.GoingDown;

    internal CheckResult? LastResult => History.Count > 0 ? History[^1] : null;
}
