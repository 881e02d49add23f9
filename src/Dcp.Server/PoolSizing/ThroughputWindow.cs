namespace Dcp.Server.PoolSizing;

/// <summary>
/// Collects samples at one size, until they are enough for a comparison. The first ones after a change of size are
/// ignored, because servers are still being opened, or are in use by earlier transactions.
/// </summary>
internal sealed class ThroughputWindow
{
    /// <summary>
    /// The number of transactions that completes a window. The throughput is then known within a few percent.
    /// </summary>
    private const long RequiredTransactions = 400;

    /// <summary>The fraction of a window that suffices to detect a throughput difference of a third.</summary>
    internal const double ShortWindowFraction = 0.25;

    /// <summary>The number of transactions after which a clear difference is visible.</summary>
    private const long MinEarlyTransactions = 25;

    private const double MinSeconds = 1;
    private const double MinShortWindowSeconds = 0.6;
    private const double MaxSeconds = 20;
    private const double MaxSettlingSeconds = 5;

    private double _lengthScale = 1;
    private double _settlingSecondsLeft;
    private double _seconds;
    private long _transactionCount;
    private int _sampleCount;
    private int _samplesWithWaiters;
    private double _meanLeaseSeconds;

    internal long TransactionCount => _transactionCount;

    /// <summary>Transactions a second.</summary>
    internal double Throughput => _transactionCount / _seconds;

    /// <summary>Clients were waiting most of the time, so the size was the limit.</summary>
    internal bool IsSaturated => _samplesWithWaiters * 2 > _sampleCount;

    internal bool IsComplete =>
        _seconds >= MaxSeconds * Math.Min(_lengthScale, 1)
        || (
            _seconds >= (_lengthScale < 1 ? MinShortWindowSeconds : MinSeconds * _lengthScale)
            && _transactionCount >= RequiredTransactions * _lengthScale
        );

    /// <summary>The window is not complete, but a clear difference is already visible.</summary>
    internal bool CanDecideEarly => _seconds >= MinShortWindowSeconds && _transactionCount >= MinEarlyTransactions;

    /// <summary>
    /// Begins a new window. After a size change, samples are ignored for about two mean transaction times.
    /// </summary>
    /// <param name="scale">The length, relative to the usual one.</param>
    internal void Begin(bool hasSizeChanged, double scale)
    {
        _lengthScale = scale;
        _settlingSecondsLeft = hasSizeChanged ? Math.Clamp(2 * _meanLeaseSeconds, 0.3, MaxSettlingSeconds) : 0;
        _seconds = 0;
        _transactionCount = 0;
        _sampleCount = _samplesWithWaiters = 0;
    }

    internal void Add(in SizeSample sample)
    {
        if (sample.TransactionCount > 0)
            _meanLeaseSeconds = sample.LeaseSeconds / sample.TransactionCount;
        if (_settlingSecondsLeft > 0)
        {
            _settlingSecondsLeft -= sample.Seconds;
            return;
        }

        _seconds += sample.Seconds;
        _transactionCount += sample.TransactionCount;
        _sampleCount++;
        if (sample.HasWaiters)
            _samplesWithWaiters++;
    }
}

/// <summary>The measurements of one pool since the last sample.</summary>
/// <param name="Seconds">The length of the interval.</param>
/// <param name="TransactionCount">The transactions that ended in the interval.</param>
/// <param name="LeaseSeconds">The sum of their durations on a server, without the wait for one.</param>
/// <param name="HasWaiters">Clients were waiting for a server at the end of the interval.</param>
/// <param name="Pressure">The load that the database reports: 1 or more means overloaded; 0 if load is not
/// monitored.</param>
internal readonly record struct SizeSample(
    double Seconds,
    long TransactionCount,
    double LeaseSeconds,
    bool HasWaiters,
    double Pressure = 0
);
