using Dcp.Server.Config;
using Dcp.Server.Targets.Checks;

namespace Dcp.Server.Targets;

/// <summary>Runs the checks of a set's members, each on one reactor, and passes the results to the set.</summary>
internal sealed class TargetChecks(TargetSet set, TargetServices services)
{
    /// <summary>Starts the checks of a member, if it should have some and has none yet. Under the set's lock.</summary>
    internal void Start(Member member)
    {
        if (set.IsStopped || member.EndPoint is not { } endPoint || member.Admin == AdminState.Maint)
            return;
        var entry = member.Entry;
        var reactor = services.Reactors[(int)(member.Key % (ulong)services.Reactors.Count)];
        var name = $"{set.Name}/{member.Name} {endPoint}";
        var call = new CheckCall(
            reactor,
            endPoint,
            entry.Target,
            entry.Check,
            services.Access(entry),
            entry.CheckProxy
        );
        if (member.Checks is null && member.Machine is { } machine)
        {
            member.Checks = new CheckLoop(
                reactor,
                name,
                () => AskAsync(member, machine, call),
                () => machine.NextDelay,
                Report
            );
            member.Checks.Start();
        }

        if (member.AgentChecks is not null || entry.Check.AgentPort is null)
            return;
        member.AgentChecks = new CheckLoop(
            reactor,
            $"{name} agent",
            () => AskAgentAsync(member, call),
            () => entry.Check.AgentInter,
            Report
        );
        member.AgentChecks.Start();

        void Report(Exception exception) => services.Log.InternalError(exception, name);
    }

    /// <summary>Stops the checks of a member. Under the set's lock.</summary>
    internal static void Stop(Member member)
    {
        member.Checks?.Stop();
        member.AgentChecks?.Stop();
        member.Checks = member.AgentChecks = null;
    }

    private async Task AskAsync(Member member, HealthMachine machine, CheckCall call)
    {
        var clock = services.Clock;
        var began = clock.GetTimestamp();
        var result = await RunAsync(
            call with
            {
                Access = services.Access(member.Entry),
                WasReady = machine.Report is { IsUp: true, Checks: > 0 },
                HidesTimeline = member.HidesTimeline,
            }
        );
        set.Observe(member, machine, result with { Took = clock.GetElapsedTime(began), At = clock.GetUtcNow() });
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

    private async Task AskAgentAsync(Member member, CheckCall call)
    {
        var clock = services.Clock;
        var began = clock.GetTimestamp();
        var (reply, result) = await AgentCheck.RunAsync(call);
        member.AgentResult = result with { Took = clock.GetElapsedTime(began), At = clock.GetUtcNow() };
        if (reply is not null)
            set.Observe(member, reply);
    }
}
