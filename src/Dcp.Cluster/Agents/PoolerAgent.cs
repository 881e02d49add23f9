using System.Globalization;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>
/// The resource agent <c>ocf:dcp:pooler</c>: a supervised dcp, ready on every host. Its monitor also reports, as a node
/// attribute, whether this host can reach a database, because addresses go to hosts that can.
/// </summary>
/// <param name="file">The configuration. If it is invalid, a running dcp is still monitored and stopped.</param>
internal sealed class PoolerAgent(AgentContext context, PoolerFile file, TimeProvider clock)
{
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(1);

    // A busy host answers late. If that counted as a failure, dcp would be restarted, and every client disconnected.
    private static readonly TimeSpan s_monitorTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_killTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    internal static string Metadata =>
        AgentMetadata.Write(
            "pooler",
            "Manages the dcp connection pooler",
            "Runs dcp under its supervisor. Configure it as a clone, so that dcp runs on every node and only "
                + "virtual IP addresses (ocf:dcp:vip) move. The monitor action "
                + $"sets the node attribute {ResourceNames.DatabaseAttribute} to 1 or 0.",
            [new AgentParameter("config", "string", true, "dcp's configuration file")],
            [
                new("start", 60),
                new("stop", 60),
                new("monitor", 20, 1),
                new("reload", 20),
                new("meta-data", 5),
                new("validate-all", 5),
            ]
        );

    private readonly PoolerRecord _record = PoolerRecord.From(context);
    private readonly HostReporter _reporter = new(PoolerRecord.From(context), clock);

    internal async Task<int> StartAsync()
    {
        if (await MonitorAsync(quick: true).ConfigureAwait(false) == OcfCode.Success)
            return OcfCode.Success;
        await StopAsync().ConfigureAwait(false);
        var config = file.Config!;
        List<string> command =
        [
            "sh",
            "-c",
            "setsid \"$@\" </dev/null >/dev/null 2>&1 & echo $!",
            "dcp",
            .. SelfCommand.Arguments,
            "supervise",
            file.Path,
        ];
        var pid = int.Parse(
            await ExternalTool.GetOutputAsync(command).ConfigureAwait(false),
            CultureInfo.InvariantCulture
        );
        SaveRecord(pid, config);
        for (var startedAt = clock.GetTimestamp(); clock.GetElapsedTime(startedAt) < s_startTimeout; )
        {
            if (await RunCommandAsync("SHOW VERSION", s_responseTimeout).ConfigureAwait(false) is null)
            {
                _record.IsIncomplete = file.Fault is not null;
                await _reporter.ReportAsync(file, force: true).ConfigureAwait(false);
                return OcfCode.Success;
            }

            // Its command line cannot tell: that is empty for a moment whenever it executes another program.
            if (!ProcessGroup.HasLeader(pid))
                return context.Fail(OcfCode.GenericError, "dcp exited during startup; see its log");
            await Task.Delay(s_pollInterval, clock).ConfigureAwait(false);
        }

        return context.Fail(OcfCode.GenericError, "timed out waiting for dcp to start");
    }

    /// <summary>
    /// Stops dcp within a time limit, whatever its state, because after a failed stop the host is fenced. A dcp that
    /// did not answer the last monitor is not asked to end.
    /// </summary>
    internal async Task<int> StopAsync()
    {
        if (FindSupervisor() is { } pid)
        {
            // Floating addresses were drained before they moved, so the remaining clients use the host's own address.
            var isGraceful =
                !_record.IsUnresponsive
                && await RunCommandAsync("SHUTDOWN WAIT_FOR_SERVERS", s_responseTimeout).ConfigureAwait(false) is null
                && await WaitForExitAsync(pid, s_shutdownTimeout).ConfigureAwait(false);
            if (!isGraceful)
            {
                // Kills the whole session, pooler and supervisor, even if they are frozen.
                ProcessSignal.Send(-pid, ProcessSignal.Kill);
                if (!await WaitForExitAsync(pid, s_killTimeout).ConfigureAwait(false))
                    return context.Fail(OcfCode.GenericError, $"cannot kill process {pid}");
            }
        }

        _record.Delete();
        return OcfCode.Success;
    }

    private async Task<bool> WaitForExitAsync(int pid, TimeSpan timeout)
    {
        for (
            var startedAt = clock.GetTimestamp();
            ProcessGroup.IsAlive(pid);
            await Task.Delay(s_pollInterval, clock).ConfigureAwait(false)
        )
        {
            if (clock.GetElapsedTime(startedAt) >= timeout)
                return false;
        }

        return true;
    }

    /// <param name="quick">Only check whether it is running.</param>
    internal async Task<int> MonitorAsync(bool quick = false)
    {
        if (FindSupervisor() is not { } pid)
            return OcfCode.NotRunning;
        var problem = await FindProblemAsync(pid, quick ? s_responseTimeout : s_monitorTimeout).ConfigureAwait(false);
        _record.IsUnresponsive = problem is not null;
        if (problem is not null)
            return context.Fail(OcfCode.GenericError, $"dcp's admin console is not responding: {problem}");
        // The record could not be written, or was removed. dcp has answered where this configuration says.
        if (_record.ProcessId is null && file.Config is { } config)
            SaveRecord(pid, config);
        if (quick)
            return OcfCode.Success;
        await ReloadWhenRepairedAsync().ConfigureAwait(false);
        await _reporter.ReportAsync(file, force: false).ConfigureAwait(false);
        return OcfCode.Success;
    }

    /// <summary>Null if dcp answers. A frozen one is not waited for.</summary>
    private async Task<string?> FindProblemAsync(int pid, TimeSpan timeout)
    {
        var result = RunCommandAsync("SHOW VERSION", timeout);
        for (HangDetector hangDetector = new(); !result.IsCompleted; )
        {
            await Task.WhenAny(result, Task.Delay(HangDetector.Interval, clock)).ConfigureAwait(false);
            if (!result.IsCompleted && hangDetector.AddSample(ProcessGroup.ThreadStates(pid)))
                return "the process is frozen";
        }

        return await result.ConfigureAwait(false);
    }

    internal async Task<int> ReloadAsync() =>
        await RunCommandAsync("RELOAD", s_startTimeout).ConfigureAwait(false) is { } problem
            ? context.Fail(OcfCode.GenericError, problem)
            : OcfCode.Success;

    private Task<string?> RunCommandAsync(string command, TimeSpan timeout) =>
        PoolerEndPoint.FindLocal(context, file.Config)?.RunCommandAsync(command, timeout)
        ?? Task.FromResult<string?>("its socket is not in the state file or the configuration");

    /// <summary>
    /// Reloads the configuration when missing files are available again, so that no one has to send RELOAD.
    /// </summary>
    private async Task ReloadWhenRepairedAsync()
    {
        if (file.Fault is { } fault)
        {
            if (!_record.IsIncomplete)
                context.Log($"VIPs prefer other nodes until this is fixed: {fault}");
            _record.IsIncomplete = true;
        }
        else if (_record.IsIncomplete && file.Config is not null)
        {
            _record.IsIncomplete = await ReloadAsync().ConfigureAwait(false) != OcfCode.Success;
        }
    }

    private void SaveRecord(int pid, DcpConfig config)
    {
        _record.Write(pid, PoolerEndPoint.GetSocketPath(config));
        _record.Port = file.Port;
    }

    /// <summary>The process in the record. If that could not be written, the one with the right command line.</summary>
    private int? FindSupervisor() =>
        _record.ProcessId is { } pid
            ? IsSupervisor(pid)
                ? pid
                : null
            : ProcessGroup.Leaders().Cast<int?>().FirstOrDefault(leader => IsSupervisor(leader!.Value));

    /// <summary>Checks that the process id does not belong to another process by now.</summary>
    private bool IsSupervisor(int pid)
    {
        try
        {
            var words = File.ReadAllText($"/proc/{pid}/cmdline").Split('\0');
            return words.Contains("supervise") && words.Contains(file.Path);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
