namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>
/// The number of connections that a node could use. It grows at once, and falls only after a while, so that a short
/// pause gives nothing away.
/// </summary>
internal sealed class DemandMeter(TimeProvider clock)
{
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(2);

    private int _currentPeak;
    private int _previousPeak;
    private long _windowStart = clock.GetTimestamp();

    /// <summary>Adds a value, and returns the largest recent one.</summary>
    internal int Add(int demand)
    {
        if (clock.GetElapsedTime(_windowStart) >= s_window)
        {
            _windowStart = clock.GetTimestamp();
            _previousPeak = _currentPeak;
            _currentPeak = 0;
        }

        _currentPeak = Math.Max(_currentPeak, demand);
        return Math.Max(_currentPeak, _previousPeak);
    }
}
