using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Statement statistics from <c>crdb_internal.statement_statistics</c> (docs: crdb_internal). They are read only when
/// sampling starts and ends, because the query is expensive. Requires the VIEWACTIVITY or VIEWACTIVITYREDACTED
/// privilege. Not tested against a real node.
/// </summary>
/// <param name="applicationName">Identifies the workload's statements, because the view has no user.</param>
internal sealed class CockroachStatements(ConnectionFactory connections, string applicationName)
    : SqlSource(connections)
{
    private const int MaxStatements = 40;

    /// <summary>Version 26.3 moved the text and the database from the metadata to columns.</summary>
    internal static string ColumnsQuery { get; } = CreateQuery("s.query", "s.database");

    internal static string MetadataQuery { get; } = CreateQuery("metadata->>'query'", "metadata->>'db'");

    private Dictionary<string, double[]>? _firstTotals;
    private Dictionary<string, double[]> _lastTotals = [];

    /// <summary>Statements executed between the first reading and the last.</summary>
    public IReadOnlyList<StatementActivity> Statements =>
        _firstTotals is null ? [] : GetActivityBetween(_firstTotals, _lastTotals);

    internal static IReadOnlyList<StatementActivity> GetActivityBetween(
        IReadOnlyDictionary<string, double[]> first,
        IReadOnlyDictionary<string, double[]> last
    )
    {
        return
        [
            .. last.Select(entry => ToActivity(entry.Key, Delta(entry.Key, entry.Value)))
                .Where(statement =>
                    statement.Calls > 0 && !statement.Text.Contains("crdb_internal", StringComparison.Ordinal)
                )
                .OrderByDescending(statement => statement.TotalMs)
                .Take(MaxStatements),
        ];

        double[] Delta(string text, double[] totals) =>
            first.TryGetValue(text, out var before)
                ? [.. totals.Zip(before, (now, previous) => now - previous)]
                : totals;
    }

    protected override string Subject => "The statement times";

    protected override string GetGrant(string user) => $"GRANT SYSTEM VIEWACTIVITY TO {user}";

    protected override async Task ReadAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    ) => _firstTotals ??= await QueryAsync(connection, cancellation);

    protected override async Task FinishAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        _lastTotals = await QueryAsync(connection, cancellation);

    private static StatementActivity ToActivity(string text, double[] totals) =>
        new(
            StatementText.Redact(text),
            (long)totals[0],
            Math.Round(1000 * totals[1], 3),
            (long)Math.Round(totals[2]),
            Math.Round(1000 * totals[3], 3)
        );

    // The view has mean latencies in seconds. Contention is measured for only a sample of the executions.
    private static string CreateQuery(string text, string database) =>
        $"""
            select fingerprint,
                sum(n)::float8,
                sum(n * (statistics->'statistics'->'svcLat'->>'mean')::float8)::float8,
                sum(n * (statistics->'statistics'->'numRows'->>'mean')::float8)::float8,
                sum(n * coalesce((statistics->'execution_statistics'->'contentionTime'->>'mean')::float8, 0))::float8
            from (select {text} as fingerprint, statistics, (statistics->'statistics'->>'cnt')::float8 as n
                from crdb_internal.statement_statistics as s
                where {database} = current_database() and app_name = $1) as t
            where fingerprint is not null
            group by 1
            """;

    private async Task<Dictionary<string, double[]>> QueryAsync(
        NpgsqlConnection connection,
        CancellationToken cancellation
    )
    {
        try
        {
            return new(await ReadTotalsAsync(ColumnsQuery));
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedColumn)
        {
            return new(await ReadTotalsAsync(MetadataQuery));
        }

        Task<List<KeyValuePair<string, double[]>>> ReadTotalsAsync(string sql) =>
            connection.QueryRowsAsync(
                sql,
                row => KeyValuePair.Create(row.GetString(0), Enumerable.Range(1, 4).Select(row.GetDouble).ToArray()),
                cancellation,
                new NpgsqlParameter<string> { TypedValue = applicationName }
            );
    }
}
