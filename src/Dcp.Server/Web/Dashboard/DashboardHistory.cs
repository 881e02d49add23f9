using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// The most important stats of the last hour, with a point every ten seconds. They are always recorded, so that the
/// page can show when a problem began. Any thread.
/// </summary>
internal sealed class DashboardHistory : IDisposable
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private const int MaxPoints = 360;

    /// <summary>Normal reasons for the end of a client's connection.</summary>
    private static readonly HashSet<string> s_normalCloseReasons =
    [
        CloseReason.ClientCloseRequest.Label,
        CloseReason.ClientEof.Label,
        CloseReason.CancelSucceeded.Label,
        CloseReason.TakeoverCommand.Label,
    ];

    private static readonly (string Name, Func<Point, double> GetValue)[] s_columns =
    [
        ("at", point => point.At.ToUnixTimeMilliseconds()),
        ("clients", point => point.Clients),
        ("waiting", point => point.WaitingClients),
        ("transactions", point => Math.Round(point.TransactionRate, 1)),
        ("refused", point => point.RejectedClients),
        ("p50", point => point.MedianSeconds),
        ("p99", point => point.P99Seconds),
        ("unfinished", point => Math.Round(point.MaxRequestAge, 3)),
    ];

    private readonly IPoolerControl _control;
    private readonly TimeProvider _clock;
    private readonly Lock _lock = new();
    private readonly Queue<Point> _points = new(MaxPoints);
    private readonly ITimer _timer;
    private Totals _previousTotals;

    internal DashboardHistory(IPoolerControl control, TimeProvider clock)
    {
        _control = control;
        _clock = clock;
        _previousTotals = ReadTotals();
        _timer = clock.CreateTimer(_ => AddPoint(), null, Interval, Interval);
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>Adds a point for the time since the last one.</summary>
    internal void AddPoint()
    {
        lock (_lock)
        {
            var totals = ReadTotals();
            var seconds = Math.Max(1, (totals.At - _previousTotals.At).TotalSeconds);
            LatencyStats latencies = new();
            latencies.Add(
                [
                    .. totals.LatencyBucketCounts.Zip(_previousTotals.LatencyBucketCounts, (current, previous) =>
                        Math.Max(0, current - previous)
                    ),
                ],
                0
            );
            if (_points.Count == MaxPoints)
                _points.Dequeue();
            _points.Enqueue(
                new Point(
                    totals.At,
                    _control.Host.ClientCount,
                    _control.Host.Pools.All.Sum(pool => pool.Snapshot().WaitingCount),
                    Math.Max(0, totals.Transactions - _previousTotals.Transactions) / seconds,
                    Math.Max(0, totals.RejectedClients - _previousTotals.RejectedClients),
                    latencies.Quantile(0.5),
                    latencies.Quantile(0.99),
                    GetMaxRequestAge()
                )
            );
            _previousTotals = totals;
        }
    }

    /// <summary>Writes one JSON object: the names of the columns, and a row for each point.</summary>
    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        json.WriteStartArray("columns");
        foreach (var (name, _) in s_columns)
            json.WriteStringValue(name);
        json.WriteEndArray();
        json.WriteStartArray("points");
        lock (_lock)
        {
            foreach (var point in _points)
            {
                json.WriteStartArray();
                foreach (var (_, getValue) in s_columns)
                    json.WriteNumberValue(getValue(point));
                json.WriteEndArray();
            }
        }

        json.WriteEndArray();
    }

    private double GetMaxRequestAge() =>
        _control
            .Host.Pools.All.Select(PoolLoad.From)
            .Select(load => (double)Math.Max(load.MaxWait, load.MaxRequestAge))
            .DefaultIfEmpty()
            .Max() / _control.Host.Reactors[0].Clock.TimestampFrequency;

    private Totals ReadTotals()
    {
        long transactions = 0;
        LatencyStats latencies = new();
        foreach (var pool in _control.Host.Pools.All)
        {
            transactions += pool.CountersByReactor.Sum(counters => counters.Transactions);
            latencies.Add([.. pool.GetLatencies(LatencyKind.Total).BucketCounts], 0);
        }

        var rejected =
            _control
                .Host.Log.CloseCounts.All.Where(entry =>
                    entry.Side == CloseSide.Client && !s_normalCloseReasons.Contains(entry.Reason)
                )
                .Sum(entry => entry.Count)
            + _control
                .Frontends.All.Select(frontend => frontend.Snapshot())
                .Sum(snapshot => snapshot.FailedCount + snapshot.DeniedCount);
        return new Totals(_clock.GetUtcNow(), transactions, rejected, latencies.BucketCounts);
    }

    /// <summary>The values that only grow, at one moment.</summary>
    private readonly record struct Totals(
        DateTimeOffset At,
        long Transactions,
        long RejectedClients,
        IReadOnlyList<long> LatencyBucketCounts
    );

    /// <param name="RejectedClients">The clients since the previous point that were refused or disconnected.</param>
    /// <param name="MedianSeconds">The median duration of transactions as clients see them, in seconds.</param>
    /// <param name="P99Seconds">The duration that 99 % of the transactions did not exceed, in seconds.</param>
    /// <param name="MaxRequestAge">The age of the oldest request without a response, in seconds. During a stall no
    /// transaction ends, and this is the only latency there is.</param>
    private readonly record struct Point(
        DateTimeOffset At,
        int Clients,
        int WaitingClients,
        double TransactionRate,
        long RejectedClients,
        double MedianSeconds,
        double P99Seconds,
        double MaxRequestAge
    );
}
