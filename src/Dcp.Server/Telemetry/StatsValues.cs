namespace Dcp.Server.Telemetry;

/// <summary>
/// <see cref="Counters"/> in readable form, in the order of SHOW STATS: counts, bytes, and microseconds instead of
/// clock ticks.
/// </summary>
internal static class StatsValues
{
    /// <summary>The names without <c>total_</c> and <c>avg_</c>.</summary>
    internal static readonly IReadOnlyList<string> Names =
    [
        "server_assignment_count",
        "xact_count",
        "query_count",
        "received",
        "sent",
        "xact_time",
        "query_time",
        "wait_time",
        "client_parse_count",
        "server_parse_count",
        "bind_count",
        "client_login_count",
    ];

    private const int Assignments = 0,
        Transactions = 1,
        Queries = 2,
        Received = 3,
        Sent = 4,
        TransactionTime = 5,
        QueryTime = 6,
        WaitTime = 7,
        ClientParses = 8,
        ServerParses = 9,
        Binds = 10,
        ClientLogins = 11,
        ClientTransactionTime = 12,
        ClientQueryTime = 13,
        Count = 14;

    private static readonly int[] s_dcpIndexes = [.. Enumerable.Range(0, ClientLogins + 1)];

    /// <summary>PgBouncer's times are those of clients, including the wait for a server.</summary>
    private static readonly int[] s_pgBouncerIndexes =
    [
        Assignments,
        Transactions,
        Queries,
        Received,
        Sent,
        ClientTransactionTime,
        ClientQueryTime,
        WaitTime,
        ClientParses,
        ServerParses,
        Binds,
        ClientLogins,
    ];

    private static readonly int[] s_extraIndexes = [ClientLogins, TransactionTime, QueryTime];

    /// <summary>The names of the stats that <see cref="SelectExtra"/> returns.</summary>
    internal static readonly IReadOnlyList<string> ExtraNames =
    [
        "client_login_count",
        "xact_server_time",
        "query_server_time",
    ];

    internal static long[] Empty => new long[Count];

    /// <summary>The stats for <see cref="Names"/>.</summary>
    /// <param name="isPgBouncer">Use PgBouncer's definition of times.</param>
    internal static IEnumerable<long> SelectStandard(long[] stats, bool isPgBouncer) =>
        (isPgBouncer ? s_pgBouncerIndexes : s_dcpIndexes).Select(index => stats[index]);

    /// <summary>Stats that PgBouncer does not have, or only since 1.26.</summary>
    internal static IEnumerable<long> SelectExtra(long[] stats) => s_extraIndexes.Select(index => stats[index]);

    internal static long[] From(Counters counters, TimeProvider clock) =>
        [
            counters.ServerAssignments,
            counters.Transactions,
            counters.Queries,
            counters.BytesReceived,
            counters.BytesSent,
            ToMicroseconds(counters.TransactionTime, clock),
            ToMicroseconds(counters.QueryTime, clock),
            ToMicroseconds(counters.WaitTime, clock),
            counters.ClientParses,
            counters.ServerParses,
            counters.Binds,
            counters.ClientLogins,
            ToMicroseconds(counters.ClientTransactionTime, clock),
            ToMicroseconds(counters.ClientQueryTime, clock),
        ];

    /// <summary>
    /// The averages between two moments: times per transaction, query or assignment, and everything else per second.
    /// Rounded down, as in PgBouncer. Values may have become smaller, because those of a removed pool are gone.
    /// </summary>
    internal static long[] Average(long[] current, long[] before, TimeSpan elapsed)
    {
        var average = Empty;
        if (elapsed <= TimeSpan.Zero)
            return average;
        for (var i = 0; i < average.Length; i++)
        {
            average[i] = i switch
            {
                TransactionTime or ClientTransactionTime => PerEvent(i, Transactions),
                QueryTime or ClientQueryTime => PerEvent(i, Queries),
                WaitTime => PerEvent(i, Assignments),
                _ => (long)((Int128)Delta(i) * TimeSpan.TicksPerSecond / elapsed.Ticks),
            };
        }

        return average;

        long PerEvent(int timeIndex, int countIndex) =>
            Delta(countIndex) is > 0 and var events ? Delta(timeIndex) / events : 0;

        long Delta(int index) => Math.Max(0, current[index] - before[index]);
    }

    /// <summary>The line with averages that is logged after each period.</summary>
    /// <param name="isPgBouncer">Use PgBouncer's definition of times.</param>
    internal static string FormatLogLine(long[] average, bool isPgBouncer) =>
        $"stats: {average[Transactions]} xacts/s, {average[Queries]} queries/s, {average[ClientParses]} client parses/s, "
        + $"{average[ServerParses]} server parses/s, {average[Binds]} binds/s, {average[ClientLogins]} client logins/s, "
        + $"in {average[Received]} B/s, out {average[Sent]} B/s, xact {average[isPgBouncer ? ClientTransactionTime : TransactionTime]} us, "
        + $"query {average[isPgBouncer ? ClientQueryTime : QueryTime]} us, wait {average[WaitTime]} us";

    internal static void Add(long[] sum, long[] stats)
    {
        for (var i = 0; i < sum.Length; i++)
            sum[i] += stats[i];
    }

    private static long ToMicroseconds(long ticks, TimeProvider clock) =>
        (long)((Int128)ticks * 1_000_000 / clock.TimestampFrequency);
}
