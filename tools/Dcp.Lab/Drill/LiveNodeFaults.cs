using Dcp.Cluster;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;

namespace Dcp.Lab.Drill;

/// <summary>
/// Injects one round's fault that leaves all nodes alive, and checks that <c>dcp cluster status</c> tells the truth
/// about it. Methods throw <see cref="ClusterException"/> if it does not.
/// </summary>
internal sealed class LiveNodeFaults(
    LabHosts hosts,
    ProbeController probe,
    TimeProvider clock,
    CancellationToken cancellation
) : IAsyncDisposable
{
    private const int LossPercent = 10;

    /// <summary>As in a tunnel. It spares TCP, whose segments a router would make smaller.</summary>
    private const int SmallMtu = 1400;

    private static readonly TimeSpan s_lossTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_attributeInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_flapTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_statusTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_repeatInterval = TimeSpan.FromSeconds(2);

    // An event that wrongly counted as a lost link, a rejection or a lost primary would move the VIP in these times.
    private static readonly TimeSpan s_linkReactionTime = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_admissionReactionTime = TimeSpan.FromSeconds(18);
    private static readonly TimeSpan s_primaryReactionTime = TimeSpan.FromSeconds(22);

    /// <summary>dcp lists a failed login for a minute.</summary>
    private static readonly TimeSpan s_problemLifetime = TimeSpan.FromSeconds(75);

    private readonly Stack<Func<Task>> _repairs = [];

    /// <summary>The time until status reported the fault; null if it did not have to.</summary>
    internal TimeSpan? TimeToStatus { get; private set; }

    /// <summary>A fault that the cluster must survive stays until <see cref="RepairAsync"/>.</summary>
    internal async Task InjectAsync(DrillFault fault, LabHost holder)
    {
        switch (fault)
        {
            case DrillFault.CablePulled:
                await PullCablesAsync([holder]);
                await ExpectProblemAsync($"{holder.Name} has no link");
                break;
            case DrillFault.NodeRejected:
                await RejectAsync([holder]);
                await hosts.Database.TerminateBackendsAsync(holder, cancellation);
                await ExpectProblemAsync($"the database rejects {holder.Name}");
                break;
            case DrillFault.PrimaryRejects:
                await RejectAsync([holder], hosts.Database.Primary);
                await hosts.Database.TerminateBackendsAsync(holder, cancellation);
                await ExpectProblemAsync($"only {holder.Name} has lost a primary");
                break;
            case DrillFault.PrimaryMissing:
                _repairs.Push(hosts.Database.StartPrimaryAsync);
                await hosts.Database.StopPrimaryAsync();
                await EndureAsync("no host is read-write", s_primaryReactionTime);
                break;
            case DrillFault.NodePaused:
                _repairs.Push(() => RunConsoleAsync(holder, "RESUME"));
                await RunConsoleAsync(holder, "PAUSE");
                await EndureAsync($"dcp on {holder.Name}: all databases are paused", TimeSpan.Zero);
                break;
            case DrillFault.AddressRemoved:
                await RemoveAddressAsync(holder);
                break;
            case DrillFault.DnsSilentMove:
                SilenceDns(hosts.Nodes);
                await WaitAsync(s_linkReactionTime);
                await new LabFaults(hosts).MoveAsync(null, cancellation);
                break;
            case DrillFault.DnsSilent:
                await EndureSilentDnsAsync(holder);
                break;
            case DrillFault.LinkFlap:
                await FlapLinkAsync(holder);
                break;
            case DrillFault.StalePassword:
                await WaitForEarlierProblemsAsync();
                await RepeatHarmlessAsync(FailToLogInAsync);
                break;
            case DrillFault.DatabaseFull:
                await WaitForEarlierProblemsAsync();
                _repairs.Push(probe.ReleaseDatabaseAsync);
                await RepeatHarmlessAsync(() => probe.FillDatabaseAsync(hosts.Database));
                break;
            case DrillFault.AllCablesPulled:
                await PullCablesAsync(hosts.Nodes);
                await EndureAsync($"{holder.Name} has no link", s_linkReactionTime);
                break;
            case DrillFault.AllRejected:
                await RejectAsync(hosts.Nodes);
                await EndureAsync($"the database rejects {holder.Name}", s_admissionReactionTime);
                break;
            case DrillFault.PacketLoss:
                await LosePacketsAsync(holder);
                break;
            case DrillFault.SmallMtu:
                await ShrinkMtuAndCutDatabaseAsync(holder);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(fault));
        }
    }

    internal async Task RepairAsync()
    {
        while (_repairs.TryPop(out var repair))
            await repair();
    }

    /// <summary>An interrupted drill leaves no fault behind.</summary>
    public async ValueTask DisposeAsync() => await RepairAsync();

    /// <summary>Each change of an attribute makes Pacemaker plan again, which could move a failed VIP.</summary>
    private async Task RemoveAddressAsync(LabHost node)
    {
        // Earlier rounds must not count, because repeated repairs move the VIP.
        PoolerRecord record = new(AgentContext.DefaultStateDirectory, ResourceNames.Vip(0));
        await RunAsync(node, ["rm", "-f", record.RepairsPath]);
        await new LabFaults(hosts).RemoveVipAsync(node);

        string[] update = ["attrd_updater", "--name", "drill-load"];
        _repairs.Push(() => RunAsync(node, [.. update, "--delete"]));
        for (var startedAt = clock.GetTimestamp(); clock.GetElapsedTime(startedAt) < s_linkReactionTime; )
        {
            await RunAsync(node, [.. update, "--update", $"{clock.GetTimestamp()}"]);
            await WaitAsync(s_attributeInterval);
        }
    }

    private Task PullCablesAsync(IReadOnlyList<LabHost> nodes)
    {
        _repairs.Push(() => SetLinksAsync(up: true));
        return SetLinksAsync(up: false);

        Task SetLinksAsync(bool up) => Task.WhenAll(nodes.Select(node => node.SetLinkAsync(up, LabNetwork.Clients)));
    }

    private async Task FlapLinkAsync(LabHost node)
    {
        await PullCablesAsync([node]);
        await WaitAsync(s_flapTime);
        await RepairAsync();
        await WaitAsync(s_linkReactionTime);
    }

    private async Task LosePacketsAsync(LabHost node)
    {
        await DropPacketsAsync(LabSwitch.DescribeLoss(node.Name, LossPercent));
        await WaitAsync(s_lossTime);
        await RepairAsync();
    }

    private async Task ShrinkMtuAndCutDatabaseAsync(LabHost node)
    {
        await DropPacketsAsync([$"meta l4proto udp ip length > {SmallMtu}"]);
        _repairs.Push(() => LabFaults.RepairAsync(node));
        await LabFaults.CutNetworkAsync(node, "db");
        await ExpectProblemAsync($"{node.Name} cannot reach any database");
    }

    private Task DropPacketsAsync(IReadOnlyList<string> conditions)
    {
        LabSwitch labSwitch = new(hosts.Lab);
        _repairs.Push(() => labSwitch.SetDroppedAsync([]));
        return labSwitch.SetDroppedAsync(conditions);
    }

    private Task RejectAsync(IReadOnlyList<LabHost> nodes, LabHost? onlyHost = null)
    {
        _repairs.Push(() => hosts.Database.SetRejectedAsync([]));
        return hosts.Database.SetRejectedAsync(nodes, onlyHost);
    }

    private async Task EndureSilentDnsAsync(LabHost node)
    {
        await WaitForEarlierProblemsAsync();
        SilenceDns([node]);
        await WaitAsync(s_admissionReactionTime);
        await ExpectNoProblemAsync();
    }

    private void SilenceDns(IReadOnlyList<LabHost> nodes)
    {
        foreach (var node in nodes)
        {
            var flag = DrillRunner.CreateFlagFile(hosts.Lab.GetSilentDnsFile(LabPlan.GetAddress(node.Name)));
            _repairs.Push(() => flag.DisposeAsync().AsTask());
        }
    }

    private async Task FailToLogInAsync()
    {
        string[] login = [ProductionSetup.StaleUser, LabPlan.DatabaseName, $"{hosts.Vip}", $"{LabPlan.PoolerPort}"];
        var result = await hosts.Client.RunAsync(
            [.. SelfCommand.Arguments, "lab", "sql", .. login, "select now()"],
            s_statusTimeout,
            cancellation
        );
        if (!result.Error.Contains("password authentication failed", StringComparison.Ordinal))
            throw new ClusterException($"the stale password was not rejected: {result.ErrorMessage}");
    }

    private async Task RepeatHarmlessAsync(Func<Task> step)
    {
        for (var startedAt = clock.GetTimestamp(); clock.GetElapsedTime(startedAt) < s_admissionReactionTime; )
        {
            await step();
            await WaitAsync(s_repeatInterval);
        }

        await ExpectNoProblemAsync();
    }

    /// <summary>Keeps a fault that no move can cure until Pacemaker knows of it, and then repairs it.</summary>
    private async Task EndureAsync(string problem, TimeSpan duration)
    {
        try
        {
            await Task.WhenAll(ExpectProblemAsync(problem), WaitAsync(duration));
        }
        finally
        {
            await RepairAsync();
        }
    }

    private async Task ExpectProblemAsync(string problem)
    {
        var startedAt = clock.GetTimestamp();
        var exitCode = 0;
        if (!await Polling.UntilAsync(IsReportedAsync, s_statusTimeout, clock, cancellation))
            throw new ClusterException($"status exits with {exitCode}, and does not report that {problem}");
        TimeToStatus = clock.GetElapsedTime(startedAt);

        async Task<bool> IsReportedAsync()
        {
            var status = await RunStatusAsync();
            exitCode = status.ExitCode;
            return !status.Ok && status.Output.Contains(problem, StringComparison.Ordinal);
        }
    }

    private static Task RunConsoleAsync(LabHost node, string command) =>
        RunAsync(node, [.. SelfCommand.Arguments, "admin", "--config", ClusterBundle.PoolerConfigPath, command]);

    private static async Task RunAsync(LabHost node, string[] command)
    {
        if (await node.RunAsync(command, s_statusTimeout) is { Ok: false } result)
            throw new ClusterException($"{string.Join(' ', command)} failed on {node.Name}: {result.ErrorMessage}");
    }

    private async Task WaitForEarlierProblemsAsync()
    {
        if (!await Polling.UntilAsync(async () => (await RunStatusAsync()).Ok, s_problemLifetime, clock, cancellation))
            await ExpectNoProblemAsync();
    }

    private async Task ExpectNoProblemAsync()
    {
        if (await RunStatusAsync() is { Ok: false } status)
            throw new ClusterException($"status raises a false alarm: {(status.Output + status.Error).Split('\n')[0]}");
    }

    private Task<ToolResult> RunStatusAsync() =>
        hosts.Nodes[0].RunAsync([.. SelfCommand.Arguments, "cluster", "status"], s_statusTimeout, cancellation);

    private Task WaitAsync(TimeSpan duration) => Task.Delay(duration, clock, cancellation);
}
