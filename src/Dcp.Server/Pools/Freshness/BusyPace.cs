using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides when a busy database is checked before its routine time, because each second of an unnoticed change costs it
/// many transactions. Any thread.
/// </summary>
internal sealed class BusyPace
{
    private const int MaxUncheckedTransactions = 1000;

    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(1);

    private long _transactionCount;
    private long _earliestAt;

    internal void AddTransactions(long count) => Interlocked.Add(ref _transactionCount, count);

    internal bool IsDue(long now) =>
        Volatile.Read(ref _transactionCount) > MaxUncheckedTransactions && now >= _earliestAt;

    /// <summary>Records that a check begins. True if the database was busy since the last one.</summary>
    internal bool Begin(long now) =>
        IsDue(now) && Interlocked.Exchange(ref _transactionCount, 0) > MaxUncheckedTransactions;

    internal void OnChecked(Reactor reactor, long startedAt)
    {
        var pause = (reactor.Clock.GetTimestamp() - startedAt) * RefreshSchedule.MinPauseFactor;
        _earliestAt =
            startedAt
            + Math.Clamp(pause, reactor.ToClockTicks(s_minInterval), reactor.ToClockTicks(RefreshSchedule.Interval));
        Volatile.Write(ref _transactionCount, 0);
    }
}
