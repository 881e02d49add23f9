namespace Dcp.Server.Telemetry;

/// <summary>
/// The counters of one pool on one reactor, in PgBouncer's terms (SHOW STATS). Only that reactor writes them, and any
/// thread may read them. A sum over reactors may be slightly out of date, but nothing is lost or locked.
/// </summary>
internal sealed class Counters(LatencyBuckets? buckets = null)
{
    internal long ServerAssignments;
    internal long Transactions;
    internal long Queries;

    /// <summary>Counts a whole pipeline once.</summary>
    internal long RoundTrips;

    /// <summary>Bytes from clients to servers.</summary>
    internal long BytesReceived;

    /// <summary>Bytes from servers to clients.</summary>
    internal long BytesSent;

    /// <summary>Time spent in transactions, in queries, and waiting for a server, in clock ticks.</summary>
    internal long TransactionTime;
    internal long QueryTime;
    internal long WaitTime;

    /// <summary>Durations as clients see them, including the wait for a server.</summary>
    internal long ClientTransactionTime;
    internal long ClientQueryTime;
    internal long ClientParses;
    internal long ServerParses;
    internal long Binds;
    internal long ClientLogins;

    /// <summary>
    /// Statements that were sent again after 40001, those that then succeeded, and failures that were reported to
    /// clients.
    /// </summary>
    internal long StatementRetries;
    internal long RetriesSucceeded;
    internal long RetriesExhausted;

    /// <summary>
    /// Repeated runs of whole transactions after 40001, transactions that then succeeded, and failures that were
    /// reported to clients.
    /// </summary>
    internal long TransactionRetries;
    internal long TransactionsRecovered;
    internal long TransactionRetriesExhausted;

    /// <summary>Whole sessions that moved to another server, and those that could not move.</summary>
    internal long SessionsMigrated;
    internal long MigrationsFailed;

    /// <summary>
    /// Requests that ran on another server, because the first one's node drained before it began them, or because a
    /// connection was lost between two attempts.
    /// </summary>
    internal long RequestRetries;

    /// <summary>The present number of channels that clients listen to without a server of their own.</summary>
    internal long ChannelSubscriptions;
    internal long Notifications;

    /// <summary>
    /// Probes of a server's session state, and resets of a server between two clients.
    /// </summary>
    internal long StateProbes;
    internal long ServerResets;

    /// <summary>Transactions before which a server was given its client's settings.</summary>
    internal long SettingsRestores;

    /// <summary>Requests that dcp has answered without a server: resets, and SET with a known value.</summary>
    internal long LocalResponses;

    /// <summary>The present number of clients whose read was sent behind another's, and is not answered yet.</summary>
    internal long Followers;

    /// <summary>Such reads whose client has got the response, and those whose response was dropped.</summary>
    internal long FollowersServed;
    internal long FollowersWasted;

    /// <summary>The part of <see cref="WaitTime"/> in which followers' reads were on their server already.</summary>
    internal long FollowerTime;

    /// <summary>The database's errors in response to requests of clients.</summary>
    internal long Errors;

    /// <summary>The durations. In a sum over reactors, nothing is recorded here.</summary>
    internal Latencies Latencies { get; } = new(buckets ?? LatencyBuckets.For(TimeProvider.System));

    internal static Counters Sum(IEnumerable<Counters> all)
    {
        Counters sum = new();
        foreach (var counters in all)
            counters.AddTo(sum);
        return sum;
    }

    internal void AddTo(Counters sum)
    {
        sum.ServerAssignments += Volatile.Read(ref ServerAssignments);
        sum.Transactions += Volatile.Read(ref Transactions);
        sum.Queries += Volatile.Read(ref Queries);
        sum.RoundTrips += Volatile.Read(ref RoundTrips);
        sum.BytesReceived += Volatile.Read(ref BytesReceived);
        sum.BytesSent += Volatile.Read(ref BytesSent);
        sum.TransactionTime += Volatile.Read(ref TransactionTime);
        sum.QueryTime += Volatile.Read(ref QueryTime);
        sum.WaitTime += Volatile.Read(ref WaitTime);
        sum.ClientTransactionTime += Volatile.Read(ref ClientTransactionTime);
        sum.ClientQueryTime += Volatile.Read(ref ClientQueryTime);
        sum.ClientParses += Volatile.Read(ref ClientParses);
        sum.ServerParses += Volatile.Read(ref ServerParses);
        sum.Binds += Volatile.Read(ref Binds);
        sum.ChannelSubscriptions += Volatile.Read(ref ChannelSubscriptions);
        sum.Notifications += Volatile.Read(ref Notifications);
        sum.ClientLogins += Volatile.Read(ref ClientLogins);
        sum.StatementRetries += Volatile.Read(ref StatementRetries);
        sum.RetriesSucceeded += Volatile.Read(ref RetriesSucceeded);
        sum.RetriesExhausted += Volatile.Read(ref RetriesExhausted);
        sum.TransactionRetries += Volatile.Read(ref TransactionRetries);
        sum.TransactionsRecovered += Volatile.Read(ref TransactionsRecovered);
        sum.TransactionRetriesExhausted += Volatile.Read(ref TransactionRetriesExhausted);
        sum.SessionsMigrated += Volatile.Read(ref SessionsMigrated);
        sum.MigrationsFailed += Volatile.Read(ref MigrationsFailed);
        sum.RequestRetries += Volatile.Read(ref RequestRetries);
        sum.StateProbes += Volatile.Read(ref StateProbes);
        sum.ServerResets += Volatile.Read(ref ServerResets);
        sum.SettingsRestores += Volatile.Read(ref SettingsRestores);
        sum.LocalResponses += Volatile.Read(ref LocalResponses);
        sum.FollowersServed += Volatile.Read(ref FollowersServed);
        sum.FollowersWasted += Volatile.Read(ref FollowersWasted);
    }
}
