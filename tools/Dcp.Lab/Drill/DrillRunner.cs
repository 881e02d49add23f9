using Dcp.Cluster;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Lab.Drill;

/// <summary>
/// Injects faults one at a time, on the host that holds the VIP or on the database, and checks what the clients
/// observed. The cluster must be stable before and after each fault. Times are reported but not checked, because they
/// depend on the machine's load.
/// </summary>
internal sealed class DrillRunner(LabHosts hosts, Action<string> log, TimeProvider clock)
{
    private static readonly TimeSpan s_settleTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan s_recoveryTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan s_restartTimeout = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan s_moveTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxSuccessAgeFloor = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_failoverClientTimeout = TimeSpan.FromSeconds(5);

    // While dcp holds a request, a client that timed out early would only hide the outcome of its transaction.
    private static readonly TimeSpan s_waitingClientTimeout = TimeSpan.FromSeconds(60);

    private readonly LabFaults _faults = new(hosts);
    private readonly List<DrillRound> _rounds = [];
    private TimeSpan _connectTimeout = DrillPlan.DefaultConnectTimeout;
    private int _busyProcessCount;

    /// <summary>The completed rounds.</summary>
    internal DrillReport Report =>
        new(hosts.Info.Nodes, hosts.Info.TokenMs, _busyProcessCount, DrillSummary.From(_rounds), _rounds);

    /// <summary>
    /// The time during which fencing is refused. It is longer than failure detection takes, so an unsafe failover would
    /// happen within it.
    /// </summary>
    private TimeSpan FencingRefusalTime =>
        CorosyncTiming.For(hosts.Info.Nodes, hosts.Info.TokenMs).DetectionTime
        + TimeSpan.FromSeconds(HostKind.Virtual.FencingDelaySeconds + 4);

    /// <summary>Maximum age of a success that still proves the outage is over.</summary>
    private TimeSpan MaxSuccessAge => TimeSpan.FromTicks(Math.Max(s_maxSuccessAgeFloor.Ticks, _connectTimeout.Ticks));

    internal async Task RunAsync(DrillPlan plan, CancellationToken cancellation)
    {
        _busyProcessCount = plan.BusyProcessCount;
        await hosts.Database.RestoreStandbyAsync(cancellation);
        await using var probe = await ProbeController.StartAsync(hosts, plan.Port);
        await using var busyLoad = await BusyLoad.StartAsync(hosts.Lab, plan.BusyProcessCount);
        _connectTimeout = plan.ConnectTimeout;
        for (var i = 0; i < plan.RoundCount; i++)
        {
            var round = await RunRoundAsync(probe, plan.Faults[i % plan.Faults.Count], cancellation);
            log(
                $"{round.Fault} on {round.Host}: {round.StallMs:0} ms without a commit, "
                    + $"{round.Errors.Requests} requests and {round.Errors.Connect} connection attempts failed"
                    + string.Concat(round.Violations.Select(text => $"; VIOLATION: {text}"))
            );
            _rounds.Add(round);
            if (!round.IsMended)
                break;
        }
    }

    private async Task<DrillRound> RunRoundAsync(
        ProbeController probe,
        DrillFault fault,
        CancellationToken cancellation
    )
    {
        await hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);
        var vipHolder = hosts.GetVipHolders()[0];
        var faultHost = fault.HitsDatabase() ? hosts.Database.Primary : vipHolder;
        await BeginRoundAsync(probe, fault, cancellation);
        var fencingCountBefore = FenceEvent.Read(hosts.Lab).Count;
        var logLinesBefore = hosts.Database.CountLogLines();
        await using MoveCounter moves = new(hosts, clock);
        await using LiveNodeFaults liveFaults = new(hosts, probe, clock, cancellation);
        List<string> violations = [];
        List<string> failures = [];
        bool canConnect;
        bool hasCommitted;
        ProbeReport outageReport;

        try
        {
            // A lab node boots in a second and resets its old connections, which would release their locks too early.
            await using var bootDelay = CreateFlagFile(hosts.Lab.DelayBootFile);
            if (fault == DrillFault.FencingRefused)
                await IsolateUnfencedAsync(probe, vipHolder, violations, cancellation);
            else if (fault.LeavesNodesAlive())
                await TryStepAsync(() => liveFaults.InjectAsync(fault, vipHolder), failures);
            else
                await TryStepAsync(() => InjectAsync(fault, vipHolder, cancellation), failures);
            canConnect = await TryStepAsync(() => WaitForSteadyConnectsAsync(probe, cancellation), failures);
            hasCommitted = canConnect && await TryStepAsync(() => WaitForCommitAsync(probe, cancellation), failures);
            outageReport = await probe.GetReportAsync();
        }
        finally
        {
            // The cluster cannot repair this fault, so it must not outlast an interrupted drill.
            if (fault is DrillFault.DatabaseUnreachable)
                await LabFaults.RepairAsync(vipHolder);
        }

        var logLines = hosts.Database.CountLogLines() - logLinesBefore;
        await liveFaults.RepairAsync();
        if (!hasCommitted)
            await TryStepAsync(() => hosts.Database.TerminateBackendsAsync(vipHolder, cancellation), failures);
        var isRecovered = await RecoverAsync(fault, vipHolder, canConnect, failures, cancellation);

        var finalReport = await probe.GetFinalReportAsync(hosts.Database);
        var fencings = FenceEvent.Read(hosts.Lab).Skip(fencingCountBefore).Where(entry => entry.WasExecuted).ToList();
        CheckMoves(fault, moves.Count, violations);
        CheckGuarantees(fault, vipHolder, outageReport, finalReport, fencings, violations);
        return new DrillRound
        {
            Fault = DrillFaultNames.GetName(fault),
            Host = faultHost.Name,
            OutageMs = outageReport.LongestGapMs,
            StallMs = outageReport.LongestStallMs,
            Committed = finalReport.Committed,
            Errors = finalReport.Errors,
            RowsLost = finalReport.RowsLost,
            DuplicateArpReplies = finalReport.DuplicateArpReplies,
            Fencings = fencings.Count,
            Moves = moves.Count,
            DatabaseLogLines = logLines,
            StatusMs = liveFaults.TimeToStatus?.TotalMilliseconds,
            // List causes before their consequences.
            Violations = [.. violations, .. failures],
            IsMended = isRecovered,
        };
    }

    /// <summary>Begins the measurement as soon as all clients are served.</summary>
    private async Task BeginRoundAsync(ProbeController probe, DrillFault fault, CancellationToken cancellation)
    {
        var keepsConnections =
            fault.IsSwitchover()
            || fault.HitsDatabase()
            || fault.IsHarmless()
            || fault is DrillFault.DcpRestartedOnline;
        var transactionTimeout = keepsConnections ? s_waitingClientTimeout : s_failoverClientTimeout;
        await probe.BeginMeasurementAsync(_connectTimeout, transactionTimeout);
        await WaitForSteadyConnectsAsync(probe, cancellation);
        await WaitForCommitAsync(probe, cancellation);
        await probe.BeginMeasurementAsync(_connectTimeout, transactionTimeout);
    }

    /// <summary>Returns true if the cluster is stable again.</summary>
    private async Task<bool> RecoverAsync(
        DrillFault fault,
        LabHost host,
        bool canConnect,
        List<string> failures,
        CancellationToken cancellation
    )
    {
        // A needless move would come only after the nodes' last reports have taken effect.
        if (fault.HitsDatabase())
            await Task.Delay(HostReporter.SettleTime + s_moveTime, clock, cancellation);
        await hosts.Database.RestoreStandbyAsync(cancellation);
        var maySettle = canConnect || fault.LeavesNodesAlive();
        return (
                maySettle
                && await TryStepAsync(() => hosts.WaitUntilStableAsync(s_settleTimeout, cancellation), failures)
            ) || await TryStepAsync(() => RepairAsync(host, cancellation), failures);
    }

    /// <summary>Creates an empty file that exists until the result is disposed.</summary>
    internal static FileStream CreateFlagFile(string path) => File.Create(path, 1, FileOptions.DeleteOnClose);

    /// <summary>Returns false if the step fails. The failure is recorded, and the drill continues.</summary>
    private static async Task<bool> TryStepAsync(Func<Task> step, List<string> failures)
    {
        try
        {
            await step();
            return true;
        }
        catch (ClusterException e)
        {
            failures.Add(e.Message);
            return false;
        }
    }

    /// <summary>Does the fence agent's job when the cluster cannot recover from the fault by itself.</summary>
    private async Task RepairAsync(LabHost host, CancellationToken cancellation)
    {
        log($"the cluster did not recover; power-cycling {host.Name} without the fence agent");
        await host.PowerOffAsync();
        foreach (var other in hosts.Nodes.Where(other => other.Name != host.Name && other.InitPid is not null))
            await other.RunAsync(["stonith_admin", "--confirm", host.Name], cancellation: cancellation);
        await host.BootAsync();
        await hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);
    }

    private async Task InjectAsync(DrillFault fault, LabHost host, CancellationToken cancellation)
    {
        switch (fault)
        {
            case DrillFault.Move:
                await _faults.MoveAsync(null, cancellation);
                break;
            case DrillFault.DcpRestarted:
                await RestartAsync(host, [], cancellation);
                break;
            case DrillFault.DcpRestartedOnline:
                await RestartAsync(host, ["--online"], cancellation);
                break;
            case DrillFault.DcpKilled:
                await LabFaults.KillAsync(host, "dcp");
                break;
            case DrillFault.DcpFrozen:
                LabFaults.Freeze(host, "dcp");
                break;
            case DrillFault.HostKilled:
                await LabFaults.KillAsync(host, "host");
                break;
            case DrillFault.HostFrozen:
                LabFaults.Freeze(host, "host");
                break;
            case DrillFault.LinkCut:
                await LabFaults.CutNetworkAsync(host, "link");
                break;
            case DrillFault.Partition:
                await PartitionAsync(cancellation);
                break;
            case DrillFault.DatabaseUnreachable:
                await LabFaults.CutNetworkAsync(host, "db");
                break;
            case DrillFault.DatabaseRestarted:
                await hosts.Database.RestartAsync();
                break;
            case DrillFault.DatabaseCrashed:
                await hosts.Database.CrashAsync();
                break;
            case DrillFault.DatabaseFailover:
                await hosts.Database.FailOverAsync();
                break;
            case DrillFault.DatabaseSwitchover:
                await hosts.Database.StopPrimaryAsync();
                await hosts.Database.FailOverAsync();
                break;
            default:
                throw new InvalidOperationException(
                    $"{DrillFaultNames.GetName(fault)} cannot be injected by this method"
                );
        }
    }

    private static async Task RestartAsync(LabHost host, string[] options, CancellationToken cancellation)
    {
        string[] command = [.. SelfCommand.Arguments, "cluster", "restart", .. options];
        if (await host.RunAsync(command, s_restartTimeout, cancellation) is { Ok: false } result)
            throw new ClusterException(result.ErrorMessage);
    }

    /// <summary>Separates the nodes until one is off, and any command that it sent has taken effect.</summary>
    private async Task PartitionAsync(CancellationToken cancellation)
    {
        await using var slowFlag = CreateFlagFile(hosts.Lab.SlowFencingFile);
        LabSwitch labSwitch = new(hosts.Lab);
        var fencingCount = FenceEvent.Read(hosts.Lab).Count;
        try
        {
            foreach (var node in hosts.Nodes)
                await labSwitch.SetIsolatedAsync(node.Name, true);
            var startedAt = clock.GetTimestamp();
            while (
                FenceEvent.Read(hosts.Lab).Count == fencingCount && clock.GetElapsedTime(startedAt) < s_recoveryTimeout
            )
                await Task.Delay(s_pollInterval, clock, cancellation);
            await Task.Delay(LabBmc.SlowFencingTime, clock, cancellation);
        }
        finally
        {
            foreach (var node in hosts.Nodes.Where(node => node.InitPid is not null))
                await labSwitch.SetIsolatedAsync(node.Name, false);
        }
    }

    /// <summary>
    /// Isolates a host that cannot be fenced. The VIP must not fail over, because this host may still hold it.
    /// </summary>
    private async Task IsolateUnfencedAsync(
        ProbeController probe,
        LabHost host,
        List<string> violations,
        CancellationToken cancellation
    )
    {
        await using var refusalFlag = CreateFlagFile(hosts.Lab.RefuseFencingFile);
        await LabFaults.CutNetworkAsync(host, "link");
        await Task.Delay(FencingRefusalTime, clock, cancellation);
        var report = await probe.GetReportAsync();
        if (report.TakenOverAt != 0)
            violations.Add("the VIP failed over although fencing was refused");
        if (hosts.GetVipHolders().Any(holder => holder.Name != host.Name))
            violations.Add("another host brought up the VIP although fencing was refused");
    }

    private static void CheckMoves(DrillFault fault, int moves, List<string> violations)
    {
        var neededMoves = fault.IsHarmless() || fault.HitsDatabase() || fault == DrillFault.DcpRestartedOnline ? 0 : 1;
        if ((fault.LeavesNodesAlive() || neededMoves == 0) && moves > neededMoves)
            violations.Add($"the VIP moved {moves} times instead of {neededMoves}");
    }

    private static void CheckGuarantees(
        DrillFault fault,
        LabHost host,
        ProbeReport outageReport,
        ProbeReport finalReport,
        List<FenceEvent> fencings,
        List<string> violations
    )
    {
        if (finalReport.RowsLost is not 0)
            violations.Add(
                finalReport.RowsLost is { } lostRows
                    ? $"{lostRows} committed rows were lost"
                    : "could not query the database for the committed rows"
            );
        if (finalReport.DuplicateArpReplies > 0)
            violations.Add(
                $"two hosts replied to the same ARP request for the VIP {finalReport.DuplicateArpReplies} times"
            );
        if (finalReport.Committed == 0)
            violations.Add("no transaction was committed");
        if (fault == DrillFault.Partition)
        {
            if (fencings.Count != 1)
                violations.Add(fencings.Count == 0 ? "neither node was fenced" : "the nodes fenced each other");
            return;
        }

        foreach (var fencing in fencings.Where(fencing => fencing.Host != host.Name))
            violations.Add($"healthy host {fencing.Host} was fenced");
        if (fault is DrillFault.HostKilled or DrillFault.HostFrozen or DrillFault.LinkCut or DrillFault.FencingRefused)
        {
            var firstFencing = fencings.FirstOrDefault(fencing => fencing.Host == host.Name);
            if (firstFencing is null)
                violations.Add(
                    outageReport.TakenOverAt != 0
                        ? $"the VIP failed over although {host.Name} was not powered off: the fence agent falsely "
                            + "reported success"
                        : $"{host.Name} was not fenced: the fence agent fails, so the VIP cannot fail over"
                );
            else if (outageReport.TakenOverAt != 0 && outageReport.TakenOverAt < firstFencing.At)
                violations.Add("the VIP failed over before the host was fenced");
        }
        else
        {
            if (fencings.Any(fencing => fencing.Host == host.Name))
                violations.Add($"{host.Name} was fenced unnecessarily");
            if (fault.IsSwitchover() && finalReport.Errors.Aborted > 0)
                violations.Add($"{finalReport.Errors.Aborted} transactions failed during a switchover");
            if (fault.IsHarmless() && finalReport.Errors.Aborted > 0)
                violations.Add($"{finalReport.Errors.Aborted} transactions failed needlessly");
            if (fault == DrillFault.DcpRestartedOnline && finalReport.Errors.Requests > 0)
                violations.Add($"{finalReport.Errors.Requests} requests failed during an online restart");
        }
    }

    /// <summary>
    /// Waits for the next commit. New connections do not prove that work flows: the row may still be locked, and a
    /// client of a dead host notices nothing until its own timeout expires.
    /// </summary>
    private async Task WaitForCommitAsync(ProbeController probe, CancellationToken cancellation)
    {
        for (var startedAt = clock.GetTimestamp(); ; await Task.Delay(s_pollInterval, clock, cancellation))
        {
            var report = await probe.GetReportAsync();
            var problem =
                report.LastCommit < startedAt ? "committed nothing"
                : report.BackgroundServedAt < startedAt ? "a listener, a worker or the leader was not served"
                : null;
            if (problem is null)
                return;
            if (clock.GetElapsedTime(startedAt) > s_recoveryTimeout)
                throw new ClusterException(
                    $"clients could connect again, but {problem} for {s_recoveryTimeout.TotalSeconds} s"
                );
        }
    }

    /// <summary>
    /// Waits until connections have succeeded without a gap for a while. The last success must be recent, because the
    /// outage may not be over.
    /// </summary>
    private async Task WaitForSteadyConnectsAsync(ProbeController probe, CancellationToken cancellation)
    {
        var steadyPeriod = MaxSuccessAge * 2;
        var startedAt = clock.GetTimestamp();
        for (var steadySince = startedAt; ; )
        {
            await Task.Delay(s_pollInterval, clock, cancellation);
            var report = await probe.GetReportAsync();
            var isRecent =
                report.LastSuccess != 0 && clock.GetElapsedTime(report.LastSuccess, report.Now) < MaxSuccessAge;
            // Use the report's timestamp, because an outage may have begun since then.
            if (!isRecent)
                steadySince = report.Now;
            else if (clock.GetElapsedTime(steadySince, report.Now) >= steadyPeriod)
                return;
            if (clock.GetElapsedTime(startedAt) > s_recoveryTimeout)
                throw new ClusterException(
                    $"clients got no service for {s_recoveryTimeout.TotalSeconds} s: {report.LastError}"
                );
        }
    }
}
