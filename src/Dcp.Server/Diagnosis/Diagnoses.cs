using System.Collections.Concurrent;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Diagnosis;

/// <summary>
/// Explains why clients are slow, as problems of their pools. dcp's own figures are always used. The database is asked
/// only while an operator watches, because the question takes a connection beyond the pool's size. On the first
/// reactor, unless a member says otherwise.
/// </summary>
internal sealed class Diagnoses(SessionHost host)
{
    /// <summary>Limit of questions at a time. A struggling database may have hundreds of pools.</summary>
    private const int MostQuestions = 4;

    private const long Never = long.MinValue;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>The time after an operator's last look for which dcp keeps asking.</summary>
    private static readonly TimeSpan s_attention = TimeSpan.FromSeconds(10);

    private readonly Reactor _reactor = host.Reactors[0];
    private readonly ConcurrentDictionary<Pool, PoolWatch> _watches = new(concurrencyLevel: 1, capacity: 1);
    private readonly List<PoolWatch> _suspects = [];
    private long _lookedAt = Never;
    private long _watchedAt = Never;

    private bool IsWatched => IsWithin(Volatile.Read(ref _watchedAt), s_attention);

    /// <summary>The last answer of a pool's database; null if there is no recent one. Any thread.</summary>
    internal DatabaseView? ViewOf(Pool pool) => _watches.GetValueOrDefault(pool)?.View;

    /// <summary>Notes that an operator looks at the problems, and will look again. Any thread.</summary>
    internal void Watch() => Volatile.Write(ref _watchedAt, _reactor.Clock.GetTimestamp());

    /// <summary>As <see cref="Watch"/>. The first look also waits for the databases' answers. Any thread.</summary>
    internal async Task WatchAsync()
    {
        var isFirst = !IsWatched;
        Watch();
        if (!isFirst)
            return;
        TaskCompletionSource<Task> begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _reactor.Post(() => begun.SetResult(CatchUpAsync()));
        await await begun.Task;
    }

    /// <summary>Looks at all pools once a second. Called a few times a second.</summary>
    internal void Care()
    {
        if (IsWithin(_lookedAt, s_interval))
            return;
        _lookedAt = _reactor.Clock.GetTimestamp();
        host.Pools.FailedLogins.Care();
        if (host.IsSuspended)
            return;
        Look();
        if (_suspects.Count == 0)
            return;
        if (IsWatched)
            Ask();
        PoolWatch[] due = [.. _suspects.Where(watch => IsWatched || watch.IsDue)];
        if (due.Length > 0)
            _ = host.Log.WatchAsync(ExamineAsync(due), "diagnosis");
    }

    private bool IsWithin(long at, TimeSpan time) => at != Never && _reactor.Clock.GetElapsedTime(at) < time;

    private void Look()
    {
        foreach (var (pool, watch) in _watches)
        {
            if (pool.IsGone && _watches.TryRemove(pool, out _))
                watch.End();
        }

        _suspects.Clear();
        var pools = host.Pools.All;
        for (var i = 0; i < pools.Count; i++)
        {
            if (_watches.TryGetValue(pools[i], out var watch))
                watch.Look();
            else
                _watches[pools[i]] = watch = new PoolWatch(pools[i]);
            if (watch.IsTroubled || watch.MayBeBlocked)
                _suspects.Add(watch);
        }
    }

    /// <summary>Begins the questions that are due, first for the pools with the oldest answer.</summary>
    private void Ask()
    {
        var free = MostQuestions - _watches.Count(one => !one.Value.Question.IsCompleted);
        foreach (var watch in _suspects.Where(one => one.WantsQuestion).OrderBy(one => one.View?.At).Take(free))
            watch.Ask();
    }

    private async Task CatchUpAsync()
    {
        if (_suspects.Count == 0 || host.IsSuspended)
            return;
        PoolWatch[] suspects = [.. _suspects];
        Ask();
        await Task.WhenAll(suspects.Select(watch => watch.Question));
        await ExamineAsync(suspects);
    }

    private async Task ExamineAsync(PoolWatch[] watches)
    {
        var holders = (await Holder.ReadAllAsync(host)).ToLookup(holder => holder.Pool);
        foreach (var watch in watches)
            watch.Examine(holders);
    }
}
