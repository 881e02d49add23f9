using Dcp.Net;

namespace Dcp.Server.Targets;

/// <content>The members for readers and entries, on any thread. None takes a lock.</content>
internal sealed partial class LagWatch
{
    private readonly LagWaiters[] _waiters;

    /// <summary>
    /// Runs <see cref="Step"/> after the sessions that are ready, so that their reads share a question.
    /// </summary>
    private readonly Signal _poke;
    private volatile TargetSet[] _sets = [];
    private volatile HostLog? _primary;
    private volatile bool _isRefused;
    private long _askedAt = long.MinValue;
    private long _markedAt = Progress.Never;
    private long _awakeUntil = long.MinValue;
    private int _isAwake;
    private int _isPoked;
    private int _hasOtherSets;
    private int _news;

    /// <summary>The entries that the watch measures for. Without any, it disconnects.</summary>
    internal TargetSet[] Sets
    {
        get => _sets;
        set
        {
            _sets = value;
            if (Interlocked.Exchange(ref _hasOtherSets, 1) == 0)
                _reactor.Post(Round);
        }
    }

    /// <summary>The host whose answers become marks; null if there is none now.</summary>
    internal HostLog? Primary => _primary;

    /// <summary>The primary or all standbys refuse to report their positions, as Amazon Aurora does.</summary>
    internal bool IsRefused => _isRefused;

    /// <summary>The time of the question for the last mark.</summary>
    internal long MarkedAt => Volatile.Read(ref _markedAt);

    /// <summary>The present time (timestamp). A question with a later time than this was sent after the call.</summary>
    internal long Now => Math.Max(_reactor.Clock.GetTimestamp(), Volatile.Read(ref _askedAt));

    /// <summary>A number that changes with all news. A reader takes it before it looks at the hosts.</summary>
    internal int News => Volatile.Read(ref _news);

    private bool HasWaiters => Array.Exists(_waiters, static waiters => waiters.HasAny);

    /// <summary>Keeps the rounds going, or starts them again, because a client reads.</summary>
    internal void Use(long now)
    {
        var awake = _reactor.ToTicks(s_awake);
        if (Volatile.Read(ref _awakeUntil) > now + awake - (awake >> 4))
            return;
        Interlocked.Exchange(ref _awakeUntil, now + awake);
        if (Interlocked.Exchange(ref _isAwake, 1) == 0)
            _reactor.Post(Round);
    }

    /// <summary>
    /// Sends the questions that are wanted, and sets the signal after any answer. On the signal's reactor.
    /// </summary>
    /// <param name="news">The value of <see cref="News"/> from before the caller's decision to wait.</param>
    /// <param name="until">The time at which the signal is set in any case.</param>
    internal void Await(Signal signal, int news, long until)
    {
        _waiters[signal.Reactor.Index].Add(signal, until);
        if (news != News)
            signal.Set();
        if (_reactor.IsCurrent)
            _poke.Set();
        else if (Interlocked.Exchange(ref _isPoked, 1) == 0)
            _reactor.Post(static state => ((Signal)state!).Set(), _poke);
    }

    /// <summary>The time for a question that is about to be sent. On the watch's reactor.</summary>
    /// <param name="wanted">A value of <see cref="Now"/> that it has to exceed, even if the clock has not
    /// moved.</param>
    internal long Stamp(long wanted)
    {
        var stamp = Math.Max(_reactor.Clock.GetTimestamp(), Math.Max(_askedAt, wanted) + 1);
        Interlocked.Exchange(ref _askedAt, stamp);
        return stamp;
    }

    /// <summary>False if the rounds end, after which the next <see cref="Use"/> starts them.</summary>
    private bool StaysAwake()
    {
        Interlocked.Exchange(ref _isAwake, 0);
        if (_reactor.Now >= Volatile.Read(ref _awakeUntil))
            return false;
        Volatile.Write(ref _isAwake, 1);
        return true;
    }

    /// <summary>Runs a step after each poke. Only the signal refers to this, so it ends with the watch.</summary>
    private async Task StepOnAsync()
    {
        while (true)
        {
            await _poke.WaitAsync();
            Interlocked.Exchange(ref _isPoked, 0);
            Step();
        }
    }

    private void Notify()
    {
        Interlocked.Increment(ref _news);
        foreach (var waiters in _waiters)
            waiters.Notify();
    }
}
