using System.Globalization;
using Dcp.Client;
using Dcp.Terminal;
using Dcp.Workload.Results;

namespace Dcp.Workload.Sampling;

/// <summary>Polls SHOW POOLS and SHOW STATS on the admin console of dcp or PgBouncer, reconnecting if needed.</summary>
/// <param name="database">The database to sample; null for all except the console itself.</param>
internal sealed class AdminConsoleSource(PostgresUri uri, string? database, TimeProvider time) : ISampleSource
{
    private const string ConsoleDatabase = "pgbouncer";
    private static readonly TimeSpan FirstResponseTimeout = TimeSpan.FromSeconds(10);

    private readonly List<Reading> _readings = [];
    private SimpleQueryClient? _client;
    private double _maxWaitMs;
    private double _waitMicroseconds;
    private double _lastWaitCounter;
    private double _assignments;
    private double _lastAssignmentCounter;

    /// <summary>Queries once to verify that the URI leads to an admin console.</summary>
    /// <exception cref="ExternalFailureException">The console cannot be reached or does not answer.</exception>
    public async Task VerifyAsync(CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(FirstResponseTimeout);
        try
        {
            await ReadAsync(new Dictionary<string, double>(), timeout.Token);
            _readings.Clear();
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            throw new ExternalFailureException($"cannot query the console {uri.WithoutPassword}: {e.Message}", e);
        }
    }

    /// <summary>
    /// The pool wait since <paramref name="start"/>, which excludes the warm-up; null with fewer than two readings.
    /// </summary>
    public PoolWait? GetPoolWaitSince(DateTimeOffset start)
    {
        if (_readings.Count < 2)
            return null;
        var first = _readings.FindLast(reading => reading.Time <= start) ?? _readings[0];
        var last = _readings[^1];
        return new PoolWait(
            (last.WaitMicroseconds - first.WaitMicroseconds) / 1000,
            (long)(last.Assignments - first.Assignments),
            _readings
                .Where(reading => reading.Time >= start)
                .Select(reading => reading.MaxWaitMs)
                .DefaultIfEmpty()
                .Max()
        );
    }

    public async Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        try
        {
            _client ??= await SimpleQueryClient.ConnectAsync(uri.Libpq.ToQuerySettings("dcp sampler"), cancellation);
            ReadPools((await _client.QueryAsync("SHOW POOLS", cancellation)).RowsByColumn(), metrics);
            ReadStatistics((await _client.QueryAsync("SHOW STATS", cancellation)).RowsByColumn());
        }
        catch
        {
            Close();
            throw;
        }
    }

    /// <summary>Takes a final reading, so that the last waits are counted.</summary>
    public Task FinishAsync(CancellationToken cancellation) =>
        ReadAsync(new Dictionary<string, double>(), cancellation);

    public string DescribeError(Exception exception) =>
        $"The pooler's console could not be read: {exception.Message.TrimEnd('.')}. Its user must be in stats_users.";

    public ValueTask DisposeAsync()
    {
        Close();
        return ValueTask.CompletedTask;
    }

    internal void ReadPools(
        IReadOnlyList<IReadOnlyDictionary<string, string>> rows,
        IDictionary<string, double> metrics
    )
    {
        IReadOnlyDictionary<string, string>[] pools = [.. rows.Where(IsSampledDatabase)];
        metrics[MetricKeys.PoolerClientsActive] = pools.Sum(pool => ParseNumber(pool, "cl_active"));
        metrics[MetricKeys.PoolerClientsWaiting] = pools.Sum(pool => ParseNumber(pool, "cl_waiting"));
        metrics[MetricKeys.PoolerServersActive] = pools.Sum(pool => ParseNumber(pool, "sv_active"));
        metrics[MetricKeys.PoolerServersIdle] = pools.Sum(pool => ParseNumber(pool, "sv_idle"));
        var maxWait = pools
            .Select(pool => (1000 * ParseNumber(pool, "maxwait")) + (ParseNumber(pool, "maxwait_us") / 1000))
            .DefaultIfEmpty()
            .Max();
        metrics[MetricKeys.PoolerMaxWait] = _maxWaitMs = maxWait;
    }

    internal void ReadStatistics(IReadOnlyList<IReadOnlyDictionary<string, string>> rows)
    {
        double waitMicroseconds = 0;
        double assignments = 0;
        foreach (var row in rows.Where(IsSampledDatabase))
        {
            waitMicroseconds += ParseNumber(row, "total_wait_time");

            // PgBouncer counts assignments since 1.23; in transaction pooling each transaction is one.
            assignments += ParseNumber(
                row,
                row.ContainsKey("total_server_assignment_count") ? "total_server_assignment_count" : "total_xact_count"
            );
        }

        _waitMicroseconds += AdvanceCounter(waitMicroseconds, ref _lastWaitCounter);
        _assignments += AdvanceCounter(assignments, ref _lastAssignmentCounter);
        _readings.Add(new Reading(time.GetUtcNow(), _waitMicroseconds, _assignments, _maxWaitMs));
    }

    /// <summary>
    /// Returns a counter's increase. One that decreased has been reset, for example by a restart of the pooler.
    /// </summary>
    private static double AdvanceCounter(double total, ref double last)
    {
        var delta = total >= last ? total - last : total;
        last = total;
        return delta;
    }

    private void Close()
    {
        _client?.Dispose();
        _client = null;
    }

    private bool IsSampledDatabase(IReadOnlyDictionary<string, string> row) =>
        row.GetValueOrDefault("database") is { } name
        && (database is null ? name != ConsoleDatabase : name == database);

    private static double ParseNumber(IReadOnlyDictionary<string, string> row, string column) =>
        double.TryParse(row.GetValueOrDefault(column), NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            ? value
            : 0;

    private sealed record Reading(DateTimeOffset Time, double WaitMicroseconds, double Assignments, double MaxWaitMs);
}
