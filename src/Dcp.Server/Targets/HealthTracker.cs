using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// Turns the results of checks into a state, as HAProxy does. A count goes up with each success and down with each
/// failure, between 0 and rise + fall - 1. The target is up while the count is at least rise. When the state changes,
/// the count jumps to 0 or to its maximum. A new target is up, and its first check decides. No IO, no clock; one
/// writer, any reader.
/// </summary>
/// <param name="startsDown">Start as down, because the previous check configuration found the target down.</param>
internal sealed class HealthTracker(CheckConfig config, bool startsDown = false)
{
    /// <summary>Number of results that are kept.</summary>
    internal const int HistoryLength = 16;

    private readonly Queue<CheckResult> _history = new(HistoryLength);
    private int _score = startsDown ? 0 : config.Rise;
    private long _checkCount;
    private long _failureCount;
    private long _failuresWhileUp;
    private long _downCount;
    private volatile HealthReport _report = startsDown
        ? new HealthReport(HealthState.Down, 0, config.Rise, 0, 0, 0, 0, 0, [])
        : new HealthReport(HealthState.Up, 0, config.Fall, config.Rise, 0, 0, 0, 0, []);

    private int MaxScore => config.Rise + config.Fall - 1;

    internal HealthReport Report => _report;

    /// <summary>Time until the next check. The first one is due at once.</summary>
    internal TimeSpan NextCheckDelay =>
        _report.State switch
        {
            HealthState.Down => config.DownInterval ?? config.Interval,
            HealthState.Up => config.Interval,
            _ => config.FastInterval ?? config.Interval,
        };

    /// <summary>Adds a result.</summary>
    internal HealthChange Observe(CheckResult result)
    {
        var wasUp = _score >= config.Rise;
        if (_history.Count == HistoryLength)
            _history.Dequeue();
        _history.Enqueue(result);
        _checkCount++;
        if (result.Passed)
        {
            // The first success confirms a target that was only assumed to be up.
            _score = wasUp && _checkCount == 1 ? MaxScore : Math.Min(MaxScore, _score + 1);
            if (_score == config.Rise && !wasUp)
                _score = MaxScore;
        }
        else
        {
            _failureCount++;
            if (wasUp)
                _failuresWhileUp++;
            _score = _score > config.Rise ? _score - 1 : 0;
        }

        var isUp = _score >= config.Rise;
        if (wasUp && !isUp)
            _downCount++;
        _report = CreateReport(isUp);
        return isUp == wasUp ? HealthChange.None
            : isUp ? HealthChange.WentUp
            : HealthChange.WentDown;
    }

    private HealthReport CreateReport(bool isUp)
    {
        var (state, streak, requiredStreak) = isUp
            ? (_score == MaxScore ? HealthState.Up : HealthState.GoingDown, MaxScore - _score, config.Fall)
            : (_score == 0 ? HealthState.Down : HealthState.GoingUp, _score, config.Rise);
        return new HealthReport(
            state,
            streak,
            requiredStreak,
            _score,
            _checkCount,
            _failureCount,
            _failuresWhileUp,
            _downCount,
            [.. _history]
        );
    }
}

/// <summary>The effect of a check on the target's state.</summary>
internal enum HealthChange
{
    None,
    WentUp,
    WentDown,
}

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

/// <summary>The health of a target according to its checks.</summary>
internal enum HealthState
{
    /// <summary>The checks succeed.</summary>
    Up,

    /// <summary>The target is up, but the last checks have failed.</summary>
    GoingDown,

    /// <summary>The checks fail.</summary>
    Down,

    /// <summary>The target is down, but the last checks have succeeded.</summary>
    GoingUp,
}
