namespace Dcp.Server.Targets;

/// <summary>The lag of a target behind its primary, as far as it has been measured. Any thread.</summary>
internal sealed class LagState
{
    private volatile LagStatus _status = new();
    private volatile HostWalState? _walState;
    private int _readers;

    /// <summary>Number of clients that read from the standby.</summary>
    internal int ReaderCount => Volatile.Read(ref _readers);

    /// <summary>The host in its <see cref="LagMonitor"/>; null if it is not polled.</summary>
    internal HostWalState? WalState
    {
        get => _walState;
        set => _walState = value;
    }

    /// <summary>The result of the monitor's last round.</summary>
    internal LagStatus Status
    {
        get => _status;
        set => _status = value;
    }

    internal void AddReader(int count) => Interlocked.Add(ref _readers, count);
}

/// <summary>The state of a host's replay at one moment.</summary>
internal sealed record LagStatus
{
    /// <summary>The host's last reported position; null if there is none.</summary>
    internal WalPosition? Position { get; init; }

    /// <summary>Null if the lag is unknown or not measured now, or if the host is not a standby.</summary>
    internal TimeSpan? Lag { get; init; }

    /// <summary>The lag is above max_lag, or unknown. This only counts for a standby.</summary>
    internal bool IsLagging { get; init; }

    /// <summary>As a standby, it gets no connections.</summary>
    internal bool IsExcluded { get; init; }

    /// <summary>The reason for people why the host is late, or does not report its position; otherwise null.</summary>
    internal string? Reason { get; init; }

    /// <summary>The host has just been measured, or has failed to be.</summary>
    internal bool IsMeasured { get; init; }

    /// <summary>The status while the host is not polled. A late one stays late.</summary>
    internal LagStatus AsPaused => this with { Lag = null, IsMeasured = false };
}
