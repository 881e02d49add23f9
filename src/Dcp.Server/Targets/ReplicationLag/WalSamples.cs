namespace Dcp.Server.Targets;

/// <summary>
/// A state of the primary over a period in which no transaction committed. A standby that has reached it has every
/// commit that was confirmed before <paramref name="LastPolledAt"/>.
/// </summary>
/// <param name="FirstPolledAt">The time of the first poll with this response (timestamp).</param>
/// <param name="LastPolledAt">The time of the last poll with this response.</param>
/// <param name="Lsn">All commits are before this position.</param>
/// <param name="FlushedLsn">The flushed position, up to which standbys can have received WAL.</param>
internal readonly record struct WalSample(
    long FirstPolledAt,
    long LastPolledAt,
    ulong Lsn,
    ulong FlushedLsn,
    TransactionSnapshot Snapshot
)
{
    /// <summary>The transaction numbers of two samples can only be compared if this is the same.</summary>
    internal int Epoch { get; init; }

    /// <summary>
    /// The position alone is not enough: reads write to the log too, and the end of that may stay in the primary's
    /// memory until the next commit.
    /// </summary>
    /// <param name="passedProbe">The last probe that the standby has passed, or null.</param>
    internal bool IsReachedBy(in WalPosition standby, CommitProbe? passedProbe) =>
        standby.Lsn >= Lsn || standby.Snapshot.Xmin >= Snapshot.Xmax || passedProbe?.Covers(this) == true;
}

/// <summary>A standby's position among the samples. All values are timestamps.</summary>
/// <param name="CaughtUpToTime">The standby has every commit confirmed before this time; <see cref="Never"/> if there
/// is no such time.</param>
/// <param name="OldestMissingSampleAt">The time of the oldest sample that it has not reached; null if it has reached
/// all.</param>
/// <param name="LagSince">Like OldestMissingSampleAt, but counts only WAL that the primary has flushed.</param>
internal readonly record struct ReplayProgress(long CaughtUpToTime, long? OldestMissingSampleAt, long? LagSince)
{
    internal const long Never = long.MinValue;

    internal static ReplayProgress Unknown => new(Never, null, null);
}

/// <summary>
/// The latest samples of a cluster. They show the lag of its standbys without comparing clocks, and even if nothing is
/// written. No IO, no clock; one thread.
/// </summary>
internal sealed class WalSamples
{
    /// <summary>
    /// Maximum number of samples. Above it, the least useful one is dropped: long lags are measured less exactly than
    /// short ones.
    /// </summary>
    internal const int MaxSamples = 256;

    private readonly List<WalSample> _samples = new(MaxSamples);

    /// <summary>The time from which the commits of the last sample are on the disk; null after a new login.</summary>
    private long? _flushedAt;
    private int _epoch;

    /// <summary>The probe for the last sample that has needed one, in the current epoch; else null.</summary>
    internal CommitProbe? Probe { get; private set; }

    /// <summary>The primary's last response; null if there are no samples.</summary>
    internal WalPosition? PrimaryPosition { get; private set; }

    /// <summary>Adds a response of the primary.</summary>
    /// <param name="flushedAt">The time from which the commits before this response are certainly on the disk.</param>
    internal void Add(in WalPosition primary, long polledAt, long flushedAt)
    {
        // Positions on two timelines cannot be compared.
        if (!IsComparable(primary))
            Clear();
        PrimaryPosition = primary;
        if (_flushedAt is not null && _samples[^1].Snapshot.EndedCount == primary.Snapshot.EndedCount)
        {
            ExtendLastSample(primary, polledAt);
            return;
        }

        // After a crash the log may end earlier than before, if commits did not wait for the disk.
        while (_samples.Count > 0 && _samples[^1].Lsn > primary.Lsn)
            _samples.RemoveAt(_samples.Count - 1);
        Append(new WalSample(polledAt, polledAt, primary.Lsn, primary.FlushedLsn, primary.Snapshot) { Epoch = _epoch });
        _flushedAt = flushedAt;
    }

    /// <summary>
    /// Records that the primary may have restarted, after which it may use transaction numbers again.
    /// </summary>
    internal void StartNewEpoch() => (_flushedAt, Probe, _epoch) = (null, null, _epoch + 1);

    internal void Clear()
    {
        _samples.Clear();
        PrimaryPosition = null;
        StartNewEpoch();
    }

    /// <param name="passedProbe">The last probe that the standby has passed, or null.</param>
    internal ReplayProgress GetProgress(in WalPosition standby, CommitProbe? passedProbe = null)
    {
        var progress = ReplayProgress.Unknown;
        var isComparable = IsComparable(standby);
        for (var i = _samples.Count - 1; i >= 0; i--)
        {
            var sample = _samples[i];
            if (isComparable && sample.IsReachedBy(standby, passedProbe))
                return progress with { CaughtUpToTime = sample.LastPolledAt };
            var isLagging = !isComparable || sample.FlushedLsn > standby.Lsn;
            progress = new ReplayProgress(
                ReplayProgress.Never,
                sample.FirstPolledAt,
                isLagging ? sample.FirstPolledAt : progress.LagSince
            );
        }

        return progress;
    }

    /// <summary>
    /// Makes a <see cref="Probe"/> for the last sample, if a standby has not reached it but seems to have its commits.
    /// </summary>
    /// <param name="sampledBefore">A sample newer than this time gets no probe yet.</param>
    internal void CreateProbeIfNeeded(in WalPosition standby, CommitProbe? passedProbe, long sampledBefore)
    {
        if (_flushedAt is null || !IsComparable(standby))
            return;
        var last = _samples[^1];
        var seemsCurrent = standby.Lsn >= last.FlushedLsn || standby.Snapshot.Xmax >= last.Snapshot.Xmax;
        if (
            !seemsCurrent
            || last.FirstPolledAt > sampledBefore
            || last.IsReachedBy(standby, passedProbe)
            || Probe?.Covers(last) == true
        )
            return;
        for (var i = _samples.Count - 2; i >= 0 && CommitProbe.IsPossible(_samples[i], last); i--)
        {
            if (!_samples[i].IsReachedBy(standby, passedProbe))
                continue;
            Probe = new CommitProbe(_samples[i], last);
            return;
        }
    }

    /// <summary>The probe that this standby could pass now; null if there is none that proves anything new.</summary>
    internal CommitProbe? GetProbe(in WalPosition standby, CommitProbe? passedProbe) =>
        Probe is { CommitsHash: not null } probe
        && IsComparable(standby)
        && probe.EarlierSample.IsReachedBy(standby, passedProbe)
        && !probe.Sample.IsReachedBy(standby, passedProbe)
            ? probe
            : null;

    private bool IsComparable(in WalPosition host) =>
        PrimaryPosition is { } primary && primary.SystemId == host.SystemId && primary.Timeline == host.Timeline;

    /// <summary>Records that nothing has committed since the last sample.</summary>
    private void ExtendLastSample(in WalPosition primary, long polledAt)
    {
        var last = _samples[^1];
        // While an older transaction runs, a standby's snapshot cannot prove that it has the later commits.
        if (last.Snapshot.RunningCount > 0 && polledAt >= _flushedAt)
            last = last with { Lsn = Math.Min(last.Lsn, primary.FlushedLsn) };
        var flushedLsn = Math.Min(primary.FlushedLsn, last.Lsn);
        if (flushedLsn > last.FlushedLsn)
            Append(last with { FirstPolledAt = polledAt, LastPolledAt = polledAt, FlushedLsn = flushedLsn });
        else
            _samples[^1] = last with { LastPolledAt = polledAt };
    }

    private void Append(in WalSample sample)
    {
        if (_samples.Count == MaxSamples)
            DropLeastUseful();
        _samples.Add(sample);
    }

    /// <summary>Drops the sample whose neighbors are closest in time, relative to its age.</summary>
    private void DropLeastUseful()
    {
        var newestPolledAt = _samples[^1].FirstPolledAt;
        var (minGap, index) = (double.MaxValue, 1);
        for (var i = 1; i < _samples.Count - 1; i++)
        {
            var gap =
                (_samples[i + 1].FirstPolledAt - _samples[i - 1].FirstPolledAt)
                / (double)Math.Max(1, newestPolledAt - _samples[i].FirstPolledAt);
            if (gap < minGap)
                (minGap, index) = (gap, i);
        }

        _samples.RemoveAt(index);
    }
}
