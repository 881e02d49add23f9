namespace Dcp.Server.Targets;

/// <summary>
/// The time since the last change of state, and the total time down. One writer at a time; any thread may read.
/// </summary>
internal sealed class Uptime(TimeProvider clock)
{
    private readonly Lock _gate = new();
    private AdminState _adminState;
    private bool _isUp = true;
    private long _changedAt = clock.GetTimestamp();
    private TimeSpan _downtime;
    private long _downCount;

    /// <summary>The time since the target or set went up or down, or was drained or put in maintenance.</summary>
    internal TimeSpan TimeSinceChange
    {
        get
        {
            lock (_gate)
                return clock.GetElapsedTime(_changedAt);
        }
    }

    /// <summary>The total time for which it was down or in maintenance, until now.</summary>
    internal TimeSpan Downtime
    {
        get
        {
            lock (_gate)
                return _isUp ? _downtime : _downtime + clock.GetElapsedTime(_changedAt);
        }
    }

    /// <summary>The number of times that it went down.</summary>
    internal long DownCount => Volatile.Read(ref _downCount);

    /// <summary>Records the current state.</summary>
    internal void Update(bool isUp, AdminState state = AdminState.Ready)
    {
        lock (_gate)
        {
            if (isUp == _isUp && state == _adminState)
                return;
            var now = clock.GetTimestamp();
            if (!_isUp)
                _downtime += clock.GetElapsedTime(_changedAt, now);
            if (_isUp && !isUp)
                _downCount++;
            (_isUp, _adminState, _changedAt) = (isUp, state, now);
        }
    }
}
