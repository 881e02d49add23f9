namespace Dcp.Server.Targets;

/// <summary>
/// A state of the primary, during which no transaction has committed. A standby that has reached it has every commit
/// that was confirmed before <paramref name="Until"/>.
/// </summary>
/// <param name="Since">The time of the first question with this answer (timestamp).</param>
/// <param name="Until">The time of the last one.</param>
/// <param name="Position">All commits are before this position.</param>
/// <param name="Flushed">The part of that which is on the disk, and which standbys can therefore have.</param>
internal readonly record struct Mark(long Since, long Until, ulong Position, ulong Flushed, Snapshot Snapshot)
{
    /// <summary>The transaction numbers of two marks can only be compared if this is the same.</summary>
    internal int Epoch { get; init; }

    /// <summary>
    /// The position alone is not enough: reads write to the log too, and the end of that may stay in the primary's
    /// memory until the next commit.
    /// </summary>
    /// <param name="passed">The last probe that the standby has passed, or null.</param>
    internal bool IsReachedBy(in LogPosition standby, CommitProbe? passed) =>
        standby.Position >= Position || standby.Snapshot.Oldest >= Snapshot.Next || passed?.Covers(this) == true;
}

/// <summary>A standby's place among the marks. All values are timestamps.</summary>
/// <param name="Covered">It has every commit that was confirmed before; <see cref="Never"/> if there is no such
/// time.</param>
/// <param name="MissingSince">The time of the oldest mark that it has not reached; null if it has reached all.</param>
/// <param name="LagSince">The same for the parts of marks that are on the primary's disk.</param>
internal readonly record struct Progress(long Covered, long? MissingSince, long? LagSince)
{
    internal const long Never = long.MinValue;

    internal static Progress Unknown => new(Never, null, null);
}

/// <summary>
/// The latest marks of a cluster. They show the lag of its standbys without comparing clocks, and even if nothing is
/// written. No IO, no clock; one thread.
/// </summary>
internal sealed class Marks
{
    /// <summary>
    /// Maximum number of marks. Above it, the least useful one is dropped: long lags are measured less exactly than
    /// short ones.
    /// </summary>
    internal const int Most = 256;

    private readonly List<Mark> _marks = new(Most);

    /// <summary>The time from which the commits of the last mark are on the disk; null after a new login.</summary>
    private long? _flushedAt;
    private int _epoch;

    /// <summary>The probe for the last mark that has needed one, in the present epoch; else null.</summary>
    internal CommitProbe? Probe { get; private set; }

    /// <summary>The primary's last answer; null if there are no marks.</summary>
    internal LogPosition? Primary { get; private set; }

    /// <summary>Adds an answer of the primary.</summary>
    /// <param name="flushedAt">The time from which the commits before this answer are certainly on the disk.</param>
    internal void Add(in LogPosition primary, long askedAt, long flushedAt)
    {
        // Positions on two timelines cannot be compared.
        if (!IsComparable(primary))
            Clear();
        Primary = primary;
        if (_flushedAt is not null && _marks[^1].Snapshot.Ended == primary.Snapshot.Ended)
        {
            Extend(primary, askedAt);
            return;
        }

        // After a crash the log may end earlier than before, if commits did not wait for the disk.
        while (_marks.Count > 0 && _marks[^1].Position > primary.Position)
            _marks.RemoveAt(_marks.Count - 1);
        Append(new Mark(askedAt, askedAt, primary.Position, primary.Flushed, primary.Snapshot) { Epoch = _epoch });
        _flushedAt = flushedAt;
    }

    /// <summary>Notes that the primary may have restarted, after which it may use transaction numbers again.</summary>
    internal void Interrupt() => (_flushedAt, Probe, _epoch) = (null, null, _epoch + 1);

    internal void Clear()
    {
        _marks.Clear();
        Primary = null;
        Interrupt();
    }

    /// <param name="passed">The last probe that the standby has passed, or null.</param>
    internal Progress ProgressOf(in LogPosition standby, CommitProbe? passed = null)
    {
        var progress = Progress.Unknown;
        var isComparable = IsComparable(standby);
        for (var i = _marks.Count - 1; i >= 0; i--)
        {
            var mark = _marks[i];
            if (isComparable && mark.IsReachedBy(standby, passed))
                return progress with { Covered = mark.Until };
            var lags = !isComparable || mark.Flushed > standby.Position;
            progress = new Progress(Progress.Never, mark.Since, lags ? mark.Since : progress.LagSince);
        }

        return progress;
    }

    /// <summary>
    /// Makes a <see cref="Probe"/> for the last mark, if a standby has not reached it but seems to have its commits.
    /// </summary>
    /// <param name="before">A later mark gets none yet.</param>
    internal void ConsiderProbe(in LogPosition standby, CommitProbe? passed, long before)
    {
        if (_flushedAt is null || !IsComparable(standby))
            return;
        var last = _marks[^1];
        var seemsCurrent = standby.Position >= last.Flushed || standby.Snapshot.Next >= last.Snapshot.Next;
        if (!seemsCurrent || last.Since > before || last.IsReachedBy(standby, passed) || Probe?.Covers(last) == true)
            return;
        for (var i = _marks.Count - 2; i >= 0 && CommitProbe.IsPossible(_marks[i], last); i--)
        {
            if (!_marks[i].IsReachedBy(standby, passed))
                continue;
            Probe = new CommitProbe(_marks[i], last);
            return;
        }
    }

    /// <summary>The probe that this standby could pass now; null if there is none that proves anything new.</summary>
    internal CommitProbe? ProbeFor(in LogPosition standby, CommitProbe? passed) =>
        Probe is { Commits: not null } probe
        && IsComparable(standby)
        && probe.Earlier.IsReachedBy(standby, passed)
        && !probe.Mark.IsReachedBy(standby, passed)
            ? probe
            : null;

    private bool IsComparable(in LogPosition host) =>
        Primary is { } primary && primary.System == host.System && primary.Timeline == host.Timeline;

    /// <summary>Notes that nothing has committed since the last mark.</summary>
    private void Extend(in LogPosition primary, long askedAt)
    {
        var last = _marks[^1];
        // While an older transaction runs, no snapshot of a standby shows that it has the later ones.
        if (last.Snapshot.Running > 0 && askedAt >= _flushedAt)
            last = last with { Position = Math.Min(last.Position, primary.Flushed) };
        var flushed = Math.Min(primary.Flushed, last.Position);
        if (flushed > last.Flushed)
            Append(last with { Since = askedAt, Until = askedAt, Flushed = flushed });
        else
            _marks[^1] = last with { Until = askedAt };
    }

    private void Append(in Mark mark)
    {
        if (_marks.Count == Most)
            Thin();
        _marks.Add(mark);
    }

    /// <summary>Drops the mark whose neighbors are closest in time, relative to its age.</summary>
    private void Thin()
    {
        var newest = _marks[^1].Since;
        var (least, at) = (double.MaxValue, 1);
        for (var i = 1; i < _marks.Count - 1; i++)
        {
            var gap = (_marks[i + 1].Since - _marks[i - 1].Since) / (double)Math.Max(1, newest - _marks[i].Since);
            if (gap < least)
                (least, at) = (gap, i);
        }

        _marks.RemoveAt(at);
    }
}
