using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;

namespace Dcp.Server.Session;

/// <summary>The state of a standby for one read.</summary>
internal enum Readiness : byte
{
    /// <summary>The standby lacks a commit, and is not expected to have it in time.</summary>
    Behind,

    /// <summary>The standby may be ready after the next answers of the hosts.</summary>
    Soon,
    Ready,
}

/// <summary>
/// Finds a standby that has every commit which a read has to see, and lets the client wait a moment for one. Each need
/// is a time: that of the read's arrival, or with reads_consistency=session that of the client's last write. One for
/// each client with reads; on its reactor.
/// </summary>
internal sealed class StandbyChoice(ClientSession session, ReadRoute route, ReadHistory history)
{
    /// <summary>
    /// With session consistency, each read shows a client newer data, so a busy one would never reach a standby that
    /// lags. Such a client waits for one once, for this time at most.
    /// </summary>
    private static readonly TimeSpan s_longHold = TimeSpan.FromMilliseconds(250);

    /// <summary>The least time between such a wait and the client's last write, or its last wait.</summary>
    private static readonly TimeSpan s_beforeLongHold = TimeSpan.FromSeconds(1);

    /// <summary>Time for which a standby is avoided after it has refused a login.</summary>
    private static readonly TimeSpan s_avoid = TimeSpan.FromSeconds(2);

    private readonly TargetSet _targets = session.Host.Pools.TargetsOf(session.Pool!.Database);

    /// <summary>
    /// The arrival of the present request as a <see cref="LagWatch.Now"/>, and as the reactor's time.
    /// </summary>
    private long _arrival;
    private long _since;

    /// <summary>A time at which the client had its server, as a <see cref="LagWatch.Now"/>.</summary>
    private long _linkedAt;
    private bool _reads;
    private bool _mayHoldLong;
    private long _heldAt = Progress.Never;
    private Member? _avoided;
    private long _avoidedUntil;

    /// <summary>The reads go to any node of a CockroachDB cluster, and see the past.</summary>
    internal bool IsFollowing { get; } = session.Pool!.Database.Config.Dialect.HasFollowerReads;

    /// <summary>The hosts refuse to report their positions, so no standby will become usable.</summary>
    internal bool IsHopeless => _targets.Lag.Watch is { IsRefused: true };

    /// <summary>The present time, for comparisons with marks.</summary>
    internal long Now => _targets.Lag.Watch?.Now ?? session.Reactor.Clock.GetTimestamp();

    private ReadsConfig Config => session.Pool!.Database.Config.Reads;

    private bool IsStrong => Config.Consistency != ReadsConsistency.Session;

    /// <summary>Lets the hosts be asked, because the client reads or may soon.</summary>
    internal LagWatch? Watch() => _targets.Lag.Use(session.Reactor.Now);

    /// <summary>Notes the arrival of a request.</summary>
    /// <param name="reads">False if it takes no snapshot, as a BEGIN.</param>
    internal void Begin(bool reads)
    {
        Watch();
        (_arrival, _since, _reads) = (Now, session.Reactor.Now, reads);
        _mayHoldLong = !IsStrong && Math.Max(history.WroteAt, _heldAt) < _since - Ticks(s_beforeLongHold);
    }

    /// <summary>Begins the wait of <see cref="Check"/>. The time in a pool's queue does not count.</summary>
    internal void BeginCheck() => (_linkedAt, _since) = (Now, session.Reactor.Now);

    internal void Avoid(Member standby) => (_avoided, _avoidedUntil) = (standby, session.Reactor.Now + Ticks(s_avoid));

    internal bool IsUsable(Member member) =>
        (IsFollowing || (member.Role is { InRecovery: true } && !member.Freshness.Verdict.IsLate))
        && member.IsOpen
        && member.AvoidUntil <= session.Reactor.Now
        && (!ReferenceEquals(member, _avoided) || session.Reactor.Now > _avoidedUntil);

    /// <summary>
    /// Finds the standby for the present request, or the reason why the primary has to run it. Null if the client has
    /// to wait; it is woken to ask again.
    /// </summary>
    /// <param name="present">The standby of the client's last read.</param>
    /// <param name="isLong">More reads will follow on the same standby, and each has to wait for it.</param>
    internal (Member? Standby, ReadPlace Place)? Find(Member? present, bool isLong)
    {
        var (watch, members) = (_targets.Lag.Watch, _targets.Members);
        var news = watch?.News ?? 0;
        Member? ready = null,
            wanted = null;
        var (place, patience) = (ReadPlace.Lag, Ticks(_mayHoldLong ? s_longHold : Config.Wait));
        for (var i = 0; i < members.Count; i++)
        {
            var member = members[i];
            if (IsOtherPrimary(member, watch))
                return (null, ReadPlace.Wrote);
            if (!IsUsable(member))
                continue;
            place = ReadPlace.Wrote;
            if (isLong && IsStrong && member.Freshness.Log?.IsSlow(session.Reactor.Now, patience) == true)
                continue;
            var readiness = IsFollowing ? OfFollower(member) : ReadinessOf(member, watch, patience);
            if (readiness == Readiness.Ready && IsBetter(member, ready, present))
                ready = member;
            if (readiness != Readiness.Behind && IsBetter(member, wanted, present))
                wanted = member;
        }

        // A read waits for its own standby even if another one is ready, so that the load stays even.
        if (!ReferenceEquals(wanted, ready))
        {
            _heldAt = _mayHoldLong ? session.Reactor.Now : _heldAt;
            var soon = _since + Ticks(Config.Wait);
            watch!.Await(session.Signal, news, session.Reactor.Now < soon ? soon : _since + patience);
            return null;
        }

        return ready is null ? (null, place) : (ready, ReadPlace.Standby);
    }

    /// <summary>
    /// Checks the standby of a server that the client has. If the answer is Soon, the client is woken.
    /// </summary>
    /// <param name="mayLeave">The primary can run the request instead. Otherwise it waits up to max_lag.</param>
    internal Readiness Check(ServerConnection server, bool mayLeave)
    {
        if (_targets.Lag.Watch is not { News: var news } watch || server.Member is not { } standby)
            return Readiness.Behind;
        var patience = Ticks(mayLeave ? Config.Wait : Config.MostLag);
        var readiness = standby.Freshness.Verdict.IsLate ? Readiness.Behind : ReadinessOf(standby, watch, patience);

        // The replay may wait for this very transaction, and then each moment delays all readers.
        var isLong = session.Reactor.Now >= _since + Ticks(Config.Wait);
        if (readiness == Readiness.Soon && isLong && standby.Freshness.Log is { MayBeHeldUp: true })
            readiness = Readiness.Behind;

        // The standby may have restarted with less data, which shows only in an answer after the server's login.
        if (readiness != Readiness.Behind && !server.IsVouchedFor && standby.Freshness.Log is { } log)
        {
            server.IsVouchedFor = log.Answered > _linkedAt && log.Covered > NeedOf(standby, log, watch, out _);
            if (!server.IsVouchedFor)
                log.Want(_linkedAt);
            readiness =
                server.IsVouchedFor ? readiness
                : session.Reactor.Now < _since + patience ? Readiness.Soon
                : Readiness.Behind;
        }

        if (readiness == Readiness.Soon)
            watch.Await(session.Signal, news, _since + patience);
        return readiness;
    }

    /// <summary>
    /// The nearest standby is better, and then the one with fewer clients. A client stays if that is as even.
    /// </summary>
    private static bool IsBetter(Member member, Member? other, Member? present) =>
        other is null
        || (
            member.Distance != other.Distance
                ? member.Distance < other.Distance
                : Load(member, present) < Load(other, present)
        );

    private static int Load(Member member, Member? present) =>
        (2 * member.Freshness.Readers) - (ReferenceEquals(member, present) ? 3 : 0);

    /// <summary>Writes go to this host, and the marks are from another one. The next round changes that.</summary>
    private static bool IsOtherPrimary(Member member, LagWatch? watch) =>
        watch is { Primary: not null }
        && member.Freshness.Log is not { IsPrimary: true }
        && member is { Role.InRecovery: false, IsUp: true, Failures: 0 };

    private Readiness OfFollower(Member member)
    {
        var needed = Math.Max(history.Written(route.Settings.Session, _arrival), history.SeenOutside(member));
        return route.Settings.LeastPosition == 0 && route.Reads.FollowerAge is { } age && _arrival - Ticks(age) > needed
            ? Readiness.Ready
            : Readiness.Behind;
    }

    /// <summary>Also asks the primary for a new mark, if the standby needs one and may reach it in time.</summary>
    private Readiness ReadinessOf(Member standby, LagWatch? watch, long patience)
    {
        if (watch is null || standby.Freshness.Log is not { } log)
            return Readiness.Behind;
        var (now, least) = (session.Reactor.Now, route.Settings.LeastPosition);
        var needed = NeedOf(standby, log, watch, out var own);
        if (log.Covered > needed)
            return least <= log.Replayed || least <= watch.Primary?.Replayed ? Readiness.Ready : Readiness.Behind;

        // The long wait is only for a standby that has the client's own writes.
        if (_mayHoldLong && log.Covered <= own)
            patience = Math.Min(patience, Ticks(Config.Wait));
        if (now >= _since + patience || !log.Responds(now, patience) || log.IsBehind(now, patience))
            return Readiness.Behind;
        if (watch.MarkedAt > needed)
            return Readiness.Soon;
        if (watch.Primary is not { } primary || !primary.Responds(now, patience))
            return Readiness.Behind;
        primary.Want(needed);
        return Readiness.Soon;
    }

    /// <summary>The time before which the standby has to have every commit.</summary>
    /// <param name="own">The same without the data that the client has only read.</param>
    private long NeedOf(Member standby, HostLog log, LagWatch watch, out long own)
    {
        var lastMark = Math.Max(Progress.Never + 1, watch.MarkedAt) - 1;
        if (route.Settings.LeastPosition > log.Replayed)
            return own = _arrival;
        if (IsStrong)
            return own = _reads ? _arrival : Math.Min(_arrival, lastMark);

        // Without a primary there are no new marks, and no new commits that dcp could know of.
        var oldest = _arrival - Ticks(Config.MostLag);
        own = Math.Max(
            history.Written(route.Settings.Session, _arrival),
            watch.Primary is null ? Math.Min(oldest, lastMark) : oldest
        );
        return Math.Max(own, history.SeenOutside(standby));
    }

    private long Ticks(TimeSpan time) => session.Reactor.ToTicks(time);
}
