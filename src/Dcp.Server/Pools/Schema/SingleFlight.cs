using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>Lets one caller at a time run a check of the database, and others wait for it. Any thread.</summary>
internal sealed class SingleFlight
{
    /// <summary>The check may have met a frozen host, which must not hold up the clients of other hosts.</summary>
    internal static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private TaskCompletionSource? _completion;
    private ReactorTimer? _timer;

    internal bool IsRunning => Volatile.Read(ref _completion) is not null;

    /// <summary>Completes when the running check has ended, or has taken too long.</summary>
    internal Task Completion => Volatile.Read(ref _completion)?.Task ?? Task.CompletedTask;

    /// <summary>False if a check is running. Otherwise <see cref="End"/> has to follow on the same reactor.</summary>
    internal bool TryBegin(Reactor reactor)
    {
        TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _completion, completion, null) is not null)
            return false;

        _timer = reactor.Schedule(MaxWait, () => completion.TrySetResult());
        return true;
    }

    internal void End()
    {
        _timer!.Cancel();
        Interlocked.Exchange(ref _completion, null)!.TrySetResult();
    }
}
