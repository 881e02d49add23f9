using Dcp.Server.Pools;

namespace Dcp.Server.Diagnosis;

/// <summary>The signs of trouble in a pool between two moments.</summary>
internal readonly record struct Symptoms(PoolLoad Before, PoolLoad Now, PoolTime Time)
{
    /// <summary>Number of clients that have to give up. A single Ctrl-C is no overload.</summary>
    private const int Several = 3;

    /// <summary>A statement or a pause that lasts this long may hold others up.</summary>
    internal static readonly TimeSpan Long = TimeSpan.FromSeconds(2);

    /// <summary>An idle transaction of this age is a problem even if no client waits. It holds back VACUUM.</summary>
    internal static readonly TimeSpan Forgotten = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_noticeableWait = TimeSpan.FromMilliseconds(1);

    /// <summary>The first client has waited long.</summary>
    internal bool IsStalled => Time.Span(Now.LongestWait) >= s_longWait;

    /// <summary>
    /// Waiting takes at least half of the clients' time, and on average a client is in the queue. Less than that is
    /// normal in a pool of the right size.
    /// </summary>
    internal bool IsQueueing => WaitShare >= 0.5 && Waited >= Now.At - Before.At && MeanWait >= s_noticeableWait;

    internal bool AreWaiting => IsStalled || IsQueueing || AreGivingUp;

    internal bool AreGivingUp => GivenUp >= Several;

    internal bool HasLongRequest => Time.Span(Now.LongestRequest) >= Long;

    internal bool HasForgottenTransaction => Time.Span(Now.LongestPause) >= Forgotten;

    internal double WaitShare => Waited <= 0 ? 0 : (double)Waited / (Waited + InTransactions);

    internal TimeSpan MeanWait => Time.Span(Waited / Math.Max(1, Transactions));

    /// <summary>The share of the transactions' time in which their servers ran nothing.</summary>
    internal double IdleShare =>
        InTransactions <= 0 ? 0 : Math.Max(0, 1 - ((double)(Now.QueryTime - Before.QueryTime) / InTransactions));

    internal long Transactions => Now.Transactions - Before.Transactions;

    internal long GivenUp => Now.GivenUp.Count - Before.GivenUp.Count;

    /// <summary>The mean wait of the clients that gave up.</summary>
    internal TimeSpan Patience => Time.Span((Now.GivenUp.Waited - Before.GivenUp.Waited) / Math.Max(1, GivenUp));

    internal double Seconds => Math.Max(0.001, Time.Span(Now.At - Before.At).TotalSeconds);

    private long Waited => Now.WaitTime - Before.WaitTime;

    private long InTransactions => Now.TransactionTime - Before.TransactionTime;
}
