using Dcp.Net;

namespace Dcp.Server.Targets;

/// <content>The members for readers and entries, on any thread. None takes a lock.</content>
internal sealed partial class LagMonitor
{
    private readonly LagWaiters[] _waitersByReactor;

    /// <summary>
    /// Runs <see cref="SendDuePolls"/> after the sessions that are ready, so that their reads share a poll.
    /// </summary>
    private readonly Signal _pollSignal;
    private volatile TargetSet[] _targetSets = [];
    private volatile HostWalState? _primary;
    private volatile bool _isUnsupported;
    private long _lastPollAt = long.MinValue;
    private long _sampledAt = ReplayProgress.Never;
    private long _activeUntil = long.MinValue;
    private int _isActive;
    private int _isPollRequested;
    private int _setsChanged;
    private int _updateVersion;

    /// <summary>The entries that the monitor measures for. Without any, it disconnects.</summary>
    internal TargetSet[] TargetSets
    {
        get => _targetSets;
        set
        {
            _targetSets = value;
            if (Interlocked.Exchange(ref _setsChanged, 1) == 0)
                _reactor.Post(RunRound);
        }
    }

    /// <summary>The host whose responses become samples; null if there is none now.</summary>
    internal HostWalState? Primary => _primary;

    /// <summary>The primary or all standbys refuse to report their positions, as Amazon Aurora does.</summary>
    internal bool IsUnsupported => _isUnsupported;

    /// <summary>The time of the poll for the last sample.</summary>
    internal long SampledAt => Volatile.Read(ref _sampledAt);

    /// <summary>The current time (timestamp). A poll with a later time than this was sent after the call.</summary>
    internal long Now => Math.Max(_reactor.Clock.GetTimestamp(), Volatile.Read(ref _lastPollAt));

    /// <summary>
    /// A number that changes with every update. A reader saves it before checking the hosts, to detect a missed update.
    /// </summary>
    internal int UpdateVersion => Volatile.Read(ref _updateVersion);

    private bool HasWaiters => Array.Exists(_waitersByReactor, static waiters => waiters.HasAny);

    /// <summary>Extends or restarts periodic polling, because a client is reading.</summary>
    internal void KeepActive(long now)
    {
        var activePeriod = _reactor.ToClockTicks(s_activePeriod);
        if (Volatile.Read(ref _activeUntil) > now + activePeriod - (activePeriod >> 4))
            return;
        Interlocked.Exchange(ref _activeUntil, now + activePeriod);
        if (Interlocked.Exchange(ref _isActive, 1) == 0)
            _reactor.Post(RunRound);
    }

    /// <summary>
    /// Sends the polls that are wanted, and sets the signal after any response. On the signal's reactor.
    /// </summary>
    /// <param name="version">The value of <see cref="UpdateVersion"/> from before the caller's decision to
    /// wait.</param>
    /// <param name="deadline">The time at which the signal is set in any case.</param>
    internal void RegisterWaiter(Signal signal, int version, long deadline)
    {
        _waitersByReactor[signal.Reactor.Index].Add(signal, deadline);
        if (version != UpdateVersion)
            signal.Set();
        if (_reactor.IsCurrent)
            _pollSignal.Set();
        else if (Interlocked.Exchange(ref _isPollRequested, 1) == 0)
            _reactor.Post(static state => ((Signal)state!).Set(), _pollSignal);
    }

    /// <summary>The time for a poll that is about to be sent. On the monitor's reactor.</summary>
    /// <param name="after">A value of <see cref="Now"/> that the result must exceed, even if the clock has not
    /// moved.</param>
    internal long NextPollTimestamp(long after)
    {
        var timestamp = Math.Max(_reactor.Clock.GetTimestamp(), Math.Max(_lastPollAt, after) + 1);
        Interlocked.Exchange(ref _lastPollAt, timestamp);
        return timestamp;
    }

    /// <summary>Returns false if periodic polling should stop. The next <see cref="KeepActive"/> restarts it.</summary>
    private bool TryStayActive()
    {
        Interlocked.Exchange(ref _isActive, 0);
        if (_reactor.Now >= Volatile.Read(ref _activeUntil))
            return false;
        Volatile.Write(ref _isActive, 1);
        return true;
    }

    /// <summary>
    /// Sends due polls after each request. Only the signal references this task, so it is collected with the monitor.
    /// </summary>
    private async Task RunPollLoopAsync()
    {
        while (true)
        {
            await _pollSignal.WaitAsync();
            Interlocked.Exchange(ref _isPollRequested, 0);
            SendDuePolls();
        }
    }

    private void NotifyWaiters()
    {
        Interlocked.Increment(ref _updateVersion);
        foreach (var waiters in _waitersByReactor)
            waiters.Notify();
    }
}
