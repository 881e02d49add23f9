using System.Globalization;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>
/// Checks data with queries for rows that violate a rule. They are read-only and share one snapshot, so a workload may
/// run at the same time.
/// </summary>
internal sealed class VerificationQueries(NpgsqlConnection connection)
{
    /// <summary>Maximum example rows per failed check.</summary>
    public const int MaxExamples = 5;

    private readonly List<WorkloadCheck> _checks = [];

    public static async Task<IReadOnlyList<WorkloadCheck>> RunAsync(
        NpgsqlConnection connection,
        Func<VerificationQueries, Task> runChecks,
        CancellationToken cancellation
    )
    {
        VerificationQueries queries = new(connection);
        await using var snapshot = await connection.BeginTransactionAsync(
            System.Data.IsolationLevel.RepeatableRead,
            cancellation
        );
        await connection.RunAsync("SET TRANSACTION READ ONLY", cancellation);
        await runChecks(queries);
        await snapshot.CommitAsync(cancellation);
        return queries._checks;
    }

    /// <summary>Records a check that the caller ran.</summary>
    public void Add(WorkloadCheck check) => _checks.Add(check);

    /// <param name="sql">A query that returns one number.</param>
    public async Task<long> CountAsync(string sql, CancellationToken cancellation) =>
        Convert.ToInt64(await connection.QueryScalarAsync<object>(sql, cancellation), CultureInfo.InvariantCulture);

    /// <summary>Runs a check and records its result.</summary>
    /// <param name="checkedRows">Number of rows that the check covers.</param>
    /// <param name="violationsSql">A query with one text column, which identifies and describes each violation.</param>
    public async Task CheckAsync(
        string invariant,
        long checkedRows,
        string violationsSql,
        CancellationToken cancellation
    )
    {
        var violations = await connection.QueryRowsAsync(
            $"SELECT v.what, count(*) OVER () FROM ({violationsSql}) AS v (what) LIMIT {MaxExamples}",
            row => (Description: row.GetString(0), TotalCount: row.GetInt64(1)),
            cancellation
        );
        _checks.Add(
            new WorkloadCheck(
                invariant,
                checkedRows,
                violations.FirstOrDefault().TotalCount,
                [.. violations.Select(item => item.Description)]
            )
        );
    }
}
