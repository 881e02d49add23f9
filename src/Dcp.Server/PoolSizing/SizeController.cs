using Dcp.Server.Config;

namespace Dcp.Server.PoolSizing;

/// <summary>
/// Finds the pool size that gives the database its highest throughput, and tracks it. It only receives numbers and
/// returns a size: it has no clock and reads nothing itself. It climbs the gradient of throughput over size by
/// comparing a size above the current one with one below (Kiefer and Wolfowitz). Throughput and size are taken as
/// logarithms, so the gradient is an elasticity: 1 if each additional server does as much work as the others, 0 at the
/// peak, and below 0 if more servers do less work. Servers have a cost, so the search stops a little before the peak,
/// where the elasticity falls below <see cref="MinElasticity"/>. When the database reports an overload, the size falls
/// at once by a fixed fraction, as in TCP.
/// </summary>
/// <remarks>
/// J. Kiefer, J. Wolfowitz, "Stochastic estimation of the maximum of a regression function" (1952); for the number of
/// transactions in a database: H.-U. Heiss, R. Wagner, "Adaptive load control in transaction processing systems" (VLDB
/// 1991); growing: V. Jacobson, "Congestion avoidance and control" (1988), A. Wald, "Sequential tests of statistical
/// hypotheses" (1945); the decrease: D.-M. Chiu, R. Jain (1989). See docs/capacity.md#pool-sizing.
/// </remarks>
internal sealed class SizeController
{
    /// <summary>The smallest elasticity for which another server is worth its cost.</summary>
    private const double MinElasticity = 0.1;

    /// <summary>The distance of the probed sizes from the center, as a fraction of the center.</summary>
    private const double ProbeDistance = 0.15;

    /// <summary>The smallest elasticity with which the size continues to grow.</summary>
    private const double MinGrowthElasticity = 0.3;

    private const double GrowthFactor = 2;
    private const double BackOffFactor = 0.8;
    private const double OverloadPressure = 1;
    private const double NearOverloadPressure = 0.7;

    /// <summary>A change of throughput, as a logarithm, after which earlier results are worth little.</summary>
    private const double JumpThreshold = 0.25;

    /// <summary>A change of throughput counts as such a jump if it is this many times the usual one.</summary>
    private const double JumpNoiseFactor = 3;

    private const int MaxRestWindows = 8;

    private readonly ThroughputWindow _window = new();
    private readonly SizeGain _gain = new();
    private readonly SizeNoise _noise = new();
    private double _centerSize;
    private double _previousThroughput;
    private int _previousSize;
    private long _previousTransactionCount;
    private double _firstProbeThroughput;
    private int _firstProbeSize;
    private bool _probesHighFirst = true;
    private bool _isSecondProbe;
    private double _lastLogThroughput;
    private int _restWindowsLeft;
    private int _nextRestWindows = 1;

    internal SizeController(SizeBounds bounds)
    {
        Bounds = bounds;
        _centerSize = bounds.InitialSize;
        Phase = SizePhase.Growing;
        Size = CenterSize;
        _window.Begin(hasSizeChanged: true, ThroughputWindow.ShortWindowFraction);
    }

    internal SizeBounds Bounds { get; private set; }

    internal SizePhase Phase { get; private set; }

    /// <summary>The size to apply now: the center, or a tried size near it.</summary>
    internal int Size { get; private set; }

    /// <summary>The largest size that the current search tries.</summary>
    internal int MaxProbedSize => Math.Max(Size, HighProbeSize);

    /// <summary>The best size found so far.</summary>
    internal int CenterSize => (int)Math.Round(_centerSize);

    /// <summary>The last gradient of throughput over size, as an elasticity.</summary>
    internal double Elasticity { get; private set; }

    /// <summary>Transactions per second in the last complete window.</summary>
    internal double Throughput { get; private set; }

    /// <summary>Applies new bounds, and keeps the size if they allow it.</summary>
    internal void SetBounds(SizeBounds bounds)
    {
        if (bounds == Bounds)
            return;
        Bounds = bounds;
        SetCenter(_centerSize);
        BeginProbe();
    }

    /// <summary>Adds a sample, and returns the size to apply from now on.</summary>
    internal int AddSample(in SizeSample sample)
    {
        _window.Add(sample);
        if (sample.Pressure >= OverloadPressure)
        {
            BackOff();
            return Size;
        }

        if (!_window.IsComplete && !(Phase == SizePhase.Growing && IsClearlyScaling()))
            return Size;
        Throughput = _window.Throughput;
        switch (Phase)
        {
            case SizePhase.Growing:
                Grow(sample.Pressure);
                break;
            case SizePhase.Probing:
                CompareProbes(sample.Pressure);
                break;
            case SizePhase.Resting:
                ContinueResting();
                break;
            default:
                if (_window.IsSaturated)
                    BeginProbe();
                else
                    HoldSize(Phase);
                break;
        }

        return Size;
    }

    /// <summary>
    /// Reduces the size, at most once in a window, so that the effect of the last reduction can be measured first.
    /// </summary>
    private void BackOff()
    {
        if (Phase == SizePhase.BackingOff && !_window.IsComplete)
            return;
        SetCenter(Math.Min(_centerSize, Size) * BackOffFactor);
        _gain.Reset();
        EnterPhase(SizePhase.BackingOff, CenterSize);
    }

    private void Grow(double pressure)
    {
        if (!_window.IsSaturated)
        {
            HoldSize(SizePhase.Growing);
            return;
        }

        if (!IsFirstSize)
            Elasticity = Math.Clamp(GetElasticity(_previousSize, _previousThroughput, Size, Throughput), -1, 1);
        var keepsScaling = IsFirstSize || Elasticity >= MinGrowthElasticity;
        if (!keepsScaling)
            SetCenter(Math.Sqrt((double)_previousSize * Size));
        if (!keepsScaling || pressure >= NearOverloadPressure || Size == Bounds.Max)
        {
            BeginProbe();
            return;
        }

        _previousThroughput = Throughput;
        _previousSize = Size;
        _previousTransactionCount = _window.TransactionCount;
        SetCenter(Math.Max(Size + 1, Size * GrowthFactor));
        EnterPhase(SizePhase.Growing, CenterSize);
    }

    /// <summary>No other size was measured yet that could be compared with this one.</summary>
    private bool IsFirstSize => _previousSize == 0 || _previousSize == Size;

    /// <summary>
    /// The throughput has increased so clearly that the rest of the window is not needed, as in a sequential test: the
    /// result would be the same if both counts were wrong by their standard deviation. At the first size there is
    /// nothing to compare.
    /// </summary>
    private bool IsClearlyScaling()
    {
        if (!_window.CanDecideEarly || !_window.IsSaturated)
            return false;
        if (IsFirstSize)
            return true;
        var standardError =
            Math.Sqrt((1.0 / _window.TransactionCount) + (1.0 / _previousTransactionCount))
            / Math.Log((double)Size / _previousSize);
        return GetElasticity(_previousSize, _previousThroughput, Size, _window.Throughput) - standardError
            >= MinGrowthElasticity;
    }

    private void CompareProbes(double pressure)
    {
        if (!_isSecondProbe)
        {
            // The smaller size must have been a limit. Otherwise there is nothing to compare.
            if (!_window.IsSaturated && !_probesHighFirst)
            {
                HoldSize(SizePhase.Unused);
                return;
            }

            _firstProbeThroughput = Throughput;
            _firstProbeSize = Size;
            _isSecondProbe = true;
            EnterPhase(SizePhase.Probing, _probesHighFirst ? LowProbeSize : HighProbeSize);
            return;
        }

        if (!_window.IsSaturated && _probesHighFirst)
        {
            HoldSize(SizePhase.Unused);
            return;
        }

        var logThroughput = (Math.Log(_firstProbeThroughput) + Math.Log(Throughput)) / 2;
        if (_firstProbeThroughput > 0 && Throughput > 0)
            StepCenter(
                GetElasticity(_firstProbeSize, _firstProbeThroughput, Size, Throughput),
                logThroughput,
                pressure
            );
        _probesHighFirst = !_probesHighFirst;
        if (!_gain.IsSettled)
        {
            BeginProbe();
            return;
        }

        _restWindowsLeft = _nextRestWindows;
        _nextRestWindows = Math.Min(2 * _nextRestWindows, MaxRestWindows);
        EnterPhase(SizePhase.Resting, CenterSize);
    }

    private void StepCenter(double elasticity, double logThroughput, double pressure)
    {
        // Real gradients lie between -1 and 1. Larger values mean that the database changed between the windows.
        Elasticity = Math.Clamp(elasticity, -1, 1);
        if (HasThroughputJumped(logThroughput))
        {
            _gain.Reset();
            _nextRestWindows = 1;
        }

        if (_lastLogThroughput != 0)
            _noise.RecordChange(logThroughput - _lastLogThroughput);
        _noise.RecordGradient(Elasticity);
        _lastLogThroughput = logThroughput;
        var gradient = Elasticity - MinElasticity;
        if (gradient > 0 && pressure >= NearOverloadPressure)
            gradient = 0;
        _gain.Adapt(gradient);
        SetCenter(_centerSize * Math.Exp(_gain.Value * _noise.StepScale * gradient));
    }

    private void ContinueResting()
    {
        if (Throughput > 0 && HasThroughputJumped(Math.Log(Throughput)) && _window.IsSaturated)
        {
            _gain.Reset();
            _nextRestWindows = 1;
            _restWindowsLeft = 0;
        }

        if (--_restWindowsLeft <= 0)
            BeginProbe();
        else
            _window.Begin(hasSizeChanged: false, 1);
    }

    private bool HasThroughputJumped(double logThroughput) =>
        _lastLogThroughput != 0
        && Math.Abs(logThroughput - _lastLogThroughput)
            > Math.Max(JumpThreshold, JumpNoiseFactor * _noise.TypicalChange);

    private void BeginProbe()
    {
        _isSecondProbe = false;
        EnterPhase(SizePhase.Probing, _probesHighFirst ? HighProbeSize : LowProbeSize);
    }

    /// <summary>Keeps the size for later, because no client waits and the size does not matter.</summary>
    private void HoldSize(SizePhase phase)
    {
        _isSecondProbe = false;
        EnterPhase(phase, CenterSize);
    }

    private void EnterPhase(SizePhase phase, int size)
    {
        Phase = phase;
        _window.Begin(
            hasSizeChanged: size != Size,
            phase == SizePhase.Growing ? ThroughputWindow.ShortWindowFraction : _noise.WindowScale
        );
        Size = size;
    }

    private void SetCenter(double center) => _centerSize = Math.Clamp(center, Bounds.Min, Bounds.Max);

    /// <summary>
    /// The larger probed size: at least one above the center, unless that exceeds the maximum.
    /// </summary>
    private int HighProbeSize =>
        Math.Min(Bounds.Max, Math.Max(CenterSize + 1, (int)Math.Round(_centerSize * (1 + ProbeDistance))));

    private int LowProbeSize
    {
        get
        {
            var low = Math.Max(
                Bounds.Min,
                Math.Min(CenterSize - 1, (int)Math.Round(_centerSize / (1 + ProbeDistance)))
            );
            return low < HighProbeSize ? low : Math.Max(Bounds.Min, HighProbeSize - 1);
        }
    }

    private static double GetElasticity(int size, double throughput, int otherSize, double otherThroughput) =>
        size == otherSize || throughput <= 0 || otherThroughput <= 0
            ? 0
            : Math.Log(otherThroughput / throughput) / Math.Log((double)otherSize / size);
}

/// <summary>The phases of a controller.</summary>
internal enum SizePhase
{
    /// <summary>No client waits, so the size is not a limit, and nothing can be learned about it.</summary>
    Unused,

    /// <summary>The size doubles as long as the throughput increases.</summary>
    Growing,

    /// <summary>The controller compares a larger size with a smaller one.</summary>
    Probing,

    /// <summary>The size stays for a while, because the last comparisons have hardly changed it.</summary>
    Resting,

    /// <summary>The database was overloaded, so the size was just reduced.</summary>
    BackingOff,
}

internal static class SizePhaseLabels
{
    internal static string ToLabel(this SizePhase phase) =>
        phase switch
        {
            SizePhase.Unused => "unused",
            SizePhase.Growing => "growing",
            SizePhase.Probing => "probing",
            SizePhase.Resting => "resting",
            SizePhase.BackingOff => "backingoff",
            _ => throw new ArgumentOutOfRangeException(nameof(phase)),
        };
}
