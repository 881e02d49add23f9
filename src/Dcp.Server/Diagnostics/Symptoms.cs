using Dcp.Server.Pools;

namespace Dcp.Server.Diagnostics;

/// <summary>The signs of trouble in a pool between two moments.</summary>
internal readonly record struct Symptoms(PoolLoad Before, PoolLoad Now, PoolTime Time)
{
    /// <summary>Number of clients that have to give up. A single Ctrl-C is no overload.</summary>
    private const int MinAbandonedCount = 3;

    /// <summary>A statement or a pause that lasts this long may hold others up.</summary>
    internal static readonly TimeSpan LongDuration = TimeSpan.FromSeconds(2);

    /// <summary>An idle transaction of this age is a problem even if no client waits. It holds back VACUUM.</summary>
    internal static readonly TimeSpan LongIdleTransactionThreshold = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_shortTransaction = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_noticeableWait = TimeSpan.FromMilliseconds(1);

    /// <summary>The first client has waited long.</summary>
    internal bool HasLongWait => Time.ToTimeSpan(Now.MaxWait) >= s_longWait;

    /// <summary>
    /// Waiting takes at least half of the clients' time, and on average a client is in the queue. Less than that is
    /// normal in a pool of the right size.
    /// </summary>
    internal bool IsQueueing =>
        WaitShare >= 0.5 && WaitTime >= Now.Timestamp - Before.Timestamp && MeanWait >= s_noticeableWait;

    /// <summary>Clients keep waiting in vain, although timeouts may keep each wait short.</summary>
    internal bool IsFailing => Before.WaitingCount > 0 && Now.WaitingCount > 0 && HasFewSuccesses;

    /// <summary>At least half of the transactions have failed, or none has ended.</summary>
    internal bool HasFewSuccesses => Now.Timestamp > Before.Timestamp && 2 * ErrorCount >= TransactionCount;

    internal bool HasWaitingClients => HasLongWait || IsQueueing || IsFailing || HasAbandonedWaits;

    internal bool HasAbandonedWaits => AbandonedCount >= MinAbandonedCount;

    internal bool HasLongRequest => Time.ToTimeSpan(Now.MaxRequestAge) >= LongDuration;

    internal bool HasLongIdleTransaction => Time.ToTimeSpan(Now.MaxIdleInTransaction) >= LongIdleTransactionThreshold;

    /// <summary>On average, a transaction takes no longer than a few of dcp's own probes.</summary>
    internal bool HasShortTransactions =>
        Time.ToTimeSpan(TransactionTime / Math.Max(1, TransactionCount)) <= s_shortTransaction;

    internal double WaitShare =>
        WaitTime <= 0 ? 0 : (double)WaitTime / (WaitTime + TransactionTime + Now.FollowerTime - Before.FollowerTime);

    internal TimeSpan MeanWait => Time.ToTimeSpan(WaitTime / Math.Max(1, TransactionCount));

    /// <summary>The share of the transactions' time in which their servers ran nothing.</summary>
    internal double IdleShare =>
        TransactionTime <= 0 ? 0 : Math.Max(0, 1 - ((double)(Now.QueryTime - Before.QueryTime) / TransactionTime));

    internal long TransactionCount => Now.TransactionCount - Before.TransactionCount;

    internal long ErrorCount => Now.ErrorCount - Before.ErrorCount;

    internal long AbandonedCount => Now.Abandoned.Count - Before.Abandoned.Count;

    /// <summary>The mean wait of the clients that gave up.</summary>
    internal TimeSpan MeanAbandonedWait =>
        Time.ToTimeSpan((Now.Abandoned.TotalWait - Before.Abandoned.TotalWait) / Math.Max(1, AbandonedCount));

    internal double ElapsedSeconds => Math.Max(0.001, Time.ToTimeSpan(Now.Timestamp - Before.Timestamp).TotalSeconds);

    /// <summary>The share of the transactions' time in which requests and responses were on the network.</summary>
    internal double GetTravelShare(TimeSpan roundTrip) =>
        TransactionTime <= 0
            ? 0
            : Math.Min(1, roundTrip * (Now.RoundTripCount - Before.RoundTripCount) / Time.ToTimeSpan(TransactionTime));

    private long WaitTime => Now.WaitTime - Before.WaitTime;

    private long TransactionTime => Now.TransactionTime - Before.TransactionTime;
}
