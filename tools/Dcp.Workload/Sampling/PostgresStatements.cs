using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Calls and execution times from pg_stat_statements. Another user can reset its counters at any time, so their
/// increase is recorded every second. Empty if the extension is not available.
/// </summary>
/// <param name="user">The workload's role. Other users' statements are never read.</param>
internal sealed class PostgresStatements(string user, TimeProvider time)
{
    private const int MaxStatements = 40;

    // Omits the query texts, which the extension would read from a file every time.
    private const string TotalsQuery = """
        select queryid, sum(calls)::bigint, sum(total_exec_time), sum(rows)::bigint from pg_stat_statements(false)
        where dbid = (select oid from pg_database where datname = current_database()) and queryid is not null
            and userid = (select oid from pg_roles where rolname = $1)
        group by queryid
        """;

    private const string TextsQuery = """
        select distinct on (queryid) queryid, query from pg_stat_statements
        where dbid = (select oid from pg_database where datname = current_database()) and queryid = any($1)
            and userid = (select oid from pg_roles where rolname = $2)
        """;

    private readonly Dictionary<long, Totals> _lastTotals = [];
    private readonly List<StatementDelta> _deltas = [];
    private readonly Dictionary<long, string> _texts = [];
    private readonly HashSet<long> _samplerQueryIds = [];
    private DateTimeOffset _lastTime;
    private bool _isFirstReading = true;

    /// <summary>True if the extension is installed and readable.</summary>
    public bool IsAvailable { get; private set; }

    public async Task DetectExtensionAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        try
        {
            await connection.RunAsync("select queryid from pg_stat_statements(false) limit 1", cancellation);
            IsAvailable = true;
        }
        catch (PostgresException)
        {
            // The extension is not loaded, not created in this database, or not in the search path.
            IsAvailable = false;
        }
    }

    public async Task ReadAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    )
    {
        if (!IsAvailable)
            return;
        var rows = await connection.QueryRowsAsync(
            TotalsQuery,
            row => KeyValuePair.Create(row.GetInt64(0), new Totals(row.GetInt64(1), row.GetDouble(2), row.GetInt64(3))),
            cancellation,
            new NpgsqlParameter<string> { TypedValue = user }
        );
        Dictionary<long, Totals> currentTotals = new(rows);
        await ReadTextsAsync(
            connection,
            [.. currentTotals.Keys.Where(queryId => !_texts.ContainsKey(queryId))],
            cancellation
        );
        AddReading(currentTotals, metrics);
    }

    /// <summary>Records that a sample found this many sessions waiting for a lock in this statement.</summary>
    public void AddLockWaits(long queryId, long sessions)
    {
        if (!_isFirstReading)
            _deltas.Add(
                new StatementDelta(
                    time.GetUtcNow(),
                    queryId,
                    default,
                    sessions * (time.GetUtcNow() - _lastTime).TotalMilliseconds
                )
            );
    }

    public Task FinishAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        ReadAsync(connection, new Dictionary<string, double>(), cancellation);

    public IReadOnlyList<StatementActivity> GetActivitySince(DateTimeOffset start) =>
        [
            .. _deltas
                .Where(delta => delta.Time >= start)
                .GroupBy(delta => delta.QueryId)
                .Select(deltas => new StatementActivity(
                    _texts.GetValueOrDefault(deltas.Key, $"statement {deltas.Key}"),
                    deltas.Sum(delta => delta.Totals.Calls),
                    Math.Round(deltas.Sum(delta => delta.Totals.Milliseconds), 3),
                    deltas.Sum(delta => delta.Totals.Rows),
                    Math.Round(deltas.Sum(delta => delta.LockWaitMs))
                ))
                .Where(statement => statement.Calls > 0)
                .OrderByDescending(statement => statement.TotalMs)
                .Take(MaxStatements),
        ];

    internal void AddReading(IReadOnlyDictionary<long, Totals> currentTotals, IDictionary<string, double> metrics)
    {
        var readAt = time.GetUtcNow();
        var seconds = (readAt - _lastTime).TotalSeconds;
        Totals allStatements = default;
        foreach (var (queryId, totals) in currentTotals)
        {
            // A new statement counts from zero, and so does one whose counters were reset.
            var before = _lastTotals.GetValueOrDefault(queryId);
            var increase = totals.Calls >= before.Calls ? totals - before : totals;
            _lastTotals[queryId] = totals;
            if (_isFirstReading || increase.Calls == 0 || _samplerQueryIds.Contains(queryId))
                continue;
            _deltas.Add(new StatementDelta(readAt, queryId, increase, 0));
            allStatements += increase;
        }

        if (!_isFirstReading && seconds > 0)
        {
            metrics[MetricKeys.Queries] = allStatements.Calls / seconds;
            metrics.SetIfKnown(
                MetricKeys.StatementMean,
                allStatements.Calls > 0 ? allStatements.Milliseconds / allStatements.Calls : null
            );
        }

        (_lastTime, _isFirstReading) = (readAt, false);
    }

    internal void AddText(long queryId, string text)
    {
        if (text.Contains("pg_stat_", StringComparison.Ordinal))
            _samplerQueryIds.Add(queryId);
        _texts[queryId] = StatementText.Redact(text);
    }

    private async Task ReadTextsAsync(NpgsqlConnection connection, long[] queryIds, CancellationToken cancellation)
    {
        if (queryIds.Length == 0)
            return;
        var texts = await connection.QueryRowsAsync(
            TextsQuery,
            row => (row.GetInt64(0), row.IsDBNull(1) ? "unavailable" : row.GetString(1)),
            cancellation,
            new NpgsqlParameter<long[]> { TypedValue = queryIds },
            new NpgsqlParameter<string> { TypedValue = user }
        );
        foreach (var (queryId, text) in texts)
            AddText(queryId, text);
    }

    internal readonly record struct Totals(long Calls, double Milliseconds, long Rows)
    {
        public static Totals operator +(Totals a, Totals b) =>
            new(a.Calls + b.Calls, a.Milliseconds + b.Milliseconds, a.Rows + b.Rows);

        public static Totals operator -(Totals a, Totals b) =>
            new(a.Calls - b.Calls, a.Milliseconds - b.Milliseconds, a.Rows - b.Rows);
    }

    private readonly record struct StatementDelta(DateTimeOffset Time, long QueryId, Totals Totals, double LockWaitMs);
}
