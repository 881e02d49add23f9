using Dcp.Workload.Connections;
using Dcp.Workload.Statistics;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running.Workers;

/// <summary>State shared by a worker's clients. Thread-safe.</summary>
internal sealed class WorkerContext(
    WorkerSettings settings,
    ConnectionFactory connectionFactory,
    IWorkloadRun run,
    WorkerStatistics statistics,
    TimeProvider time
) : IDisposable
{
    /// <summary>The run fails if no connection can be opened and no cycle completes for this long.</summary>
    private static readonly TimeSpan UnreachableTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The timeout before the run starts. It is shorter because failures at that point, such as a connection limit, are
    /// usually permanent.
    /// </summary>
    private static readonly TimeSpan InitialConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _failureSource = new();
    private readonly SemaphoreSlim _connectSlots = new(Math.Max(1, settings.OpeningAtOnce / settings.Workers));
    private long _lastSuccessAt = time.GetTimestamp();
    private long _lastCycleEndTicks;
    private bool _hasStarted;
    private string? _failure;

    public WorkerSettings Settings => settings;

    /// <summary>The start of measurement, which is the end of the warm-up.</summary>
    public DateTimeOffset MeasuredFrom { get; private set; } = DateTimeOffset.MaxValue;

    /// <summary>No cycle starts after this time.</summary>
    public DateTimeOffset MeasuredUntil { get; private set; } = DateTimeOffset.MaxValue;

    /// <summary>
    /// The timer that stops the run is late on a saturated machine, and each further cycle would count as throughput.
    /// With a rate or a schedule, the clients wait for their own times.
    /// </summary>
    public bool IsOver => settings is { OpensFirst: true, Rate: null } && time.GetUtcNow() >= MeasuredUntil;

    /// <summary>The arrival schedule for each period with a target rate; empty if there is no rate.</summary>
    private (DateTimeOffset From, DateTimeOffset To, ArrivalSchedule Arrivals)[] RatePeriods { get; set; } = [];

    /// <summary>The time when new cycles were stopped; null while running, or if all cycles completed.</summary>
    public DateTimeOffset? EndedAt { get; private set; }

    /// <summary>The end of the latest cycle, whatever its outcome; null before the first.</summary>
    public DateTimeOffset? LastCycleEnd =>
        Volatile.Read(ref _lastCycleEndTicks) is > 0 and var ticks ? new(ticks, TimeSpan.Zero) : null;

    public IWorkloadRun Run => run;

    public WorkerStatistics Statistics => statistics;

    public TimeProvider Time => time;

    public CancellationToken FailureToken => _failureSource.Token;

    /// <summary>The reason why the run failed; null if it has not.</summary>
    public string? Failure => Volatile.Read(ref _failure);

    /// <summary>True if a cycle that starts now is counted.</summary>
    public bool IsMeasuring => settings.WarmUp == TimeSpan.Zero || IsMeasured(time.GetUtcNow());

    /// <summary>True if a cycle that started or was scheduled at this time is counted.</summary>
    public bool IsMeasured(DateTimeOffset startedAt) => settings.WarmUp == TimeSpan.Zero || startedAt >= MeasuredFrom;

    /// <summary>Number of cycles for the given client; null for no limit.</summary>
    public long? GetCycleQuota(int clientNumber) =>
        settings.Iterations is long totalCycles
            ? (totalCycles / settings.Connections) + (clientNumber < totalCycles % settings.Connections ? 1 : 0)
            : null;

    /// <summary>A client's random seed. It depends on the run's seed, but not on the number of workers.</summary>
    /// <param name="streamIndex">Distinguishes the random streams of one client.</param>
    public int GetSeed(int clientNumber, int streamIndex) =>
        unchecked((((settings.Seed * 397) ^ (clientNumber * 7919)) * 31) + streamIndex);

    /// <summary>The client's start time relative to the start of the run.</summary>
    public TimeSpan GetRampDelay(int clientNumber) => settings.Ramp * ((double)clientNumber / settings.Connections);

    /// <summary>Marks the start of the cycles. Called before any client runs.</summary>
    public void Begin(DateTimeOffset start)
    {
        if (!settings.AwaitsMeasureCommand)
            Measure(new(start + settings.WarmUp, settings.Duration));
        RatePeriods = [.. CreateRatePeriods(start)];
        _hasStarted = true;
        RecordSuccess();
    }

    public void Measure(MeasuredPeriod period)
    {
        (MeasuredFrom, MeasuredUntil) = (period.From, (period.From + period.Duration) ?? DateTimeOffset.MaxValue);
        statistics.Begin(period.From);
    }

    /// <summary>The current arrival schedule and its end; null if the rate is unlimited.</summary>
    public (ArrivalSchedule Arrivals, DateTimeOffset To)? GetArrivals()
    {
        if (RatePeriods is [])
            return null;
        var now = time.GetUtcNow();
        foreach (var (from, to, arrivals) in RatePeriods)
        {
            if (now >= from && now < to)
                return (arrivals, to);
        }

        return null;
    }

    /// <summary>Number of cycles that were scheduled before the end but never found a free client.</summary>
    public long CountUnstartedCycles(DateTimeOffset end) =>
        RatePeriods.Sum(period => period.Arrivals.CountUnclaimed(period.To < end ? period.To : end));

    /// <summary>Time until the schedule activates a client: zero while it is active, and null if it is done.</summary>
    public TimeSpan? GetTimeUntilActive(int clientNumber)
    {
        if (settings.Schedule.Count == 0)
            return TimeSpan.Zero;
        var elapsed = time.GetUtcNow() - MeasuredFrom;
        foreach (var (from, to) in LoadSchedule.GetActiveIntervals(settings.Schedule, clientNumber))
        {
            if (elapsed < to)
                return elapsed < from ? from - elapsed : TimeSpan.Zero;
        }

        return null;
    }

    /// <summary>Records the time after which no cycle starts.</summary>
    public void RecordEnd(DateTimeOffset now) => EndedAt = now;

    public void RecordCycleEnd() => Volatile.Write(ref _lastCycleEndTicks, time.GetUtcNow().UtcTicks);

    /// <summary>Records a success, which shows that the database is reachable.</summary>
    public void RecordSuccess() => Volatile.Write(ref _lastSuccessAt, time.GetTimestamp());

    /// <summary>Fails this worker and with it the whole run. The first reason wins.</summary>
    public void Fail(string reason)
    {
        if (Interlocked.CompareExchange(ref _failure, reason, null) is null)
            _failureSource.Cancel();
    }

    /// <summary>As <see cref="TryOpenAsync"/>, but only a few clients connect at a time.</summary>
    public async Task<WorkloadConnection?> TryOpenInTurnAsync(CancellationToken stop)
    {
        await _connectSlots.WaitAsync(stop);
        try
        {
            return await TryOpenAsync(stop);
        }
        finally
        {
            _connectSlots.Release();
        }
    }

    /// <summary>Opens a connection and times it.</summary>
    /// <returns>Null if the attempt failed, which is counted as an error.</returns>
    public async Task<WorkloadConnection?> TryOpenAsync(CancellationToken stop)
    {
        try
        {
            var startedAt = time.GetTimestamp();
            var connection = await connectionFactory.OpenAsync(stop);
            statistics.Record(OperationNames.Connect, time.GetElapsedTime(startedAt));
            statistics.OnConnectionOpened();
            RecordSuccess();
            return connection;
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            RecordConnectError(DatabaseError.From(e));
            return null;
        }
    }

    public void Dispose()
    {
        _failureSource.Dispose();
        _connectSlots.Dispose();
    }

    private void RecordConnectError(DatabaseError error)
    {
        statistics.RecordError(OperationNames.Connect, error);
        var timeout = _hasStarted ? UnreachableTimeout : InitialConnectTimeout;
        if (time.GetElapsedTime(Volatile.Read(ref _lastSuccessAt)) <= timeout)
            return;
        Fail(
            _hasStarted
                ? $"the database has been unreachable for {timeout.TotalSeconds:0} s: {error.Describe()}"
                : $"could not open a connection for {timeout.TotalSeconds:0} s: {error.Describe()}"
        );
    }

    private IEnumerable<(DateTimeOffset From, DateTimeOffset To, ArrivalSchedule Arrivals)> CreateRatePeriods(
        DateTimeOffset start
    )
    {
        // A worker's share of the rate matches its share of the connections.
        var share = (double)settings.OwnConnections / settings.Connections;
        if (settings.Rate is double rate)
            yield return (start, DateTimeOffset.MaxValue, CreateArrivals(rate, start, 2));
        foreach (var (index, phase) in settings.Schedule.Index())
        {
            var end = start + phase.Duration;
            if (phase is { Rate: double phaseRate, Connections: > 0 })
                yield return (start, end, CreateArrivals(phaseRate, start, 3 + index));
            start = end;
        }

        ArrivalSchedule CreateArrivals(double cyclesPerSecond, DateTimeOffset from, int streamIndex) =>
            new(cyclesPerSecond * share, from, new Random(GetSeed(settings.Index, streamIndex)));
    }
}
