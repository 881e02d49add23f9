using Dcp.Server.PoolSizing;

namespace Dcp.Tests.PoolSizing;

/// <summary>
/// A discrete-event simulation: clients that pause, take a server from a pool of limited size or wait for one, run a
/// transaction, and begin again. Everything random comes from one seed.
/// </summary>
internal sealed class ClosedLoop(DatabaseModel database, int seed)
{
    private const double SampleSeconds = 1.0 / 3;

    private const double NoiseStepSeconds = 0.25;

    private readonly Random _random = new(seed);
    private readonly Random _noiseRandom = new(seed + 1000);

    /// <summary>
    /// Ordered by the bits of the time, which compare faster than doubles and sort alike for times from 0 on.
    /// </summary>
    private readonly PriorityQueue<(EventKind EventKind, int Left, double Since), long> _events = new();

    private readonly Queue<int> _waitingClients = new();
    private DatabaseModel _database = database;
    private double _nowSeconds;
    private int _poolSize;
    private int _leasedServers;
    private int _runningStatements;
    private long _completedAtLastSample;
    private double _leaseSeconds;
    private double _noiseLevel;

    private enum EventKind
    {
        Request,
        StatementBegins,
        StatementEnds,
        Sample,
        SpeedChange,
    }

    /// <summary>Transactions that have ended.</summary>
    internal long CompletedTransactions { get; private set; }

    /// <summary>The pool size at each sample.</summary>
    internal List<int> Sizes { get; } = [];

    /// <summary>Runs for a time; another call continues from there.</summary>
    internal ClosedLoop Run(
        double seconds,
        SizeController? controller,
        int fixedSize = 0,
        Func<double>? pressure = null
    )
    {
        _poolSize = controller?.Size ?? fixedSize;
        if (_nowSeconds == 0)
        {
            for (var i = 0; i < _database.Clients; i++)
                Schedule(NextExponential(_database.PauseSeconds), EventKind.Request, 0);
            Schedule(SampleSeconds, EventKind.Sample, 0);
            Schedule(NoiseStepSeconds, EventKind.SpeedChange, 0);
        }

        AssignServers();
        var end = _nowSeconds + seconds;
        while (_events.TryPeek(out _, out var time) && BitConverter.Int64BitsToDouble(time) < end)
        {
            _nowSeconds = BitConverter.Int64BitsToDouble(time);
            HandleEvent(_events.Dequeue(), controller, pressure);
        }

        _nowSeconds = end;
        return this;
    }

    /// <summary>Replaces the database model, as when a node is lost or comes back.</summary>
    internal void SetDatabase(DatabaseModel database) => _database = database;

    private void HandleEvent(
        (EventKind EventKind, int Left, double Since) next,
        SizeController? controller,
        Func<double>? pressure
    )
    {
        switch (next.EventKind)
        {
            case EventKind.SpeedChange:
                var correlation = Math.Exp(-NoiseStepSeconds / _database.NoiseSeconds);
                _noiseLevel = (correlation * _noiseLevel) + (Math.Sqrt(1 - (correlation * correlation)) * NextNormal());
                Schedule(NoiseStepSeconds, EventKind.SpeedChange, 0);
                break;
            case EventKind.Request:
                _waitingClients.Enqueue(0);
                AssignServers();
                break;
            case EventKind.StatementBegins:
                BeginStatement(next.Left, next.Since);
                break;
            case EventKind.StatementEnds:
                _runningStatements--;
                if (next.Left > 0 && _database.ThinkSeconds == 0)
                {
                    BeginStatement(next.Left, next.Since);
                    break;
                }

                if (next.Left > 0)
                {
                    Schedule(NextExponential(_database.ThinkSeconds), EventKind.StatementBegins, next.Left, next.Since);
                    break;
                }

                _leasedServers--;
                CompletedTransactions++;
                _leaseSeconds += _nowSeconds - next.Since;
                Schedule(NextExponential(_database.PauseSeconds), EventKind.Request, 0);
                AssignServers();
                break;
            default:
                Sizes.Add(_poolSize);
                if (controller is not null)
                {
                    _poolSize = controller.AddSample(
                        new SizeSample(
                            SampleSeconds,
                            CompletedTransactions - _completedAtLastSample,
                            _leaseSeconds,
                            _waitingClients.Count > 0,
                            pressure?.Invoke() ?? 0
                        )
                    );
                    _completedAtLastSample = CompletedTransactions;
                    _leaseSeconds = 0;
                    AssignServers();
                }

                Schedule(SampleSeconds, EventKind.Sample, 0);
                break;
        }
    }

    private void AssignServers()
    {
        while (_leasedServers < _poolSize && _waitingClients.TryDequeue(out _))
        {
            _leasedServers++;
            BeginStatement(_database.Statements, _nowSeconds);
        }
    }

    private void BeginStatement(int statementsLeft, double leasedAt)
    {
        _runningStatements++;
        var seconds = NextGamma(_database.GetServiceSeconds(_runningStatements));
        if (_database.Noise > 0)
            seconds *= Math.Exp(-_database.Noise * _noiseLevel);
        Schedule(seconds, EventKind.StatementEnds, statementsLeft - 1, leasedAt);
    }

    private void Schedule(double delay, EventKind kind, int statementsLeft, double leasedAt = 0) =>
        _events.Enqueue((kind, statementsLeft, leasedAt), BitConverter.DoubleToInt64Bits(_nowSeconds + delay));

    private double NextNormal() =>
        Math.Sqrt(-2 * Math.Log(1 - _noiseRandom.NextDouble())) * Math.Cos(2 * Math.PI * _noiseRandom.NextDouble());

    private double NextExponential(double mean) => mean <= 0 ? 0 : -mean * Math.Log(1 - _random.NextDouble());

    /// <summary>Times that vary less than exponential ones (Erlang of 3).</summary>
    private double NextGamma(double mean) =>
        -mean / 3 * Math.Log((1 - _random.NextDouble()) * (1 - _random.NextDouble()) * (1 - _random.NextDouble()));
}
