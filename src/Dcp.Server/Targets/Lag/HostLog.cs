using Dcp.Net;
using Dcp.Server.Metrics;

namespace Dcp.Server.Targets;

/// <summary>
/// A <see cref="LagWatch"/>'s knowledge of one host's log. Nothing is remembered across a lost connection, because a
/// standby that has crashed replays its log again from an earlier position. On the watch's reactor, except members that
/// say otherwise.
/// </summary>
internal sealed class HostLog(LagWatch watch, Reactor reactor) : LogSession.IOwner
{
    private const long None = long.MaxValue;

    /// <summary>Pause after a failure. It doubles with each refusal in a row, five times.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Time for which a slow replay counts, if no later commit shows another speed.</summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromSeconds(2);

    private LogSession? _session;
    private long _retryAt = long.MinValue;
    private int _refusals;
    private long _covered = Progress.Never;
    private long _answered = Progress.Never;
    private long _wanted = Progress.Never;
    private long _missingSince = None;
    private long _askingSince = None;
    private long _delay;
    private long _delayUntil = long.MinValue;
    private ulong _replayed;

    /// <summary>The entries through which dcp can log in, with their members for this host.</summary>
    internal List<(TargetSet Set, Member Member)> Users { get; } = [];

    /// <summary>The number of failed logins. Each entry gets its turn, because one may have a wrong password.</summary>
    internal int Failures { get; private set; }

    /// <summary>The last answer in the present session; null if there is none.</summary>
    internal LogPosition? Position { get; private set; }

    internal Progress Progress { get; private set; } = Progress.Unknown;

    /// <summary>The time since which the host has reached no mark (timestamp); null if it has reached one.</summary>
    internal long? UnknownSince { get; private set; } = reactor.Now;

    /// <summary>The reason why the host does not report its position; null if it does, or was not asked.</summary>
    internal string? Silence { get; private set; }

    /// <summary>The host does not answer such questions, which will not change by itself.</summary>
    internal bool IsRefusing => _refusals > 0;

    /// <summary>The time of the last question, as a <see cref="LagWatch.Now"/>.</summary>
    internal long AskedAt { get; private set; } = Progress.Never;

    /// <summary>The probe that was part of the last question, or null.</summary>
    internal CommitProbe? Probe { get; private set; }

    /// <summary>The last probe that the standby has passed in the present session, or null.</summary>
    internal CommitProbe? Passed { get; private set; }

    /// <inheritdoc cref="LogSession.AskingSince"/>
    internal long? AskingSince => _session?.AskingSince;

    internal bool CanAsk => _session is { CanAsk: true };

    /// <summary>A reader needs an answer to a later question than the last one.</summary>
    internal bool IsWanted => Volatile.Read(ref _wanted) is var wanted and not Progress.Never && wanted >= AskedAt;

    /// <summary>The marks are from this host, or from another of its addresses. Any thread.</summary>
    internal bool IsPrimary { get; set; }

    /// <summary>The standby has every commit that was confirmed before this time. Any thread.</summary>
    internal long Covered => Volatile.Read(ref _covered);

    /// <summary>The time of the last question that was answered in the present session. Any thread.</summary>
    internal long Answered => Volatile.Read(ref _answered);

    /// <summary>The position in the last answer. Any thread.</summary>
    internal ulong Replayed => Volatile.Read(ref _replayed);

    /// <summary>The last value of <see cref="LogPosition.MayBeHeldUp"/>. Any thread.</summary>
    internal bool MayBeHeldUp { get; private set; }

    /// <summary>Asks for an answer to a question after this time. Any thread.</summary>
    internal void Want(long after) => Highest.Raise(ref _wanted, after);

    /// <summary>The host is connected, and does not owe an answer for longer than this. Any thread.</summary>
    internal bool Responds(long now, long patience) =>
        Answered != Progress.Never && Volatile.Read(ref _askingSince) >= now - patience;

    /// <summary>The standby has recently needed longer than this for a commit. Any thread.</summary>
    internal bool IsSlow(long now, long patience) =>
        Volatile.Read(ref _missingSince) < now - patience
        || (Volatile.Read(ref _delay) > patience && now < Volatile.Read(ref _delayUntil));

    /// <summary>The standby lacks a known commit, and is not expected to have it in time. Any thread.</summary>
    internal bool IsBehind(long now, long patience) =>
        Volatile.Read(ref _missingSince) != None && IsSlow(now, patience);

    /// <summary>Logs in if that is due. Otherwise checks the time limit of the present question.</summary>
    internal void Connect()
    {
        if (_session is not null)
            _session.Look();
        else if (reactor.Now >= _retryAt)
            watch.Run((_session = new LogSession(reactor, this)).RunAsync());
    }

    internal void Ask(bool isWhole, CommitProbe? probe = null)
    {
        Probe = probe;
        AskedAt = watch.Stamp(Volatile.Read(ref _wanted));
        _session!.Ask(isWhole, probe);
        Volatile.Write(ref _askingSince, reactor.Now);
    }

    internal void Close()
    {
        _session?.Close();
        Forget();
    }

    /// <summary>Compares the last answer with the marks, after either has changed.</summary>
    internal void Compare(Marks marks)
    {
        var (before, now) = (Progress.MissingSince, reactor.Now);
        Publish(Position is { InRecovery: true } position ? marks.ProgressOf(position, Passed) : Progress.Unknown);
        if (before is not { } since || Progress.Covered < since)
            return;
        Volatile.Write(ref _delay, now - since);
        Volatile.Write(ref _delayUntil, now + reactor.ToTicks(s_memory));
    }

    Task<(CheckCall? Call, string? Problem)> LogSession.IOwner.CallAsync() => watch.CallAsync(this);

    void LogSession.IOwner.LoggedIn() => Ask(isWhole: true);

    void LogSession.IOwner.Answered(in LogPosition position)
    {
        var isNew =
            Position is not { } before
            || (before.InRecovery, before.Timeline) != (position.InRecovery, position.Timeline);
        var isBack = Silence is not null;
        (Position, Silence, _refusals, MayBeHeldUp) = (position, null, 0, position.MayBeHeldUp);
        Volatile.Write(ref _askingSince, None);
        Volatile.Write(ref _replayed, position.Position);
        if (Probe is { Commits: { } commits } && position.Commits == commits)
            Passed = Probe;
        watch.Learn(this, isNew);
        // A reader that sees this time has to see the progress of the same answer.
        Volatile.Write(ref _answered, AskedAt);
        watch.Announce(this, isNew, isBack);
    }

    void LogSession.IOwner.Ended(string? problem, bool isRefusal)
    {
        Forget();
        var isNew = problem is not null && Silence is null;
        if (problem is not null)
        {
            (Silence, _refusals) = (problem, isRefusal ? _refusals + 1 : 0);
            var hasOthers = ++Failures < Users.Count && !isRefusal;
            _retryAt = reactor.Now + (hasOthers ? 0 : reactor.ToTicks(s_pause) << Math.Min(_refusals, 5));
        }

        watch.Lost(this, isNew);
    }

    private void Forget()
    {
        (_session, Position, Passed) = (null, null, null);
        Volatile.Write(ref _answered, Progress.Never);
        Volatile.Write(ref _askingSince, None);
        Publish(Progress.Unknown);
    }

    private void Publish(Progress progress)
    {
        Progress = progress;
        UnknownSince = progress.Covered == Progress.Never ? UnknownSince ?? reactor.Now : null;
        Volatile.Write(ref _missingSince, progress.MissingSince ?? None);
        Volatile.Write(ref _covered, progress.Covered);
    }
}
