using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Targets;

/// <summary>
/// A <see cref="LagMonitor"/>'s knowledge of one host's log. Nothing is remembered across a lost connection, because a
/// standby that has crashed replays its log again from an earlier position. On the monitor's reactor, except members
/// that say otherwise.
/// </summary>
internal sealed class HostWalState(LagMonitor monitor, Reactor reactor) : WalPollConnection.IOwner
{
    private const long NoTimestamp = long.MaxValue;

    /// <summary>Pause after a failure. It doubles with each consecutive rejection, up to five times.</summary>
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Time for which a slow replay counts, if no later commit shows another speed.</summary>
    private static readonly TimeSpan s_slowPeriod = TimeSpan.FromSeconds(2);

    private WalPollConnection? _connection;
    private long _retryAt = long.MinValue;
    private int _rejectionCount;
    private long _caughtUpTo = ReplayProgress.Never;
    private long _answeredPollAt = ReplayProgress.Never;
    private long _pollNeededAfter = ReplayProgress.Never;
    private long _missingSince = NoTimestamp;
    private long _pollingSince = NoTimestamp;
    private long _replayDelay;
    private long _replayDelayUntil = long.MinValue;
    private ulong _replayedLsn;

    /// <summary>The entries through which dcp can log in, with their targets for this host.</summary>
    internal List<(TargetSet Set, TargetState Target)> Subscribers { get; } = [];

    /// <summary>
    /// The number of failed logins. The entries are tried in turn, because one may have a wrong password.
    /// </summary>
    internal int LoginFailures { get; private set; }

    /// <summary>The last response in the current session; null if there is none.</summary>
    internal WalPosition? Position { get; private set; }

    internal ReplayProgress Progress { get; private set; } = ReplayProgress.Unknown;

    /// <summary>The time since which the host has reached no sample (timestamp); null if it has reached one.</summary>
    internal long? LagUnknownSince { get; private set; } = reactor.Now;

    /// <summary>The reason why the host does not report its position; null if it does, or was not polled.</summary>
    internal string? Error { get; private set; }

    /// <summary>The host rejects position queries with a permanent error.</summary>
    internal bool RejectsPolls => _rejectionCount > 0;

    /// <summary>The time of the last poll, as a <see cref="LagMonitor.Now"/>.</summary>
    internal long PolledAt { get; private set; } = ReplayProgress.Never;

    /// <summary>The probe that was part of the last poll, or null.</summary>
    internal CommitProbe? LastProbe { get; private set; }

    /// <summary>The last probe that the standby has passed in the current session, or null.</summary>
    internal CommitProbe? PassedProbe { get; private set; }

    /// <inheritdoc cref="WalPollConnection.PollingSince"/>
    internal long? PollingSince => _connection?.PollingSince;

    internal bool CanPoll => _connection is { CanPoll: true };

    /// <summary>A waiting read needs a newer poll than the last one sent.</summary>
    internal bool NeedsPoll =>
        Volatile.Read(ref _pollNeededAfter) is var neededAfter and not ReplayProgress.Never && neededAfter >= PolledAt;

    /// <summary>The host is the sampled primary, or another address of that primary. Any thread.</summary>
    internal bool IsPrimary { get; set; }

    /// <summary>The standby has every commit that was confirmed before this time. Any thread.</summary>
    internal long CaughtUpTo => Volatile.Read(ref _caughtUpTo);

    /// <summary>The time of the last poll that was answered in the current session. Any thread.</summary>
    internal long AnsweredPollAt => Volatile.Read(ref _answeredPollAt);

    /// <summary>The position in the last response. Any thread.</summary>
    internal ulong ReplayedLsn => Volatile.Read(ref _replayedLsn);

    /// <summary>The last value of <see cref="WalPosition.MayBeBlocked"/>. Any thread.</summary>
    internal bool MayBeBlocked { get; private set; }

    /// <summary>Asks for a response to a poll after this time. Any thread.</summary>
    internal void RequestPollAfter(long after) => AtomicMax.Update(ref _pollNeededAfter, after);

    /// <summary>
    /// The host is connected, and no poll has been outstanding for longer than the timeout. Any thread.
    /// </summary>
    internal bool IsResponsive(long now, long timeout) =>
        AnsweredPollAt != ReplayProgress.Never && Volatile.Read(ref _pollingSince) >= now - timeout;

    /// <summary>The standby has recently taken longer than the timeout to replay a commit. Any thread.</summary>
    internal bool IsSlow(long now, long timeout) =>
        Volatile.Read(ref _missingSince) < now - timeout
        || (Volatile.Read(ref _replayDelay) > timeout && now < Volatile.Read(ref _replayDelayUntil));

    /// <summary>The standby lacks a known commit, and is not expected to have it in time. Any thread.</summary>
    internal bool IsBehind(long now, long timeout) =>
        Volatile.Read(ref _missingSince) != NoTimestamp && IsSlow(now, timeout);

    /// <summary>Logs in if that is due. Otherwise checks the time limit of the current poll.</summary>
    internal void EnsureConnected()
    {
        if (_connection is not null)
            _connection.CheckTimeout();
        else if (reactor.Now >= _retryAt)
            monitor.RunInBackground((_connection = new WalPollConnection(reactor, this)).RunAsync());
    }

    internal void Poll(bool isFull, CommitProbe? probe = null)
    {
        LastProbe = probe;
        PolledAt = monitor.NextPollTimestamp(Volatile.Read(ref _pollNeededAfter));
        _connection!.Poll(isFull, probe);
        Volatile.Write(ref _pollingSince, reactor.Now);
    }

    internal void Close()
    {
        _connection?.Close();
        ClearConnection();
    }

    /// <summary>Compares the last response with the samples, after either has changed.</summary>
    internal void UpdateProgress(WalSamples samples)
    {
        var (previousMissingSince, now) = (Progress.MissingSince, reactor.Now);
        Publish(
            Position is { InRecovery: true } position
                ? samples.GetProgress(position, PassedProbe)
                : ReplayProgress.Unknown
        );
        if (previousMissingSince is not { } since || Progress.CaughtUpTo < since)
            return;
        Volatile.Write(ref _replayDelay, now - since);
        Volatile.Write(ref _replayDelayUntil, now + reactor.ToTicks(s_slowPeriod));
    }

    Task<(CheckRequest? Request, string? Problem)> WalPollConnection.IOwner.CreateRequestAsync() =>
        monitor.CreateRequestAsync(this);

    void WalPollConnection.IOwner.OnLoggedIn() => Poll(isFull: true);

    void WalPollConnection.IOwner.OnPosition(in WalPosition position)
    {
        var isNewRole =
            Position is not { } before
            || (before.InRecovery, before.Timeline) != (position.InRecovery, position.Timeline);
        var hasRecovered = Error is not null;
        (Position, Error, _rejectionCount, MayBeBlocked) = (position, null, 0, position.MayBeBlocked);
        Volatile.Write(ref _pollingSince, NoTimestamp);
        Volatile.Write(ref _replayedLsn, position.Lsn);
        if (LastProbe is { CommitsHash: { } commits } && position.CommitsHash == commits)
            PassedProbe = LastProbe;
        monitor.ApplyPosition(this, isNewRole);
        // A reader that sees this time has to see the progress of the same response.
        Volatile.Write(ref _answeredPollAt, PolledAt);
        monitor.NotifyUpdate(this, isNewRole, hasRecovered);
    }

    void WalPollConnection.IOwner.OnClosed(string? problem, bool isRejection)
    {
        ClearConnection();
        var isNewFailure = problem is not null && Error is null;
        if (problem is not null)
        {
            (Error, _rejectionCount) = (problem, isRejection ? _rejectionCount + 1 : 0);
            var hasOtherLogins = ++LoginFailures < Subscribers.Count && !isRejection;
            _retryAt =
                reactor.Now + (hasOtherLogins ? 0 : reactor.ToTicks(s_retryDelay) << Math.Min(_rejectionCount, 5));
        }

        monitor.OnDisconnected(this, isNewFailure);
    }

    private void ClearConnection()
    {
        (_connection, Position, PassedProbe) = (null, null, null);
        Volatile.Write(ref _answeredPollAt, ReplayProgress.Never);
        Volatile.Write(ref _pollingSince, NoTimestamp);
        Publish(ReplayProgress.Unknown);
    }

    private void Publish(ReplayProgress progress)
    {
        Progress = progress;
        LagUnknownSince = progress.CaughtUpTo == ReplayProgress.Never ? LagUnknownSince ?? reactor.Now : null;
        Volatile.Write(ref _missingSince, progress.MissingSince ?? NoTimestamp);
        Volatile.Write(ref _caughtUpTo, progress.CaughtUpTo);
    }
}
