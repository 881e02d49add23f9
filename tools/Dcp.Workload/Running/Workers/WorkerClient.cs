using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Statistics;
using Dcp.Workload.Timing;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running.Workers;

/// <summary>
/// One client of a run, which executes cycles on one connection at a time. Used by one task at a time.
/// </summary>
internal sealed class WorkerClient : IAsyncDisposable
{
    /// <summary>The delay before reconnecting, with 50% jitter.</summary>
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>A ramp may start a client just before the end, and a healthy login takes a moment too.</summary>
    private static readonly TimeSpan LoginAllowance = TimeSpan.FromSeconds(1);

    private readonly WorkerContext _context;
    private readonly Random _random;
    private readonly IWorkloadClient _workloadClient;
    private readonly TransactionRunner _transactionRunner;
    private readonly TimeSpan _rampDelay;
    private readonly int _clientNumber;
    private bool _hasEndedCycle;
    private bool _hasRecordedCycle;
    private bool _mustJoin = true;
    private bool _hasJoinedLate;
    private bool _hasReconnected;
    private long? _cyclesLeft;
    private WorkloadConnection? _connection;
    private long _connectionExpiresAt;

    /// <param name="clientNumber">The connection's zero-based number in the whole run.</param>
    public WorkerClient(WorkerContext context, int clientNumber)
    {
        _context = context;
        _clientNumber = clientNumber;

        // The workload gets its own random stream, so that retries and reconnects do not change its work.
        _random = new Random(context.GetSeed(clientNumber, 1));
        _workloadClient = context.Run.CreateClient(
            clientNumber,
            new Random(context.GetSeed(clientNumber, 0)),
            context.Time
        );
        _transactionRunner = new TransactionRunner(
            RetryPolicy.Default,
            context.Statistics,
            context.Settings.Autocommit,
            context.Settings.Workload,
            _random,
            context.Time
        );
        _rampDelay = context.GetRampDelay(clientNumber);
        _cyclesLeft = context.GetCycleQuota(clientNumber);
    }

    /// <summary>True from the loss or refusal of a connection until the client has a new one.</summary>
    public bool IsLost { get; private set; }

    /// <summary>True if the client was lost at any time after the warm-up.</summary>
    public bool WasLost => IsLost || _hasReconnected;

    /// <summary>True while a client that a ramp or a schedule has started waits for its connection.</summary>
    public bool IsJoining { get; private set; }

    /// <summary>True if the client still waited for its connection when the run or its scheduled time ended.</summary>
    public bool MissedItsTurn => _hasJoinedLate || IsJoining;

    /// <summary>The time since the client's last sleep ended, or zero during one; null if it never slept.</summary>
    public TimeSpan? TimeAwake =>
        _workloadClient is ISleepingClient { WakeTimestamp: not 0 } sleeper
            ? TimeSpan.FromTicks(Math.Max(_context.Time.GetElapsedTime(sleeper.WakeTimestamp).Ticks, 0))
            : null;

    private bool IsDone => _cyclesLeft == 0 || _context.IsOver;

    private bool HasConnectionExpired =>
        _context.Settings.ConnectionLifetime is not null && _context.Time.GetTimestamp() >= _connectionExpiresAt;

    /// <summary>Opens the first connection, retrying until it succeeds.</summary>
    /// <exception cref="OperationCanceledException">The run was stopped.</exception>
    public async Task OpenAsync(CancellationToken stop)
    {
        while (!await TryOpenAsync(stop))
            await DelayReconnectAsync(stop);
    }

    /// <summary>
    /// Runs until this client's cycles are done or <paramref name="stop"/> is canceled. A cycle in progress finishes
    /// first, including its retries, because dropping the slowest cycles would make the results look too good.
    /// </summary>
    /// <param name="abandonToken">Also interrupts retry delays and sleeps. Implies <paramref name="stop"/>.</param>
    public async Task RunAsync(CancellationToken stop, CancellationToken abandonToken)
    {
        (_workloadClient as ISleepingClient)?.CancelSleepsWith(abandonToken);
        try
        {
            if (_rampDelay > TimeSpan.Zero)
                await Task.Delay(_rampDelay, _context.Time, stop);
            while (
                !IsDone && !stop.IsCancellationRequested && _context.GetTimeUntilActive(_clientNumber) is TimeSpan wait
            )
            {
                if (wait > TimeSpan.Zero)
                {
                    _mustJoin = true;
                    await _context.Time.DelayAsync(wait, stop);
                    continue;
                }

                var isConnected =
                    _connection is not null || await (_mustJoin ? TryJoinAsync(stop) : TryOpenAsync(stop));
                _mustJoin = false;
                _hasReconnected |= IsLost && isConnected && _context.IsMeasuring;
                IsLost = !isConnected;
                if (isConnected)
                    IsLost = await RunCyclesAsync(_connection!, stop, abandonToken);
                if (IsLost && !IsDone)
                    await DelayReconnectAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The run ended while this client was waiting, so nothing is in progress.
        }
        catch (ExternalFailureException e)
        {
            _context.Fail(e.Message);
        }
    }

    /// <summary>Closes the connection, if there is one.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _connection, null) is not WorkloadConnection connection)
            return;
        _context.Statistics.OnConnectionClosed();
        await connection.DisposeAsync();
    }

    /// <summary>Opens the connection of a client that a ramp or a schedule has just started.</summary>
    private async Task<bool> TryJoinAsync(CancellationToken stop)
    {
        var startedAt = _context.Time.GetTimestamp();
        IsJoining = true;
        try
        {
            return await TryOpenAsync(stop);
        }
        finally
        {
            var isTooLate = stop.IsCancellationRequested || _context.GetTimeUntilActive(_clientNumber) != TimeSpan.Zero;
            _hasJoinedLate |= isTooLate && _context.Time.GetElapsedTime(startedAt) > LoginAllowance;
            IsJoining = false;
        }
    }

    private async Task<bool> TryOpenAsync(CancellationToken stop)
    {
        // Real clients do not wait for each other after an outage, and a queue here would count as part of it.
        _connection = await (IsLost ? _context.TryOpenAsync(stop) : _context.TryOpenInTurnAsync(stop));
        if (_context.Settings.ConnectionLifetime is TimeSpan lifetime)
        {
            var seconds = lifetime.TotalSeconds * (0.8 + (0.4 * _random.NextDouble()));
            _connectionExpiresAt = _context.Time.GetTimestamp() + (long)(seconds * _context.Time.TimestampFrequency);
        }

        return _connection is not null;
    }

    /// <summary>Cycles run here, because each further async method would add to every cycle's cost.</summary>
    /// <returns>True if the connection was lost; false if its lifetime expired or the client or run finished.</returns>
    private async Task<bool> RunCyclesAsync(
        WorkloadConnection connection,
        CancellationToken stop,
        CancellationToken abandonToken
    )
    {
        try
        {
            while (
                !IsDone && !stop.IsCancellationRequested && _context.GetTimeUntilActive(_clientNumber) == TimeSpan.Zero
            )
            {
                var start = _context.GetArrivals() is var (arrivals, rateEnd)
                    ? await WaitForArrivalAsync(arrivals, rateEnd, stop)
                    : new CycleStart(_context.Time.GetTimestamp(), _context.IsMeasuring, TimeSpan.Zero);
                if (start is not var (startedAt, isMeasured, lag))
                {
                    _context.RecordCycleEnd();
                    continue;
                }

                var steps = await _workloadClient.NextCycleAsync(stop);
                if (isMeasured)
                    _cyclesLeft--;
                var hasFailed = false;
                for (int i = 0, count = steps.Count; i < count; i++)
                {
                    var step = steps[i];
                    if (hasFailed && step.SkipsAfterFailure)
                        step = step with { RunAsync = null };
                    var outcome = await _transactionRunner.RunAsync(step, connection, isMeasured, lag, abandonToken);
                    if (outcome == TransactionOutcome.ConnectionLost)
                    {
                        RecordLostConnection();
                        return true;
                    }

                    hasFailed |= outcome == TransactionOutcome.Failed;
                }

                RecordEndedCycle(startedAt, isMeasured, hasFailed);
                if (HasConnectionExpired)
                    break;
            }

            return false;
        }
        finally
        {
            // At the run's end, the worker decides when to disconnect.
            if (!stop.IsCancellationRequested && !_context.IsOver)
                await DisposeAsync();
        }
    }

    private void RecordLostConnection()
    {
        _context.RecordCycleEnd();
        if (_context.IsMeasuring)
            _context.Statistics.RecordReconnect();
    }

    /// <summary>A cycle with a failed transaction is not timed, because its latency would be meaningless.</summary>
    private void RecordEndedCycle(long startedAt, bool isMeasured, bool hasFailed)
    {
        _context.Statistics.RecordEndedCycle(!hasFailed, isFirst: !_hasEndedCycle);
        _hasEndedCycle = true;
        if (!hasFailed)
            RecordLatency(_context.Time.GetElapsedTime(startedAt), isMeasured);
        _context.RecordSuccess();
        _context.RecordCycleEnd();
    }

    /// <summary>A client's first cycle is recorded separately, even during the warm-up.</summary>
    private void RecordLatency(TimeSpan latency, bool isMeasured)
    {
        if (isMeasured)
            _context.Statistics.Record(OperationNames.Cycle, latency);
        if (!_hasRecordedCycle && _context.Settings.StartsAtOnce)
            _context.Statistics.Record(OperationNames.FirstCycle, latency);
        _hasRecordedCycle = true;
    }

    /// <summary>Under a target rate, waits for the next cycle's scheduled start.</summary>
    /// <returns>Null if no cycle is scheduled before the rate changes.</returns>
    private async ValueTask<CycleStart?> WaitForArrivalAsync(
        ArrivalSchedule arrivals,
        DateTimeOffset rateEnd,
        CancellationToken stop
    )
    {
        var dueAt = arrivals.ClaimNext();
        if (dueAt >= rateEnd)
        {
            await _context.Time.DelayAsync(rateEnd - _context.Time.GetUtcNow(), stop);
            return null;
        }

        var isMeasured = _context.IsMeasured(dueAt);
        await _context.Time.DelayAsync(dueAt - _context.Time.GetUtcNow(), stop);
        var lag = _context.Time.GetUtcNow() - dueAt;
        if (lag < TimeSpan.Zero)
            lag = TimeSpan.Zero;
        if (isMeasured)
            _context.Statistics.Record(OperationNames.ScheduleLag, lag);
        var startedAt = _context.Time.GetTimestamp() - (long)(lag.TotalSeconds * _context.Time.TimestampFrequency);
        return new CycleStart(startedAt, isMeasured, lag);
    }

    private Task DelayReconnectAsync(CancellationToken stop) =>
        Task.Delay(ReconnectDelay * (0.5 + _random.NextDouble()), _context.Time, stop);

    /// <param name="StartedAt">The timestamp that latency is measured from.</param>
    /// <param name="Lag">The delay after the scheduled start.</param>
    private readonly record struct CycleStart(long StartedAt, bool IsMeasured, TimeSpan Lag);
}
