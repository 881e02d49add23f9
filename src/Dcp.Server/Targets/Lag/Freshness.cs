namespace Dcp.Server.Targets;

/// <summary>The lag of a member behind its primary, as far as it has been measured. Any thread.</summary>
internal sealed class Freshness
{
    private volatile LagVerdict _verdict = new();
    private volatile HostLog? _log;
    private int _readers;

    /// <summary>Number of clients that read from the standby.</summary>
    internal int Readers => Volatile.Read(ref _readers);

    /// <summary>The host in its <see cref="LagWatch"/>; null if it is not asked.</summary>
    internal HostLog? Log
    {
        get => _log;
        set => _log = value;
    }

    /// <summary>The result of the watch's last round.</summary>
    internal LagVerdict Verdict
    {
        get => _verdict;
        set => _verdict = value;
    }

    internal void AddReader(int count) => Interlocked.Add(ref _readers, count);
}

/// <summary>The state of a host's replay at one moment.</summary>
internal sealed record LagVerdict
{
    /// <summary>The host's last reported position; null if there is none.</summary>
    internal LogPosition? Position { get; init; }

    /// <summary>Null if the lag is unknown or not measured now, or if the host is not a standby.</summary>
    internal TimeSpan? Lag { get; init; }

    /// <summary>The lag is above max_lag, or unknown. This only counts for a standby.</summary>
    internal bool IsLate { get; init; }

    /// <summary>As a standby, it gets no connections.</summary>
    internal bool Excludes { get; init; }

    /// <summary>The reason for people why the host is late, or does not report its position; otherwise null.</summary>
    internal string? Why { get; init; }

    /// <summary>The host has just been measured, or has failed to be.</summary>
    internal bool IsDecided { get; init; }

    /// <summary>The verdict while the host is not asked. A late one stays late.</summary>
    internal LagVerdict Paused => this with { Lag = null, IsDecided = false };
}
