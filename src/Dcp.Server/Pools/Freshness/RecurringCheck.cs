using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// The schedule of one check of a database. One caller at a time runs it, and others can wait for it. Any thread.
/// </summary>
internal sealed class RecurringCheck
{
    /// <summary>The check may have met a frozen host, which must not hold up the clients of other hosts.</summary>
    internal static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private RefreshSchedule _schedule;
    private long _dueAt;
    private volatile TaskCompletionSource? _completion;
    private ReactorTimer? _timer;

    internal RefreshSchedule Schedule
    {
        get
        {
            lock (_gate)
                return _schedule;
        }
    }

    /// <summary>The schedule's <see cref="RefreshSchedule.DueAt"/>, for a reader without the lock.</summary>
    internal long DueAt => Volatile.Read(ref _dueAt);

    internal bool IsRunning => _completion is not null;

    /// <summary>Completes when the running check has ended, or has taken too long.</summary>
    internal Task Completion => _completion?.Task ?? Task.CompletedTask;

    /// <summary>The beginning of the last check (timestamp).</summary>
    internal long StartedAt { get; private set; }

    /// <summary>The last check had another reason than its routine time.</summary>
    internal bool WasStale { get; private set; }

    /// <summary>Makes the next check due as soon as the pause after the last one allows.</summary>
    internal void MarkStale() => Change(static schedule => schedule with { IsStale = true });

    /// <summary>Makes the next check overdue.</summary>
    internal void Require() => Change(static schedule => schedule with { IsRequired = true });

    internal void Reschedule(long routineAt) => Change(schedule => schedule with { RoutineAt = routineAt });

    /// <summary>False if a check is running. Otherwise <see cref="End"/> has to follow on the same reactor.</summary>
    internal bool TryBegin(Reactor reactor)
    {
        TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _completion, completion, null) is not null)
            return false;

        (StartedAt, _timer) = (
            reactor.Clock.GetTimestamp(),
            reactor.Schedule(MaxWait, () => completion.TrySetResult())
        );
        Change(schedule =>
        {
            WasStale = schedule.IsStale;
            return schedule.Begin(reactor.Now, new(reactor.Clock.TimestampFrequency));
        });
        return true;
    }

    internal void End(Reactor reactor, RefreshOutcome outcome)
    {
        Change(schedule => schedule.End(outcome, reactor.Clock.GetTimestamp(), new(reactor.Clock.TimestampFrequency)));
        _timer!.Cancel();
        Interlocked.Exchange(ref _completion, null)!.TrySetResult();
    }

    private void Change(Func<RefreshSchedule, RefreshSchedule> change)
    {
        lock (_gate)
        {
            _schedule = change(_schedule);
            Volatile.Write(ref _dueAt, _schedule.DueAt);
        }
    }
}
