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
    private readonly Random _noise = new(seed + 1000);

    /// <summary>
    /// Ordered by the bits of the time, which compare faster than doubles and sort alike for times from 0 on.
    /// </summary>
    private readonly PriorityQueue<(EventKind EventKind, int Left, double Since), long> _events = new();

    private readonly Queue<int> _waiting = new();
    private DatabaseModel _database = database;
    private double _now;
    private int _size;
    private int _leased;
    private int _running;
    private long _completedAtLastSample;
    private double _leaseSeconds;
    private double _noiseLevel;

    private enum EventKind
    {
        Request,
        StatementBegins,
        StatementEnds,
        Poll,
        SpeedChange,
    }

    /// <summary>Transactions that have ended.</summary>
    internal long Completed { get; private set; }

    /// <summary>The pool size at each sample.</summary>
    internal List<int> Sizes { get; } = [];

    /// <summary>Runs for a time; another call continues from there.</summary>
    internal ClosedLoop Run(double seconds, SizeController? controller, int size = 0, Func<double>? pressure = null)
    {
        _size = controller?.Size ?? size;
        if (_now == 0)
        {
            for (var i = 0; i < _database.Clients; i++)
                Schedule(Exponential(_database.PauseSeconds), EventKind.Request, 0);
            Schedule(SampleSeconds, EventKind.Poll, 0);
            Schedule(NoiseStepSeconds, EventKind.SpeedChange, 0);
        }

        Grant();
        var end = _now + seconds;
        while (_events.TryPeek(out _, out var time) && BitConverter.Int64BitsToDouble(time) < end)
        {
            _now = BitConverter.Int64BitsToDouble(time);
            HandleEvent(_events.Dequeue(), controller, pressure);
        }

        _now = end;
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
                _noiseLevel = (correlation * _noiseLevel) + (Math.Sqrt(1 - (correlation * correlation)) * Normal());
                Schedule(NoiseStepSeconds, EventKind.SpeedChange, 0);
                break;
            case EventKind.Request:
                _waiting.Enqueue(0);
                Grant();
                break;
            case EventKind.StatementBegins:
                BeginStatement(next.Left, next.Since);
                break;
            case EventKind.StatementEnds:
                _running--;
                if (next.Left > 0 && _database.ThinkSeconds == 0)
                {
                    BeginStatement(next.Left, next.Since);
                    break;
                }

                if (next.Left > 0)
                {
                    Schedule(Exponential(_database.ThinkSeconds), EventKind.StatementBegins, next.Left, next.Since);
                    break;
                }

                _leased--;
                Completed++;
                _leaseSeconds += _now - next.Since;
                Schedule(Exponential(_database.PauseSeconds), EventKind.Request, 0);
                Grant();
                break;
            default:
                Sizes.Add(_size);
                if (controller is not null)
                {
                    _size = controller.AddSample(
                        new SizeSample(
                            SampleSeconds,
                            Completed - _completedAtLastSample,
                            _leaseSeconds,
                            _waiting.Count > 0,
                            pressure?.Invoke() ?? 0
                        )
                    );
                    _completedAtLastSample = Completed;
                    _leaseSeconds = 0;
                    Grant();
                }

                Schedule(SampleSeconds, EventKind.Poll, 0);
                break;
        }
    }

    private void Grant()
    {
        while (_leased < _size && _waiting.TryDequeue(out _))
        {
            _leased++;
            BeginStatement(_database.Statements, _now);
        }
    }

    private void BeginStatement(int left, double since)
    {
        _running++;
        var seconds = Gamma(_database.ServiceSeconds(_running));
        if (_database.Noise > 0)
            seconds *= Math.Exp(-_database.Noise * _noiseLevel);
        Schedule(seconds, EventKind.StatementEnds, left - 1, since);
    }

    private void Schedule(double delay, EventKind kind, int left, double since = 0) =>
        _events.Enqueue((kind, left, since), BitConverter.DoubleToInt64Bits(_now + delay));

    private double Normal() =>
        Math.Sqrt(-2 * Math.Log(1 - _noise.NextDouble())) * Math.Cos(2 * Math.PI * _noise.NextDouble());

    private double Exponential(double mean) => mean <= 0 ? 0 : -mean * Math.Log(1 - _random.NextDouble());

    /// <summary>Times that vary less than exponential ones (Erlang of 3).</summary>
    private double Gamma(double mean) =>
        -mean / 3 * Math.Log((1 - _random.NextDouble()) * (1 - _random.NextDouble()) * (1 - _random.NextDouble()));
}
