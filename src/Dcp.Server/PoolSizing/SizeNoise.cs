namespace Dcp.Server.PoolSizing;

/// <summary>
/// Estimates the random part of the measurements. A database's throughput varies by itself, especially on a shared
/// host. If gradients contradict each other from one comparison to the next, steps become smaller and windows longer. A
/// change of throughput that is usual for the database does not count as new information.
/// </summary>
internal sealed class SizeNoise
{
    /// <summary>The standard deviation of the gradient at which a step has half its length.</summary>
    private const double HalfStepDeviation = 0.5;

    private const double SmoothingFactor = 0.2;
    private const double MaxWindowScale = 4;

    private double? _lastGradient;
    private double _gradientVariance = 0.0625;

    /// <summary>The usual change of throughput between two comparisons, as a logarithm.</summary>
    internal double TypicalChange { get; private set; }

    /// <summary>The factor by which noise shortens a step.</summary>
    internal double StepScale => 1 / (1 + (_gradientVariance / (HalfStepDeviation * HalfStepDeviation)));

    /// <summary>The length for a window, relative to the usual one.</summary>
    internal double WindowScale =>
        Math.Clamp(_gradientVariance / (HalfStepDeviation * HalfStepDeviation / 2), 1, MaxWindowScale);

    /// <summary>Records a change of throughput, as a logarithm.</summary>
    internal void RecordChange(double change) => TypicalChange += SmoothingFactor * (Math.Abs(change) - TypicalChange);

    /// <summary>Records a gradient. Gradients measured at the same size differ only by noise.</summary>
    internal void RecordGradient(double gradient)
    {
        if (_lastGradient is { } last)
            _gradientVariance += SmoothingFactor * (((gradient - last) * (gradient - last) / 2) - _gradientVariance);
        _lastGradient = gradient;
    }
}
