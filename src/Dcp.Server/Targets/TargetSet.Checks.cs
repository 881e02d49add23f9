using System.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <content>The members and their state: configuration, names, health checks, and operators' commands.</content>
internal sealed partial class TargetSet
{
    /// <summary>Time limit of a new connection for the lookup of a name that was known before.</summary>
    private static readonly TimeSpan s_longestLookup = TimeSpan.FromSeconds(2);

    private readonly TargetServices _services;
    private Task? _resolving;
    private bool _hasNames;
    private long? _resolvedAt;
    private bool _isStarted;

    /// <summary>
    /// Applies a changed configuration. Members whose target is unchanged keep their state and connections.
    /// </summary>
    internal void Configure(BalanceChoice choice, IReadOnlyList<TargetEntry> entries, bool allBackups)
    {
        lock (_gate)
        {
            Choice = choice;
            _allBackups = allBackups;
            _entries = entries;
            _hasNames = entries.Any(entry => !entry.Target.IsUnix && !IPAddress.TryParse(entry.Target.Host, out _));
            List<Member> members = [];
            foreach (var entry in entries)
            {
                var known = Same(entry, entries);
                foreach (var member in known)
                {
                    if (member.Configure(entry))
                        _services.Checks.Stop(member);
                }

                members.AddRange(known.Length > 0 ? known : [New(entry, FixedAddress(entry.Target))]);
            }

            Replace(members);
        }

        _services.Watches?.Leave(this, isAlways: false);
    }

    /// <summary>The checks were stopped for good.</summary>
    internal bool IsStopped { get; private set; }

    internal LagMeasuring Lag { get; }

    internal TargetServices Services => _services;

    internal bool WantsRole => _attrs != SessionAttrs.Any;

    internal bool WantsPrimary => _attrs is SessionAttrs.Primary or SessionAttrs.ReadWrite;

    /// <summary>Starts the checks. Any thread; only once.</summary>
    internal void Start()
    {
        lock (_gate)
        {
            _isStarted = true;
            foreach (var member in _members)
                _services.Checks.Start(this, member);
        }

        if (_hasNames && _entries.Any(entry => entry.Check.IsOn))
            _ = RefreshAsync();
    }

    internal void Stop()
    {
        lock (_gate)
        {
            IsStopped = true;
            Array.ForEach(_members, _services.Checks.Stop);
        }

        Lag.Stop();
    }

    /// <summary>
    /// Updates the members to the present addresses of their names, if the last lookup is too old. Callers wait for an
    /// unresponsive name server only the first time. Later, the old addresses are used.
    /// </summary>
    internal Task RefreshAsync()
    {
        if (!_hasNames)
            return Task.CompletedTask;
        lock (_gate)
        {
            if (_resolving is null or { IsCompleted: true })
                _resolving = ResolveAsync();
            return _resolvedAt is null || _resolving.IsCompleted ? _resolving : WaitAsync(_resolving);
        }

        async Task WaitAsync(Task resolving) =>
            await resolving.WaitAsync(s_longestLookup, Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Updates the members of names that are checked or have connections, and measures lag. Called often.
    /// </summary>
    internal void Care()
    {
        Lag.Care();
        if (!_hasNames || !_isStarted || IsStopped)
            return;
        var isOld = _resolvedAt is { } at && Clock.GetElapsedTime(at) > _services.Resolver.MaxTtl;
        if (_entries.Any(entry => entry.Check.IsOn) || (isOld && Array.Exists(_members, member => member.Active > 0)))
            _ = RefreshAsync();
    }

    /// <summary>
    /// Changes the state or weight of a target, for all its addresses. False if there is no such name.
    /// </summary>
    internal bool Set(string name, AdminState? state, Func<TargetEntry, double>? weight)
    {
        var changed = Array.FindAll(_members, member => member.Name == name);
        lock (_gate)
        {
            foreach (var member in changed)
            {
                if (weight is not null)
                {
                    member.GivenWeight = weight(member.Entry);
                    IsSettling = true;
                }

                if (state is not { } wanted || wanted == member.Admin)
                    continue;
                if (wanted == AdminState.Ready)
                    CameBack(member);
                member.Admin = wanted;
                // A host in maintenance does not count as a newer primary.
                if (wanted == AdminState.Maint)
                {
                    _services.Checks.Stop(member);
                    Known.Forget(member);
                }
                else
                    _services.Checks.Start(this, member);
            }

            See();
        }

        foreach (var member in changed)
            _services.Changed?.Invoke(member);
        return changed.Length > 0;
    }

    private static EndPoint? FixedAddress(Target target) =>
        (EndPoint?)target.SocketEndPoint
        ?? (IPAddress.TryParse(target.Host, out var address) ? new IPEndPoint(address, target.Port) : null);

    /// <param name="other">Another address of the target. What an operator has set holds for all of them.</param>
    private Member New(TargetEntry entry, EndPoint? endPoint, Member? other = null)
    {
        Member member = new(entry, endPoint, Clock, Known);
        if (other is not null)
            (member.Admin, member.GivenWeight) = (other.Admin, other.GivenWeight);
        return member;
    }

    /// <summary>
    /// The existing members for an entry. A member may have had another name, because a host's name includes the port
    /// while there are two entries with the same host. Under the lock.
    /// </summary>
    private Member[] Same(TargetEntry entry, IReadOnlyList<TargetEntry> entries)
    {
        var there = Array.FindAll(_members, member => member.Entry.Target == entry.Target);
        var named = Array.FindAll(there, member => member.Name == entry.Name);
        return named.Length > 0
            ? named
            : Array.FindAll(there, member => !entries.Any(other => other.Name == member.Name));
    }

    /// <summary>Replaces the list of members. Under the lock.</summary>
    private void Replace(List<Member> members)
    {
        foreach (var gone in _members.Except(members))
            _services.Checks.Stop(gone);
        if (_isStarted)
        {
            foreach (var member in members)
                _services.Checks.Start(this, member);
        }

        if (_candidates.Length < members.Count)
            _candidates = new Candidate[members.Count];
        if (_members.Length > 0 && members.Except(_members).Any())
            IsSettling = true;
        Volatile.Write(ref _members, [.. members]);
        Known.Configure(_attrs, members);
        See();
    }

    private async Task ResolveAsync()
    {
        var entries = _entries;
        var found = await Task.WhenAll(entries.Select(entry => _services.Resolver.ResolveAsync(entry.Target).AsTask()))
            .ConfigureAwait(false);
        lock (_gate)
        {
            _resolvedAt = Clock.GetTimestamp();
            if (!ReferenceEquals(entries, _entries))
                return;
            var before = _members.ToLookup(member => member.Name);
            List<Member> members = [];
            foreach (var (entry, endPoints) in entries.Zip(found))
            {
                // If a lookup fails now, the name keeps its old addresses.
                Member[] known = [.. before[entry.Name].Where(member => ReferenceEquals(member.Entry, entry))];
                if (endPoints.Count == 0)
                    members.AddRange(known);
                else
                    members.AddRange(
                        endPoints
                            .Distinct()
                            .Select(endPoint =>
                                Array.Find(known, member => endPoint.Equals(member.EndPoint))
                                ?? New(entry, endPoint, known.FirstOrDefault())
                            )
                    );
            }

            if (members.SequenceEqual(_members))
                return;
            Member[] gone = [.. _members.Except(members).Where(member => member.EndPoint is not null)];
            Replace(members);
            if (gone.Length > 0 && _services.Gone is { } leave)
                _services.Reactors[0].Post(() => Array.ForEach(gone, leave));
        }
    }

    /// <summary>Handles the result of a check.</summary>
    internal void Observe(Member member, HealthMachine machine, CheckResult result)
    {
        // The result is ignored if the member was taken out of service or got another kind of check meanwhile.
        if (member.Admin == AdminState.Maint || !ReferenceEquals(machine, member.Machine))
            return;
        var wasFailing = machine.Report.Last is { Passed: false };
        var change = machine.Observe(result);
        member.HidesTimeline |= result.HidesTimeline;
        var isNews = result.Facts is { } facts ? Learn(member, facts) : wasFailing && result.Passed && Forget(member);
        if (result.Passed)
            isNews |= Leaving(member, result.IsLeaving, $"{result.Code} {result.Info}");
        if (change == HealthChange.WentUp)
        {
            lock (_gate)
            {
                CameBack(member);
                member.Failures = 0;
                member.AvoidUntil = 0;
            }
        }

        if (change != HealthChange.None)
        {
            See();
            if (member.Successor is null)
                TargetLog.Tell(_services.Log, this, member, result);
        }

        if (change != HealthChange.None || isNews)
            _services.Changed?.Invoke(member);
        if (result.Facts is not { Role.ReadOnly: var isReadOnly })
            return;
        var wasReadOnly = member.IsReadOnlyByDefault;
        member.IsReadOnlyByDefault = isReadOnly;
        if (wasReadOnly is { } before && before != isReadOnly)
            _services.Reconfigured?.Invoke();
    }

    /// <summary>Notes the facts that a host has reported. True if they are new.</summary>
    internal bool Learn(Member member, HostFacts facts)
    {
        var before = member.Facts;
        var isNews = Known.Learn(member, facts);
        TargetLog.LogRole(_services.Log, this, member, before?.Role);
        if (isNews)
            See();
        return isNews;
    }

    /// <summary>Forgets the facts about a host, because they may have changed. True if there were any.</summary>
    private bool Forget(Member member)
    {
        if (member.Facts is null)
            return false;
        Known.Forget(member);
        See();
        return true;
    }

    /// <summary>
    /// Notes whether a member has announced its shutdown. True if that is new. A single address is never drained: there
    /// is no other, and it may be a proxy in front of many nodes, of which only one is shutting down.
    /// </summary>
    private bool Leaving(Member member, bool isLeaving, string reason)
    {
        lock (_gate)
        {
            isLeaving &= _members.Length > 1;
            if (member.IsLeaving == isLeaving)
                return false;
            member.IsLeaving = isLeaving;
            if (!isLeaving)
                CameBack(member);
            See();
        }

        _services.Log.TargetLeaving($"{Name}/{member.Name}", isLeaving ? "DRAIN" : "READY", reason, member.Active);
        return true;
    }

    /// <summary>Handles a reply of a member's agent.</summary>
    internal void Observe(Member member, AgentReply reply)
    {
        var (wasUp, wasOpen, hadRoom) = (member.IsUp, member.IsOpen, member.HasRoom);
        member.Agent = reply.After(member.Agent);
        if (wasUp == member.IsUp && wasOpen == member.IsOpen)
        {
            // Clients may be waiting for the room.
            if (!hadRoom && member.HasRoom)
                _services.Changed?.Invoke(member);
            return;
        }

        if (member.IsOpen)
        {
            lock (_gate)
                CameBack(member);
        }

        See();
        _services.Log.TargetByAgent(
            $"{Name}/{member.Name}",
            member.IsUp
                ? member.IsOpen
                    ? "UP"
                    : "DRAIN"
                : "DOWN"
        );
        _services.Changed?.Invoke(member);
    }

    /// <summary>Updates the times for up and down after a change, which may affect several members.</summary>
    private void See()
    {
        lock (_gate)
        {
            foreach (var member in _members)
                member.See();
            Uptime.See(Array.Exists(_members, member => member.IsOpen));
        }
    }
}
