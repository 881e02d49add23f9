using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;

namespace Dcp.Server.Targets;

/// <summary>
/// Asks a primary for its state, which becomes a <see cref="Mark"/>, and its standbys for theirs. It asks all hosts
/// every lag_inter while clients read, and in between as soon as a read needs a later answer. One question serves all
/// reads that arrived before it was sent. It lives on the first reactor; <c>LagWatch.Readers.cs</c> has the members for
/// other threads.
/// </summary>
internal sealed partial class LagWatch
{
    /// <summary>Time after the last read for which the hosts are still asked.</summary>
    private static readonly TimeSpan s_awake = TimeSpan.FromSeconds(3);

    /// <summary>A standby that lacks a mark is asked again after this part of the mark's age.</summary>
    private const int Backoff = 4;

    /// <summary>Age of a mark before it gets a probe. On a busy primary, the next commit comes first.</summary>
    private static readonly TimeSpan s_probeDelay = TimeSpan.FromMilliseconds(2);

    private readonly Reactor _reactor;
    private readonly PoolerLog _log;
    private readonly Marks _marks = new();
    private readonly Dictionary<EndPoint, HostLog> _hosts = [];
    private readonly Action _step;
    private ReactorTimer? _round;
    private ReactorTimer? _poll;

    /// <summary>The shortest lag_inter of the entries, and their longest reads_wait in ticks.</summary>
    private TimeSpan _inter;
    private long _patience;

    /// <summary>An entry has max_lag without reads, so its standbys have to be judged before any request.</summary>
    private bool _isSleepless;

    internal LagWatch(string hosts, TargetServices services)
    {
        (Hosts, _reactor, _log, _step) = (hosts, services.Reactors[0], services.Log, Step);
        _waiters = [.. services.Reactors.Select(reactor => new LagWaiters(reactor))];
        _poke = new Signal(_reactor);
        _reactor.Post(() => Run(StepOnAsync()));
    }

    internal string Hosts { get; }

    /// <summary>Lets a task run on its own.</summary>
    internal void Run(Task task) => _ = _log.WatchAsync(task, $"{Hosts} lag");

    /// <summary>The address and the login for a host, from one of its entries.</summary>
    internal async Task<(CheckCall? Call, string? Problem)> CallAsync(HostLog host)
    {
        var (set, member) = host.Users[host.Failures % host.Users.Count];
        var (access, problem) = await set.Services.LagAccess!(member.Entry);
        var check = member.Entry.Check with { Method = new CheckMethod(CheckKind.Query), Timeout = LogSession.Limit };
        return (access is null ? null : new(_reactor, member.EndPoint!, member.Entry.Target, check, access), problem);
    }

    /// <summary>Applies a host's answer to the marks and to the standbys' progress.</summary>
    /// <param name="isNew">The host has just logged in, or has another role or timeline.</param>
    internal void Learn(HostLog host, bool isNew)
    {
        if (isNew)
            FindPrimary();
        var position = host.Position!.Value;
        if (!ReferenceEquals(host, _primary))
        {
            host.Compare(_marks);
            if (position.InRecovery && _patience > 0)
                _marks.ConsiderProbe(position, host.Passed, before: _reactor.Now - _reactor.ToTicks(s_probeDelay));
            return;
        }

        host.Probe?.Commits ??= position.Commits;
        _marks.Add(position, host.AskedAt, _reactor.Now + _reactor.ToTicks(position.FlushDelay));
        CompareAll();
        Volatile.Write(ref _markedAt, host.AskedAt);
    }

    /// <summary>Tells entries and readers of a host's answer, and asks the next questions.</summary>
    /// <param name="isBack">The host had failed to answer.</param>
    internal void Announce(HostLog host, bool isNew, bool isBack)
    {
        if (isNew)
            JudgeAll();
        foreach (var (set, member) in isBack ? [.. host.Users] : Array.Empty<(TargetSet, Member)>())
        {
            set.Reached(member);
            set.Services.Changed?.Invoke(member);
        }

        Step();
        Notify();
    }

    /// <summary>Handles the end of a host's session.</summary>
    /// <param name="isNew">The host has begun to fail.</param>
    internal void Lost(HostLog host, bool isNew)
    {
        if (isNew && host.Users is [var (set, member), ..])
        {
            var remedy = host.IsRefusing ? "; dcp skips standbys with unknown lag (dcp help read-write-splitting)" : "";
            _log.Warn($"server {set.Name}/{member.Name} does not report its WAL position: {host.Silence}{remedy}");
        }

        FindPrimary();
        if (host.IsRefusing && _primary is null)
            _marks.Clear();
        CompareAll();
        JudgeAll();
        Notify();
    }

    /// <summary>Asks all hosts, judges the standbys, and plans the next round unless no client reads.</summary>
    private void Round()
    {
        _round?.Cancel();
        Interlocked.Exchange(ref _hasOtherSets, 0);
        Link();
        var isAwake = Sets.Length > 0 && (StaysAwake() || _isSleepless);
        if (isAwake)
        {
            _round = _reactor.Schedule(_hosts.Count > 0 ? _inter : TimeSpan.FromSeconds(1), Round);
            foreach (var host in _hosts.Values.ToArray())
            {
                host.Connect();
                if (host.CanAsk)
                    host.Ask(isWhole: true);
            }
        }

        JudgeAll(isAwake);
        Notify();
    }

    /// <summary>Finds the hosts of the present entries, and disconnects from the others.</summary>
    private void Link()
    {
        (_inter, _patience, _isSleepless) = (TimeSpan.MaxValue, 0, false);
        foreach (var host in _hosts.Values)
            host.Users.Clear();
        foreach (var set in Sets)
        {
            foreach (var member in set.Members)
                member.Freshness.Log = Link(set, member);
        }

        foreach (var (endPoint, host) in _hosts)
        {
            if (host.Users.Count == 0 && _hosts.Remove(endPoint))
                host.Close();
        }

        FindPrimary();
    }

    private HostLog? Link(TargetSet set, Member member)
    {
        if (member is not { EndPoint: { } endPoint, Entry.Lag: { } lag, Wanted: not AdminState.Maint })
            return null;
        _inter = lag.Inter < _inter ? lag.Inter : _inter;
        _patience = Math.Max(_patience, _reactor.ToTicks(lag.Wait ?? TimeSpan.Zero));
        _isSleepless |= lag.Wait is null;
        if (!_hosts.TryGetValue(endPoint, out var host))
            _hosts[endPoint] = host = new HostLog(this, _reactor);
        host.Users.Add((set, member));
        return host;
    }

    /// <summary>
    /// Sends the questions that readers wait for. A host that does not respond delays none of the others.
    /// </summary>
    private void Step()
    {
        var (now, next) = (_reactor.Clock.GetTimestamp(), long.MaxValue);
        foreach (var host in _hosts.Values)
        {
            var probe = ProbeFor(host);
            var due =
                !host.CanAsk ? long.MaxValue
                : host.IsWanted || (probe is not null && probe != host.Probe) ? now
                : DueOf(host, now);
            // The whole question shows why a standby is slow.
            if (due <= now)
                host.Ask(isWhole: probe is null && host.Progress.MissingSince < now - (_patience / 2), probe);
            else
                next = Math.Min(next, due);
        }

        if (next != long.MaxValue && _poll is not { IsPending: true })
            _poll = _reactor.Schedule(_reactor.Elapsed(now, next) + TimeSpan.FromMicroseconds(100), _step);
    }

    /// <summary>The primary answers a probe first, and then the standbys do until they pass it.</summary>
    private CommitProbe? ProbeFor(HostLog host) =>
        ReferenceEquals(host, _primary)
            ? _marks.Probe is { Commits: null } probe
                ? probe
                : null
            : host.Position is { InRecovery: true } position
                ? _marks.ProbeFor(position, host.Passed)
                : null;

    /// <summary>
    /// The time of the next question to a standby that lacks a mark. Without waiting readers, it is still asked for a
    /// moment, which shows whether the next ones should wait.
    /// </summary>
    private long DueOf(HostLog standby, long now) =>
        standby.Progress.MissingSince is not { } since || (now - since >= _patience && !HasWaiters) ? long.MaxValue
        : standby.AskedAt <= since ? now
        : standby.AskedAt + ((standby.AskedAt - since) / Backoff);

    /// <summary>
    /// Finds the primary whose marks are used. If two hosts claim to be it, that is the one with the higher timeline.
    /// If that does not decide, there is none, unless they are addresses of one name.
    /// </summary>
    private void FindPrimary()
    {
        var claims = _hosts.Values.Where(host => host.Position is { InRecovery: false }).ToArray();
        var best = Array.FindAll(claims, one => Array.TrueForAll(claims, other => Prevails(one, other)));
        var primary = best.Contains(_primary) ? _primary : best.FirstOrDefault();
        if (!ReferenceEquals(primary, _primary))
            _marks.Interrupt();
        _primary = primary;
        foreach (var host in _hosts.Values)
            host.IsPrimary = best.Contains(host);
        _isRefused =
            _hosts.Values.Any(host => host.IsRefusing)
            && (primary is null || _hosts.Values.All(host => host.IsRefusing || host.IsPrimary));

        static bool Prevails(HostLog one, HostLog other) =>
            one.Position?.System == other.Position?.System
            && (
                one.Position?.Timeline == other.Position?.Timeline
                    ? one.Users[0].Member.Entry.Target == other.Users[0].Member.Entry.Target
                    : one.Position?.Timeline > other.Position?.Timeline
            );
    }

    private void CompareAll()
    {
        foreach (var host in _hosts.Values)
            host.Compare(_marks);
    }

    private void JudgeAll(bool isAwake = true)
    {
        foreach (var host in _hosts.Values)
        {
            foreach (var (set, member) in host.Users)
                LagJudge.Apply(set, member, isAwake ? host : null, _marks.Primary, _reactor);
        }
    }
}
