namespace Dcp.Server.Targets;

/// <summary>The lag of a target behind its primary, as far as it has been measured. Any thread.</summary>
internal sealed class LagState(TimeProvider clock)
{
    private volatile LagStatus _status = new();
    private volatile HostWalState? _walState;
    private int _readerCount;

    /// <summary>Number of clients that read from the standby.</summary>
    internal int ReaderCount => Volatile.Read(ref _readerCount);

    /// <summary>The host in its <see cref="LagMonitor"/>; null if it is not polled.</summary>
    internal HostWalState? WalState
    {
        get => _walState;
        set => _walState = value;
    }

    internal AddressIdentity Identity { get; } = new(clock);

    /// <summary>The start time of the database server whose position is known; 0 if there is none.</summary>
    internal long PolledStartTime => _walState?.StartTime ?? 0;

    /// <summary>The result of the monitor's last round.</summary>
    internal LagStatus Status
    {
        get => _status;
        set => _status = value;
    }

    internal void AddReaders(int count) => Interlocked.Add(ref _readerCount, count);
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

    /// <summary>The host gets no connections while it is a standby.</summary>
    internal bool IsExcluded { get; init; }

    /// <summary>
    /// A display text that says why the host is lagging or does not report its position; otherwise null.
    /// </summary>
    internal string? Reason { get; init; }

    /// <summary>The host has just been measured, or has failed to be.</summary>
    internal bool IsMeasured { get; init; }

    /// <summary>The status while the host is not polled. A lagging host still counts as lagging.</summary>
    internal LagStatus AsPaused => this with { Lag = null, IsMeasured = false };
}
