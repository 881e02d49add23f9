using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Polls PostgreSQL's statistics views for the current database, excluding the sampler's own session. Only members of
/// <c>pg_monitor</c> see the details of other users' sessions.
/// </summary>
internal sealed class PostgresSource : SqlSource
{
    private readonly PostgresActivity _activity;
    private readonly PostgresCounters _counters;
    private readonly PostgresStatements _statements;

    /// <param name="cores">Number of cores on the database host; null if it is remote.</param>
    /// <param name="user">The role whose statements are recorded.</param>
    public PostgresSource(
        ConnectionFactory connections,
        string user,
        int? cores,
        EarlierSessions earlierSessions,
        TimeProvider time
    )
        : base(connections)
    {
        _activity = new PostgresActivity(cores, earlierSessions);
        _counters = new PostgresCounters(time);
        _statements = new PostgresStatements(user, time);
    }

    /// <inheritdoc cref="SamplingOptions.SessionOpened"/>
    public Func<int, Task>? SessionOpened { get; init; }

    /// <summary>
    /// The statements executed since <paramref name="start"/>; empty without pg_stat_statements. Call it after sampling
    /// ends.
    /// </summary>
    public IReadOnlyList<StatementActivity> GetStatements(DateTimeOffset start) => _statements.GetActivitySince(start);

    /// <summary>PostgreSQL does not time commits, so this applies Little's law to the committing sessions.</summary>
    internal static double? EstimateCommitMs(IDictionary<string, double> metrics) =>
        metrics.TryGetValue(MetricKeys.WaitingForCommit, out var sessions)
        && metrics.TryGetValue(MetricKeys.Transactions, out var rate)
        && rate > 0
            ? 1000 * sessions / rate
            : null;

    protected override string Subject => "The database's statistics";

    protected override string GetGrant(string user) => $"GRANT pg_monitor TO {user}";

    protected override async Task OnOpenedAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        try
        {
            // Keeps the sampler's queries out of the statistics. Needs a superuser and a loaded pg_stat_statements.
            await connection.RunAsync("set pg_stat_statements.track = none", cancellation);
        }
        catch (PostgresException)
        {
            // The sampler's queries are then tracked like any others.
        }

        await _statements.DetectExtensionAsync(connection, cancellation);
        if (SessionOpened is not null)
            await SessionOpened(connection.ProcessID);
    }

    protected override async Task ReadAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    )
    {
        await _activity.ReadAsync(connection, _statements, metrics, cancellation);
        await _counters.ReadAsync(connection, metrics, cancellation);
        await _statements.ReadAsync(connection, metrics, cancellation);
        metrics.SetIfKnown(MetricKeys.CommitMean, EstimateCommitMs(metrics));
    }

    protected override Task FinishAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        _statements.FinishAsync(connection, cancellation);
}
