using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Targets.Checks;

namespace Dcp.Server.Targets;

/// <summary>
/// Checks one address for all members that share it. Each round gives every member one result. That takes one check,
/// for which the members provide their databases in turn, and another one for each group of databases that answers
/// differently. Runs on one reactor; its members may be called from any thread.
/// </summary>
internal sealed class SharedCheck
{
    private readonly Reactor _reactor;
    private readonly PoolerLog _log;
    private readonly string _name;
    private readonly List<CheckedMember> _members = [];
    private readonly CheckLoop? _checks;
    private readonly CheckLoop? _agentChecks;

    /// <summary>The checks for the members that are due; null before the first round.</summary>
    private Task? _running;
    private (AgentReply? Reply, CheckResult Result)? _agent;
    private long _turns;

    /// <summary>The first member lends the checks its name.</summary>
    internal SharedCheck(CheckKey key, TargetSet set, Member first)
    {
        var services = set.Services;
        (Key, _log, _name) = (key, services.Log, $"{set.Name}/{first.Name} {key.EndPoint}");
        _reactor = services.Reactors[(int)(first.Key % (ulong)services.Reactors.Count)];
        if (key.Config.IsOn)
            _checks = new CheckLoop(_reactor, _name, RunRoundAsync, NextDelay, Report);
        if (key.Config.AgentPort is not null)
            _agentChecks = new CheckLoop(
                _reactor,
                $"{_name} agent",
                AskAgentAsync,
                () => key.Config.AgentInter,
                Report
            );
    }

    internal CheckKey Key { get; }

    /// <summary>Adds a member. Its first result does not wait for the next round.</summary>
    internal void Add(CheckedMember member) =>
        _reactor.Post(() =>
        {
            _members.Add(member);
            if (_running is not null)
                _ = _log.WatchAsync(CheckDueAsync(), _name);
            if (_agent is var (reply, result))
                member.Observe(reply, result);
        });

    internal void Remove(CheckedMember member) => _reactor.Post(() => _members.Remove(member));

    /// <summary>Starts the rounds, after the first member was added.</summary>
    internal void Start()
    {
        _checks?.Start();
        _agentChecks?.Start();
    }

    internal void Stop()
    {
        _checks?.Stop();
        _agentChecks?.Stop();
    }

    /// <summary>Gives this member the next turn, which begins early as <see cref="CheckLoop.Hurry"/> allows.</summary>
    internal void Hurry(CheckedMember member)
    {
        _reactor.Post(() => member.Turn = 0);
        _checks?.Hurry();
    }

    /// <summary>Runs one check, within its time limit. Does not throw, whatever the target does.</summary>
    private static Task<CheckResult> RunAsync(CheckCall call) =>
        call.Config.Method.Kind switch
        {
            CheckKind.Pgsql => PgsqlCheck.RunAsync(call),
            CheckKind.Query => QueryCheck.RunAsync(call),
            CheckKind.Http => HttpCheck.RunAsync(call),
            _ => ConnectAsync(call),
        };

    /// <summary>Succeeds if the target accepts a connection.</summary>
    private static async Task<CheckResult> ConnectAsync(CheckCall call)
    {
        var (line, failure) = await CheckLine.OpenAsync(call);
        line?.Dispose();
        return failure ?? CheckResult.Pass("L4OK");
    }

    private void Report(Exception exception) => _log.InternalError(exception, _name);

    private TimeSpan NextDelay() => _members.Min(member => member.Machine?.NextDelay) ?? Key.Config.Inter;

    private Task RunRoundAsync()
    {
        _members.ForEach(member => member.IsDue = true);
        return CheckDueAsync();
    }

    private Task CheckDueAsync() => _running is { IsCompleted: false } ? _running : _running = CheckInTurnAsync();

    /// <summary>Runs one check at a time, so that many databases cause no burst of logins.</summary>
    private async Task CheckInTurnAsync()
    {
        while (_members.Where(member => member.IsDue).MinBy(member => (member.LacksDatabase, member.Turn)) is { } next)
        {
            next.Turn = ++_turns;
            var access = next.Access with { AskRole = _members.Exists(member => member.AsksRole) };
            var call = CallWith(access) with { WasReady = next.WasReady, HidesTimeline = next.HidesTimeline };
            var began = _reactor.Clock.GetTimestamp();
            var result = Timed(await RunAsync(call), began);
            next.OnOwnResult(result);
            foreach (var member in _members)
            {
                if (member.IsDue && (member == next || member.Accepts(next, call, result)))
                    member.Observe(result);
            }
        }
    }

    private async Task AskAgentAsync()
    {
        if (_members is not [var first, ..])
            return;
        var began = _reactor.Clock.GetTimestamp();
        var (reply, result) = await AgentCheck.RunAsync(CallWith(first.Access));
        _agent = (reply, result = Timed(result, began));
        foreach (var member in _members)
            member.Observe(reply, result);
    }

    private CheckCall CallWith(CheckAccess access) =>
        new(_reactor, Key.EndPoint, Key.Target, Key.Config, access, Key.Proxy);

    private CheckResult Timed(CheckResult result, long began) =>
        result with
        {
            Took = _reactor.Clock.GetElapsedTime(began),
            At = _reactor.Clock.GetUtcNow(),
        };
}
