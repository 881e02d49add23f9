using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Running.Metrics;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running;

/// <summary>Aggregates the workers' reports. Thread-safe.</summary>
internal sealed class RunAggregate
{
    /// <summary>Interval between the periodic tables.</summary>
    public const int PeriodSeconds = 10;

    private readonly Lock _gate = new();
    private readonly RunPlan _plan;
    private readonly IReadOnlyList<string> _operations;
    private readonly HistogramSet _totalLatencies = new();
    private readonly HistogramSet _periodLatencies = new();
    private readonly Dictionary<string, long> _skipped = [];
    private readonly TimelineBuilder _timeline;
    private readonly ErrorTally _errors = new();
    private readonly int[] _openConnections;
    private readonly List<PhaseTotals> _phases = [];
    private long _retries;
    private long _reconnects;
    private RunPhase _phase = RunPhase.Opening;
    private IReadOnlyList<PeriodRow> _lastPeriod = [];
    private DateTimeOffset _start;
    private DateTimeOffset _periodStart;

    /// <param name="now">Used as the start time until the run begins.</param>
    public RunAggregate(RunPlan plan, DateTimeOffset now)
    {
        _plan = plan;
        _start = now;
        _operations = [OperationNames.Cycle, .. plan.Workload.GetEnabledOperations(plan.Arguments)];
        _timeline = new TimelineBuilder(_operations, plan.Workers);
        _openConnections = new int[plan.Workers];
        var start = TimeSpan.Zero;
        foreach (var phase in plan.Options.Schedule)
        {
            _phases.Add(new PhaseTotals(phase, start));
            start += phase.Duration;
        }
    }

    /// <summary>The target number of connections.</summary>
    public int Connections => _plan.Connections;

    public int OpenConnections
    {
        get
        {
            lock (_gate)
                return _openConnections.Sum();
        }
    }

    /// <summary>Describes the last kind of connection error seen; null if there was none.</summary>
    public string? ConnectError
    {
        get
        {
            lock (_gate)
            {
                var last = _errors.ToList().LastOrDefault(e => e.Operation == OperationNames.Connect);
                return last is null ? null : new DatabaseError(last.SqlState, last.Example).Describe();
            }
        }
    }

    /// <summary>True if no operation has been recorded yet.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _operations.All(o => _totalLatencies.Count(o) == 0);
        }
    }

    /// <summary>Marks the start of the cycles.</summary>
    /// <param name="measuredFrom">The start of measurement, which the result reports as its start time.</param>
    public void Begin(DateTimeOffset measuredFrom)
    {
        lock (_gate)
        {
            _start = measuredFrom;
            _periodStart = measuredFrom;
            _phase = RunPhase.WarmingUp;
        }
    }

    /// <exception cref="ExternalFailureException">The report contains an invalid histogram.</exception>
    public void Add(int worker, WorkerReport report)
    {
        lock (_gate)
        {
            foreach (var (operation, encoded) in report.Latencies)
            {
                var latencies = Decode(encoded);
                _totalLatencies.Add(operation, latencies);
                _periodLatencies.Add(operation, latencies);
                if (report.Second > WorkerReport.BeforeStart)
                    _timeline.Add(report.Second, operation, latencies);
            }

            if (_phases.Count > 0 && report.Second > WorkerReport.BeforeStart)
                FindPhase(report.Second).Add(report);
            foreach (var (operation, count) in report.Skipped)
                _skipped[operation] = _skipped.GetValueOrDefault(operation) + count;
            foreach (var error in report.Errors)
                _errors.Add(error);
            _retries += report.Retries;
            _reconnects += report.Reconnects;

            // A worker that could not open all of its connections has already closed them, but the user needs to see
            // how many it reached.
            _openConnections[worker] = report.Final && _phase != RunPhase.Opening ? 0 : report.OpenConnections;
            _timeline.Complete(worker, report.Final ? int.MaxValue : report.Second);
        }
    }

    /// <summary>Records that a worker exited without a final report.</summary>
    public void OnWorkerLost(int worker)
    {
        lock (_gate)
        {
            _openConnections[worker] = 0;
            _timeline.Complete(worker, int.MaxValue);
        }
    }

    public RunProgress GetProgress(DateTimeOffset now)
    {
        lock (_gate)
        {
            if (_phase == RunPhase.WarmingUp && now >= _start)
                _phase = RunPhase.Running;
            var elapsed = _phase == RunPhase.Running ? now - _start : TimeSpan.Zero;
            var cycles = _totalLatencies.Count(OperationNames.Cycle);
            var hasPeriodEnded = _phase == RunPhase.Running && (now - _periodStart).TotalSeconds >= PeriodSeconds - 0.5;
            IReadOnlyList<PeriodRow>? period = hasPeriodEnded ? EndPeriod(now) : null;
            return new RunProgress(
                _phase,
                _plan.GetRunName(_start),
                _start,
                elapsed,
                _openConnections.Sum(),
                _plan.Connections,
                cycles,
                _plan.Options.Iterations,
                _plan.Options.Duration,
                cycles / Math.Max(elapsed.TotalSeconds, 0.001),
                _errors.Total,
                period
            );
        }
    }

    public RunSnapshot Snapshot()
    {
        lock (_gate)
        {
            return new RunSnapshot(
                _plan.Workload.Name,
                _plan.Options.Target,
                _plan.Connections,
                _openConnections.Sum(),
                [.. _operations.Select(o => (o, _totalLatencies.Copy(o)))],
                _totalLatencies.Copy(OperationNames.Connect),
                _lastPeriod,
                _errors.ToList(),
                _retries,
                _reconnects
            );
        }
    }

    public RunResult ToResult(DateTimeOffset end, string serverVersion, string? partialReason)
    {
        lock (_gate)
        {
            return new RunResult
            {
                RunName = _plan.GetRunName(_start),
                Round = _plan.Options.Round,
                Target = _plan.Options.Target,
                Title = _plan.Options.Title,
                Workload = _plan.Workload.Name,
                Uri = _plan.Uri.WithoutPassword,
                ServerVersion = serverVersion,
                Arguments = _plan.Arguments.ToDictionary(),
                Options = _plan.DescribeOptions(),
                Workers = _plan.Workers,
                Connections = _plan.Connections,
                StartTime = _start,
                EndTime = end,
                Partial = partialReason,
                Operations =
                [
                    .. _operations.Select(o =>
                        _totalLatencies.ToResult(o, _plan.Connections) with
                        {
                            Skipped = _skipped.GetValueOrDefault(o),
                        }
                    ),
                ],
                Connect = _totalLatencies.ToResult(OperationNames.Connect, _plan.Connections),
                Lag = _plan.Options.Rate is null
                    ? null
                    : _totalLatencies.ToResult(OperationNames.Lag, _plan.Connections),
                First = FindResult(OperationNames.FirstCycle),
                Late = FindResult(OperationNames.TimerDelay),
                IsControl = _plan.Options.IsControl,
                Levels = [.. _phases.Select(phase => phase.ToResult(_operations, _start, end))],
                Errors = _errors.ToList(),
                Retries = _retries,
                Reconnects = _reconnects,
                Timeline = _timeline.Points,
            };
        }
    }

    private PhaseTotals FindPhase(int second) =>
        _phases.Find(phase => TimeSpan.FromSeconds(second) < phase.End) ?? _phases[^1];

    private OperationResult? FindResult(string operation) =>
        _totalLatencies.Count(operation) > 0 ? _totalLatencies.ToResult(operation, _plan.Connections) : null;

    private PeriodRow[] EndPeriod(DateTimeOffset now)
    {
        var threads = _openConnections.Sum();
        PeriodRow[] rows =
        [
            .. from operation in _operations.Order(StringComparer.Ordinal)
            let period = _periodLatencies.ToResult(operation, threads)
            select PeriodRow.FromPeriod(
                period,
                _totalLatencies.Count(operation),
                threads,
                now,
                now - _start,
                now - _periodStart
            ),
        ];
        _periodLatencies.Reset();
        _periodStart = now;
        _lastPeriod = rows;
        return rows;
    }

    private static LatencyHistogram Decode(string encoded)
    {
        try
        {
            return LatencyHistogram.FromBase64(encoded);
        }
        catch (InvalidDataException e)
        {
            throw new ExternalFailureException($"a worker reported {e.Message}", e);
        }
    }
}
