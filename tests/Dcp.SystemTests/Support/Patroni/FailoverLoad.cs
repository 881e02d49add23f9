using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Npgsql;

namespace Dcp.SystemTests.Support.Patroni;

/// <summary>
/// Applications during a failover: each of the writers adds a numbered row every second and remembers which were
/// acknowledged, and each reader asks twice a second for the newest row.
/// </summary>
public sealed class FailoverLoad : IAsyncDisposable
{
    private const int WriterCount = 30;
    private const int ReaderCount = 10;

    private readonly PoolerProcess _pooler;

    /// <summary>The longest time for which a response may be in flight.</summary>
    private static readonly TimeSpan s_maxResponseDelay = TimeSpan.FromSeconds(5);

    /// <summary>Rows, and when their writers got the acknowledgement.</summary>
    private readonly ConcurrentDictionary<long, TimeSpan> _acknowledgedAtByRow = new();
    private readonly ConcurrentBag<TimeSpan> _writeTimes = [];
    private readonly ConcurrentBag<TimeSpan> _readTimes = [];
    private readonly ConcurrentDictionary<string, int> _errorCounts = new();
    private readonly CancellationTokenSource _stopSource = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<Task> _clientTasks = [];
    private TimeSpan _faultAt;
    private long _lastRowId;
    private int _failedWrites;
    private int _failedReads;
    private double _maxStalenessSeconds;

    private FailoverLoad(PoolerProcess pooler) => _pooler = pooler;

    /// <summary>Creates the table, starts the clients, and waits for their first writes and reads.</summary>
    internal static async Task<FailoverLoad> StartAsync(PoolerProcess pooler)
    {
        await using (var connection = await pooler.ConnectAsync("app", Users.Admin))
            await connection.ExecuteAsync(
                "create table w(id bigint primary key, at timestamptz default clock_timestamp())"
            );
        FailoverLoad load = new(pooler);
        load._clientTasks.AddRange(
            Enumerable.Range(0, WriterCount).Select(_ => load.RunAsync("app", load.WriteAsync, 1000))
        );
        load._clientTasks.AddRange(
            Enumerable.Range(0, ReaderCount).Select(_ => load.RunAsync("app_ro", load.ReadAsync, 500))
        );
        await PatroniCluster.WaitUntilAsync("all clients work", () =>
            Task.FromResult(load._writeTimes.Count >= WriterCount && load._readTimes.Count >= ReaderCount)
        );
        return load;
    }

    /// <summary>Records the time of the fault.</summary>
    internal void RecordFault() => _faultAt = _clock.Elapsed;

    /// <summary>Waits until new writes are acknowledged again.</summary>
    internal async Task WaitForWritesAsync()
    {
        var writesBefore = _writeTimes.Count;
        await PatroniCluster.WaitUntilAsync(
            "clients write",
            () => Task.FromResult(_writeTimes.Count >= writesBefore + (2 * WriterCount)),
            () => $"{string.Join('\n', _errorCounts)}\n{_pooler.Log}"
        );
    }

    /// <summary>Ends the load, and compares the acknowledged rows with those on the primary.</summary>
    internal async Task<FailoverStats> FinishAsync(PatroniHost primary)
    {
        await _stopSource.CancelAsync();
        await Task.WhenAll(_clientTasks);
        HashSet<long> storedRows = [];
        await using var connection = await primary.ConnectAsync("app");
        await using NpgsqlCommand command = new("select id from w", connection);
        await using var reader = await command.ExecuteReaderAsync();
        while (await reader.ReadAsync())
            storedRows.Add(reader.GetInt64(0));
        return new FailoverStats(
            GetMaxGap(_writeTimes),
            _failedWrites,
            _acknowledgedAtByRow.Count,
            _acknowledgedAtByRow.Count(row =>
                !storedRows.Contains(row.Key) && row.Value > _faultAt + s_maxResponseDelay
            ),
            _acknowledgedAtByRow.Count(row =>
                !storedRows.Contains(row.Key) && row.Value <= _faultAt + s_maxResponseDelay
            ),
            GetMaxGap(_readTimes),
            _failedReads,
            _maxStalenessSeconds,
            string.Join(
                "; ",
                _errorCounts.OrderByDescending(error => error.Value).Select(error => $"{error.Value} {error.Key}")
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await Task.WhenAll(_clientTasks);
        _stopSource.Dispose();
    }

    /// <summary>One client, which connects again when its connection is lost.</summary>
    private async Task RunAsync(string database, Func<NpgsqlConnection, Task<bool>> operation, int intervalMs)
    {
        NpgsqlConnection? connection = null;
        while (!_stopSource.IsCancellationRequested)
        {
            var startedAt = _clock.Elapsed;
            try
            {
                connection ??= await _pooler.ConnectAsync(database, Users.Admin);
                await operation(connection);
            }
            catch (Exception e)
                when (e is NpgsqlException or TimeoutException or IOException or OperationCanceledException)
            {
                if (!_stopSource.IsCancellationRequested)
                    RecordFailure(database, e);
                if (connection is not null)
                    await connection.DisposeAsync();
                connection = null;
            }

            var remaining = TimeSpan.FromMilliseconds(intervalMs) - (_clock.Elapsed - startedAt);
            if (remaining > TimeSpan.Zero)
                await Delay.PaceAsync(remaining.TotalMilliseconds);
        }

        if (connection is not null)
            await connection.DisposeAsync();
    }

    private async Task<bool> WriteAsync(NpgsqlConnection connection)
    {
        var id = Interlocked.Increment(ref _lastRowId);
        await connection.ExecuteAsync($"insert into w(id) values ({id})");
        _acknowledgedAtByRow[id] = _clock.Elapsed;
        _writeTimes.Add(_clock.Elapsed);
        return true;
    }

    private async Task<bool> ReadAsync(NpgsqlConnection connection)
    {
        await using NpgsqlCommand command = new(
            "select extract(epoch from clock_timestamp() - max(at))::float8 from w",
            connection
        );
        var age = await command.ExecuteScalarAsync(CancellationToken.None) as double? ?? 0;
        _readTimes.Add(_clock.Elapsed);
        lock (_readTimes)
            _maxStalenessSeconds = Math.Max(_maxStalenessSeconds, age);
        return true;
    }

    private void RecordFailure(string database, Exception error)
    {
        if (database == "app")
            Interlocked.Increment(ref _failedWrites);
        else
            Interlocked.Increment(ref _failedReads);
        _errorCounts.AddOrUpdate($"{database}: {error.Message}", 1, (_, count) => count + 1);
    }

    private static double GetMaxGap(ConcurrentBag<TimeSpan> times)
    {
        var sorted = times.Order().ToArray();
        return sorted.Zip(sorted.Skip(1), (previous, next) => (next - previous).TotalSeconds).DefaultIfEmpty().Max();
    }
}

/// <summary>Effects of a fault on applications. Times in seconds.</summary>
/// <param name="LostRows">Rows that were acknowledged after the fault, and that the primary does not have.</param>
/// <param name="UnreplicatedRows">Missing rows that were acknowledged before the fault, and that the old primary had
/// not replicated yet.</param>
/// <param name="MaxStaleness">The greatest age of the newest row that any reader saw.</param>
internal sealed record FailoverStats(
    double WriteOutage,
    int FailedWrites,
    int AcknowledgedRows,
    int LostRows,
    int UnreplicatedRows,
    double ReadOutage,
    int FailedReads,
    double MaxStaleness,
    string Errors
)
{
    /// <summary>The row of a table in Markdown.</summary>
    internal string FormatMarkdownRow(string fault)
    {
        var culture = CultureInfo.InvariantCulture;
        var writes = string.Create(culture, $"no write for {WriteOutage:0.0} s | {FailedWrites} failed writes");
        var rows =
            $"{LostRows} of {AcknowledgedRows} acknowledged rows lost, {UnreplicatedRows} more of before the fault";
        var reads = string.Create(culture, $"no read for {ReadOutage:0.0} s | {FailedReads} failed reads");
        var age = string.Create(culture, $"stalest read {MaxStaleness:0.0} s");
        return $"| {fault.Replace('_', ' ')} | {writes} | {rows} | {reads} | {age} | {Errors} |";
    }
}
