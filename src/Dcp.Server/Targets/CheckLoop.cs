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
