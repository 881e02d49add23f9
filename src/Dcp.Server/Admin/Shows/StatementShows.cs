using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.QueryStats;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>A statement with its calls in the last hour.</summary>
/// <param name="reactor">A reactor, whose clock the stats are from.</param>
/// <param name="database">Null for the statements that are not listed.</param>
internal sealed class StatementRow(Reactor reactor, string? database, string? user, string text)
{
    internal string? Database => database;

    internal string? User => user;

    internal string Text => text;

    internal required CallStats Stats { get; init; }

    internal TimeSpan TotalTime => ToDuration(Stats.TotalTicks);

    internal TimeSpan MeanTime => Stats.Calls == 0 ? TimeSpan.Zero : TotalTime / Stats.Calls;

    internal TimeSpan MaxTime => ToDuration(Stats.MaxTicks);

    internal TimeSpan WaitTime => ToDuration(Stats.WaitTicks);

    internal TimeSpan DatabaseTime => ToDuration(Stats.DatabaseTicks);

    internal TimeSpan SendTime => ToDuration(Stats.SendTicks);

    /// <summary>
    /// Reads the statements of all reactors. The one with most time in the database comes first. Sorting by total time
    /// would put BEGIN first, which only waits for a server. The last row, without a database, sums the unlisted ones.
    /// </summary>
    internal static async Task<IReadOnlyList<StatementRow>> ReadAllAsync(SessionHost host)
    {
        List<(StatementOwner? Owner, StoredFingerprint Fingerprint, CallStats Stats)> snapshots = [];
        foreach (var reactor in host.Reactors)
            snapshots.AddRange(await ReactorCall.RunAsync(reactor, () => host.GetQueryStats(reactor).GetSnapshot()));
        return
        [
            .. snapshots
                .GroupBy(item => (item.Owner?.Database, item.Owner?.User, item.Fingerprint.Text))
                .Select(group => new StatementRow(host.Reactors[0], group.Key.Database, group.Key.User, group.Key.Text)
                {
                    Stats = Sum(group.Select(item => item.Stats)),
                })
                .OrderBy(row => row.Database is null)
                .ThenByDescending(row => row.DatabaseTime)
                .ThenByDescending(row => row.TotalTime),
        ];
    }

    private static CallStats Sum(IEnumerable<CallStats> callStats)
    {
        CallStats sum = default;
        foreach (var stats in callStats)
            sum.Add(stats);
        return sum;
    }

    private TimeSpan ToDuration(long ticks) => reactor.Elapsed(0, ticks);
}

/// <summary>The statements that took most time in the last hour (track_statements).</summary>
internal sealed class StatementsShow() : Show<StatementRow>("STATEMENTS", Table)
{
    internal static readonly Table<StatementRow> Table =
    [
        Text("database", "database entry; NULL in the last row, which sums all unlisted statements", s => s.Database)
            .Json(),
        Text("user", "user that logs in to the database", s => s.User).Json(),
        Int8("calls", "number of executions", s => s.Stats.Calls).Json(),
        Numeric("total_ms", "total time from request to end of response", s => Milliseconds(s.TotalTime))
            .Json("totalMs"),
        Numeric("mean_ms", "mean time per call", s => Milliseconds(s.MeanTime)).Json("meanMs"),
        Numeric("max_ms", "maximum time per call", s => Milliseconds(s.MaxTime)).Json("maxMs"),
        Numeric("wait_ms", "time spent waiting for a server connection", s => Milliseconds(s.WaitTime)).Json("waitMs"),
        Numeric("database_ms", "time spent in the database", s => Milliseconds(s.DatabaseTime)).Json("databaseMs"),
        Numeric("send_ms", "time spent waiting for the client to read the response", s => Milliseconds(s.SendTime))
            .Json("sendMs"),
        Int8("rows", "rows returned or affected", s => s.Stats.Rows).Json(),
        Int8("errors", "failed calls", s => s.Stats.Errors).Json(),
        Text("statement", "normalized text; `; ...` marks further statements in the same request", s => s.Text).Json(),
    ];

    private protected override async ValueTask<IEnumerable<StatementRow>> GetRowsAsync(ConsoleContext context)
    {
        if (!context.Host.Settings.TrackStatements)
            context.Notice(
                "track_statements is off, so no statements are tracked",
                "SET track_statements = 1 enables tracking until the next reload."
            );
        return (await StatementRow.ReadAllAsync(context.Host)).Where(statement => statement.Stats != default);
    }

    private static string Milliseconds(TimeSpan time) => $"{time.TotalMilliseconds:0.###}";
}

/// <summary>A statement that has caused state probes or resets in a database, with the counts at one moment.</summary>
internal sealed record StateCauseRow(string Database, string User, StateCause Cause, long Probes, long Resets)
{
    /// <summary>Reads the statements of all databases, the most expensive first. Any thread.</summary>
    internal static IEnumerable<StateCauseRow> ReadAll(DatabaseRegistry registry) =>
        from database in registry.Databases
        from cost in database.StateCosts.All
        select new StateCauseRow(database.Name, cost.User, cost.Cause, cost.ProbeCount, cost.ResetCount) into row
        orderby row.Probes + row.Resets descending, row.Database, row.User, row.Cause.Statement.Text
        select row;
}

/// <summary>The statements that have caused the most state probes and resets, and why.</summary>
internal sealed class StateCausesShow() : Show<StateCauseRow>("STATE_CAUSES", Table)
{
    internal static readonly Table<StateCauseRow> Table =
    [
        Text("database", "database entry", s => s.Database).Json(),
        Text("user", "user that logs in to the database", s => s.User).Json(),
        Int8("questions", "state queries caused by the statement", s => s.Probes).Json(),
        Int8("cleanings", "resets caused by the statement", s => s.Resets).Json(),
        Text("statement", "normalized text", s => s.Cause.Statement.Text).Json(),
        Text("reason", "why it may change the session, such as `calls add_job, which runs LISTEN`", s =>
                Printable.Sanitize(s.Cause.Reason)
            )
            .Json(),
    ];

    private protected override IEnumerable<StateCauseRow> GetRows(ConsoleContext context) =>
        StateCauseRow.ReadAll(context.Host.Registry);
}
