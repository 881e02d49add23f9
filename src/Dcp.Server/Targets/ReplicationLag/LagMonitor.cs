using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Targets;

/// <summary>
/// Asks a primary for its state, which becomes a <see cref="WalSample"/>, and its standbys for theirs. It asks all
/// hosts every lag_inter while clients read, and in between as soon as a read needs a later response. One poll serves
/// all reads that arrived before it was sent. It lives on the first reactor; <c>LagMonitor.Readers.cs</c> has the
/// members for other threads.
/// </summary>
internal sealed partial class LagMonitor
{
    /// <summary>Time after the last read for which the hosts are still polled.</summary>
    private static readonly TimeSpan s_activePeriod = TimeSpan.FromSeconds(3);

    /// <summary>A standby that lacks a sample is polled again after the sample's age divided by this.</summary>
    private const int BackoffDivisor = 4;

    /// <summary>Age of a sample before it gets a probe. On a busy primary, the next commit comes first.</summary>
    private static readonly TimeSpan s_probeDelay = TimeSpan.FromMilliseconds(2);

    private readonly Reactor _reactor;
    private readonly PoolerLog _log;
    private readonly WalSamples _samples = new();
    private readonly Dictionary<HostAddress, HostWalState> _hosts = [];
    private readonly Action _sendDuePolls;
    private ReactorTimer? _roundTimer;
    private ReactorTimer? _pollTimer;

    /// <summary>The shortest lag_inter of the entries, and their longest reads_wait in ticks.</summary>
    private TimeSpan _pollInterval;
    private long _maxReadWaitTicks;

    /// <summary>An entry has max_lag without reads, so its standbys have to be judged before any request.</summary>
    private bool _isAlwaysActive;

    internal LagMonitor(LagMonitorKey key, TargetServices services)
    {
        (Key, _reactor, _log, _sendDuePolls) = (key, services.Reactors[0], services.Log, SendDuePolls);
        _waitersByReactor = [.. services.Reactors.Select(reactor => new LagWaiters(reactor))];
        _pollSignal = new Signal(_reactor);
        _reactor.Post(() => RunInBackground(RunPollLoopAsync()));
    }

    internal LagMonitorKey Key { get; }

    /// <summary>Runs a task without awaiting it, and logs its failure.</summary>
    internal void RunInBackground(Task task) => _ = _log.WatchAsync(task, $"{Key.Hosts} lag");

    /// <summary>The address and the login for a host, from one of its entries.</summary>
    internal async Task<(ConnectRequest? Request, string? Problem)> CreateRequestAsync(HostWalState host)
    {
        var (set, target) = host.Subscribers[host.LoginFailures % host.Subscribers.Count];
        var (login, problem) = await set.Services.GetLagLogin!(target.Entry);
        return login is null
            ? (null, problem)
            : (new(_reactor, target, login, TimeLimit.PlusRoundTrips(WalPollConnection.ResponseTimeout)), null);
    }

    /// <summary>Applies a host's response to the samples and to the standbys' progress.</summary>
    /// <param name="isNewRole">The host has just logged in, or has another role or timeline.</param>
    internal void ApplyPosition(HostWalState host, bool isNewRole)
    {
        if (isNewRole)
            UpdatePrimary();
        var position = host.Position!.Value;
        if (!ReferenceEquals(host, _primary))
        {
            host.UpdateProgress(_samples);
            if (position.InRecovery && _maxReadWaitTicks > 0)
                _samples.CreateProbeIfNeeded(
                    position,
                    host.PassedProbe,
                    sampledBefore: _reactor.Now - _reactor.ToClockTicks(s_probeDelay)
                );
            return;
        }

        host.LastProbe?.CommitsHash ??= position.CommitsHash;
        _samples.Add(position, host.PolledAt, _reactor.Now + _reactor.ToClockTicks(position.FlushDelay));
        UpdateAllProgress();
        Volatile.Write(ref _sampledAt, host.PolledAt);
    }

    /// <summary>Notifies entries and readers of a host's response, and sends the polls that are due.</summary>
    /// <param name="hasRecovered">The host had failed to answer.</param>
    internal void NotifyUpdate(HostWalState host, bool isNewRole, bool hasRecovered)
    {
        if (isNewRole)
            EvaluateAll();
        foreach (var (set, target) in hasRecovered ? [.. host.Subscribers] : Array.Empty<(TargetSet, TargetState)>())
        {
            set.OnConnected(target);
            set.Services.OnTargetChanged?.Invoke(target);
        }

        SendDuePolls();
        NotifyWaiters();
    }

    /// <summary>Handles the end of a host's session.</summary>
    /// <param name="isNewFailure">The host has begun to fail.</param>
    internal void OnDisconnected(HostWalState host, bool isNewFailure)
    {
        if (isNewFailure && host.Subscribers is [var (set, target), ..])
        {
            var remedy = host.RejectsPolls
                ? "; dcp skips standbys with unknown lag (dcp help read-write-splitting)"
                : "";
            _log.Warn($"server {set.Name}/{target.Name} does not report its WAL position: {host.Error}{remedy}");
        }

        UpdatePrimary();
        if (host.RejectsPolls && _primary is null)
            _samples.Clear();
        UpdateAllProgress();
        EvaluateAll();
        NotifyWaiters();
    }

    /// <summary>
    /// Polls all hosts, evaluates the standbys, and schedules the next round while clients are reading.
    /// </summary>
    private void RunRound()
    {
        _roundTimer?.Cancel();
        Interlocked.Exchange(ref _setsChanged, 0);
        SyncHosts();
        var isActive = TargetSets.Length > 0 && (TryStayActive() || _isAlwaysActive);
        if (isActive)
        {
            _roundTimer = _reactor.Schedule(_hosts.Count > 0 ? _pollInterval : TimeSpan.FromSeconds(1), RunRound);
            foreach (var host in _hosts.Values.ToArray())
            {
                host.EnsureConnected();
                if (host.CanPoll)
                    host.Poll(isFullPoll: true);
            }
        }

        EvaluateAll(isActive);
        NotifyWaiters();
    }

    /// <summary>Finds the hosts of the current entries, and disconnects from the others.</summary>
    private void SyncHosts()
    {
        (_pollInterval, _maxReadWaitTicks, _isAlwaysActive) = (TimeSpan.MaxValue, 0, false);
        foreach (var host in _hosts.Values)
            host.Subscribers.Clear();
        foreach (var set in TargetSets)
        {
            foreach (var target in set.States)
                target.Lag.WalState = SyncHosts(set, target);
        }

        foreach (var (address, host) in _hosts)
        {
            if (host.Subscribers.Count == 0 && _hosts.Remove(address))
                host.Close();
        }

        UpdatePrimary();
    }

    private HostWalState? SyncHosts(TargetSet set, TargetState target)
    {
        if (target is not { Address: { } address, Entry.Lag: { } lagConfig, EffectiveAdminState: not AdminState.Maint })
            return null;
        _pollInterval = lagConfig.PollInterval < _pollInterval ? lagConfig.PollInterval : _pollInterval;
        _maxReadWaitTicks = Math.Max(
            _maxReadWaitTicks,
            _reactor.ToClockTicks(lagConfig.CatchUpTimeout ?? TimeSpan.Zero)
        );
        _isAlwaysActive |= lagConfig.CatchUpTimeout is null;
        if (!_hosts.TryGetValue(address, out var host))
            _hosts[address] = host = new HostWalState(this, _reactor);
        host.Subscribers.Add((set, target));
        return host;
    }

    /// <summary>
    /// Sends the polls that readers wait for. A host that does not respond delays none of the others.
    /// </summary>
    private void SendDuePolls()
    {
        var (now, nextDueAt) = (_reactor.Clock.GetTimestamp(), long.MaxValue);
        foreach (var host in _hosts.Values)
        {
            var probe = GetProbe(host);
            var dueAt =
                !host.CanPoll ? long.MaxValue
                : host.NeedsPoll || (probe is not null && probe != host.LastProbe) ? now
                : GetNextPollAt(host, now);
            // The full poll shows why a standby is slow.
            if (dueAt <= now)
                host.Poll(
                    isFullPoll: probe is null && host.Progress.OldestMissingSampleAt < now - (_maxReadWaitTicks / 2),
                    probe
                );
            else
                nextDueAt = Math.Min(nextDueAt, dueAt);
        }

        if (nextDueAt != long.MaxValue && _pollTimer is not { IsPending: true })
            _pollTimer = _reactor.Schedule(
                _reactor.Elapsed(now, nextDueAt) + TimeSpan.FromMicroseconds(100),
                _sendDuePolls
            );
    }

    /// <summary>The primary answers a probe first, and then the standbys do until they pass it.</summary>
    private CommitProbe? GetProbe(HostWalState host) =>
        ReferenceEquals(host, _primary)
            ? _samples.Probe is { CommitsHash: null } probe
                ? probe
                : null
            : host.Position is { InRecovery: true } position
                ? _samples.GetProbe(position, host.PassedProbe)
                : null;

    /// <summary>
    /// The time of the next poll to a standby that lacks a sample. Even without waiting readers, it is polled for up to
    /// reads_wait, to learn whether later reads should wait for it.
    /// </summary>
    private long GetNextPollAt(HostWalState standby, long now) =>
        standby.Progress.OldestMissingSampleAt is not { } since || (now - since >= _maxReadWaitTicks && !HasWaiters)
            ? long.MaxValue
        : standby.PolledAt <= since ? now
        : standby.PolledAt + ((standby.PolledAt - since) / BackoffDivisor);

    /// <summary>
    /// Finds the primary whose samples are used. Of two primaries, the higher timeline wins. On a tie there is no
    /// primary, unless both are the same server, or addresses of the same host name.
    /// </summary>
    private void UpdatePrimary()
    {
        var primaries = _hosts.Values.Where(host => host.Position is { InRecovery: false }).ToArray();
        var newestPrimaries = Array.FindAll(primaries, candidate =>
            Array.TrueForAll(primaries, other => Outranks(candidate, other))
        );
        var primary = newestPrimaries.Contains(_primary) ? _primary : newestPrimaries.FirstOrDefault();
        if (!ReferenceEquals(primary, _primary))
            _samples.StartNewEpoch();
        _primary = primary;
        foreach (var host in _hosts.Values)
            host.IsPrimary = newestPrimaries.Contains(host);
        _isUnsupported =
            _hosts.Values.Any(host => host.RejectsPolls)
            && (primary is null || _hosts.Values.All(host => host.RejectsPolls || host.IsPrimary));

        static bool Outranks(HostWalState candidate, HostWalState other) =>
            candidate.Position?.SystemId == other.Position?.SystemId
            && (
                candidate.Position?.Timeline == other.Position?.Timeline
                    ? candidate.StartTime == other.StartTime
                        || candidate.Subscribers[0].Target.Entry.Target == other.Subscribers[0].Target.Entry.Target
                    : candidate.Position?.Timeline > other.Position?.Timeline
            );
    }

    private void UpdateAllProgress()
    {
        foreach (var host in _hosts.Values)
            host.UpdateProgress(_samples);
    }

    private void EvaluateAll(bool isActive = true)
    {
        foreach (var host in _hosts.Values)
        {
            foreach (var (set, target) in host.Subscribers)
                LagEvaluator.Apply(set, target, isActive ? host : null, _samples.PrimaryPosition, _reactor);
        }
    }
}
