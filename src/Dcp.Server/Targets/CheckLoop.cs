using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>
/// Checks one target repeatedly. The pause begins after each response, so a slow target never gets two checks at once.
/// Runs on one reactor; <see cref="Start"/>, <see cref="Stop"/> and <see cref="CheckSoon"/> may be called from any
/// thread.
/// </summary>
/// <param name="runCheck">Runs one check. An exception is a bug and is passed to <paramref name="onError"/>; the loop
/// continues.</param>
/// <param name="getDelay">The time until the next check.</param>
internal sealed class CheckLoop(
    Reactor reactor,
    string name,
    Func<Task> runCheck,
    Func<TimeSpan> getDelay,
    Action<Exception> onError
)
{
    private readonly CheckSchedule _schedule = new(name);
    private ReactorTimer? _timer;
    private bool _isChecking;
    private bool _isStopped;
    private long _lastCheckAt = long.MinValue;

    internal void Start() =>
        reactor.Post(() =>
        {
            if (!_isStopped)
                _timer = reactor.Schedule(_schedule.GetInitialDelay(getDelay()), StartCheck);
        });

    internal void Stop() =>
        reactor.Post(() =>
        {
            _isStopped = true;
            _timer?.Cancel();
        });

    /// <summary>
    /// Runs the next check at once because of a suspected problem, unless it is due soon or the last one has just
    /// ended.
    /// </summary>
    internal void CheckSoon() =>
        reactor.Post(() =>
        {
            if (_isStopped || _isChecking || _timer is not { IsPending: true })
                return;
            if (_lastCheckAt != long.MinValue && reactor.Elapsed(_lastCheckAt, reactor.Now) < getDelay() / 2)
                return;
            _timer.Cancel();
            StartCheck();
        });

    private void StartCheck() => _ = CheckAsync();

    private async Task CheckAsync()
    {
        _isChecking = true;
        _lastCheckAt = reactor.Now;
        try
        {
            await runCheck();
        }
        catch (Exception exception)
        {
            onError(exception);
        }

        _isChecking = false;
        if (!_isStopped)
            _timer = reactor.Schedule(_schedule.GetNextDelay(getDelay()), StartCheck);
    }
}

/// <summary>
/// Spreads checks over time, so that many targets are not checked at once. Each schedule has its own beginning, derived
/// from its name, and its intervals vary by a few percent. Equal names have equal schedules, so that a run can be
/// repeated.
/// </summary>
internal sealed class CheckSchedule(string name)
{
    private const double GoldenRatio = 0.618033988749895;
    private const double Jitter = 0.1;

    /// <summary>Limit for the time before the first check, which is shorter if the interval is.</summary>
    private static readonly TimeSpan s_maxInitialDelay = TimeSpan.FromMilliseconds(500);

    private double _phase = GetInitialPhase(name);

    internal TimeSpan GetInitialDelay(TimeSpan interval) =>
        (interval < s_maxInitialDelay ? interval : s_maxInitialDelay) * NextPhase();

    /// <summary>The interval, varied by a few percent.</summary>
    internal TimeSpan GetNextDelay(TimeSpan interval) => interval * (1 + (Jitter * (NextPhase() - 0.5)));

    /// <summary>Advances the phase by the golden ratio, which spreads any number of phases evenly.</summary>
    private double NextPhase() => _phase = (_phase + GoldenRatio) % 1;

    private static double GetInitialPhase(string name)
    {
        var hash = 2166136261u;
        foreach (var c in name)
            hash = (hash ^ c) * 16777619;
        return hash / (double)uint.MaxValue;
    }
}
