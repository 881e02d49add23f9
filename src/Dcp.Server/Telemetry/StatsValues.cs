namespace Dcp.Server.Telemetry;

/// <summary>
/// <see cref="Counters"/> in readable form, in the order of SHOW STATS: counts, bytes, and microseconds instead of
/// clock ticks.
/// </summary>
internal static class StatsValues
{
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

    /// <summary>PgBouncer's statistics, in its order.</summary>
    internal static readonly IReadOnlyList<Stat> Standard =
    [
        new("server_assignment_count", Assignments),
        new("xact_count", Transactions),
        new("query_count", Queries),
        new("received", Received) { NameInTotals = "client_bytes" },
        new("sent", Sent) { NameInTotals = "server_bytes" },
        new("xact_time", TransactionTime) { PgBouncerIndex = ClientTransactionTime },
        new("query_time", QueryTime) { PgBouncerIndex = ClientQueryTime },
        new("wait_time", WaitTime),
        new("client_parse_count", ClientParses) { NameInTotals = "ps_client_parse_count" },
        new("server_parse_count", ServerParses) { NameInTotals = "ps_server_parse_count" },
        new("bind_count", Binds) { NameInTotals = "ps_bind_count" },
        new("client_login_count", ClientLogins),
    ];

    /// <summary>Statistics that PgBouncer does not have, or only since 1.26.</summary>
    internal static readonly IReadOnlyList<Stat> Extra =
    [
        new("client_login_count", ClientLogins),
        new("xact_server_time", TransactionTime),
        new("query_server_time", QueryTime),
    ];

    internal static long[] Empty => new long[Count];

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

    internal static long ToMicroseconds(long ticks, TimeProvider clock) =>
        (long)((Int128)ticks * 1_000_000 / clock.TimestampFrequency);
}

/// <summary>A named statistic, and its place in the arrays of <see cref="StatsValues"/>.</summary>
/// <param name="Name">The name without <c>total_</c> and <c>avg_</c>.</param>
internal sealed record Stat(string Name, int Index)
{
    /// <summary>PgBouncer's times are those of clients, including the wait for a server.</summary>
    internal int PgBouncerIndex { get; init; } = Index;

    /// <summary>The name in SHOW TOTALS.</summary>
    internal string NameInTotals { get; init; } = Name;

    internal long Read(long[] stats, bool isPgBouncer) => stats[isPgBouncer ? PgBouncerIndex : Index];
}
