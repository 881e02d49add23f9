using System.Globalization;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Tools;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>
/// The resource agent <c>ocf:dcp:pooler</c>: a supervised dcp, ready on every host. Its monitor also reports, as a node
/// attribute, whether this host can reach a database, because addresses go to hosts that can.
/// </summary>
/// <param name="file">The configuration. If it is invalid, a running dcp is still monitored and stopped.</param>
internal sealed class PoolerAgent(AgentContext context, PoolerFile file, TimeProvider clock)
{
    private static readonly TimeSpan s_answerLimit = TimeSpan.FromSeconds(1);

    // A busy host answers late. If that counted as a failure, dcp would be restarted, and every client disconnected.
    private static readonly TimeSpan s_monitorLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_startLimit = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_killWait = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);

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

    private readonly PoolerRecord _record = PoolerRecord.Of(context);
    private readonly HostReport _report = new(PoolerRecord.Of(context), clock);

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
            .. OwnCommand.Words,
            "supervise",
            file.Path,
        ];
        var pid = int.Parse(await Tool.OutputAsync(command).ConfigureAwait(false), CultureInfo.InvariantCulture);
        Note(pid, config);
        for (var began = clock.GetTimestamp(); clock.GetElapsedTime(began) < s_startLimit; )
        {
            if (await AskAsync("SHOW VERSION", s_answerLimit).ConfigureAwait(false) is null)
            {
                _record.IsIncomplete = file.Fault is not null;
                await _report.TellAsync(file, always: true).ConfigureAwait(false);
                return OcfCode.Success;
            }

            // Its command line cannot tell: that is empty for a moment whenever it executes another program.
            if (!ProcessGroup.HasLeader(pid))
                return context.Fail(OcfCode.GenericError, "dcp exited during startup; see its log");
            await Task.Delay(s_poll, clock).ConfigureAwait(false);
        }

        return context.Fail(OcfCode.GenericError, "timed out waiting for dcp to start");
    }

    /// <summary>
    /// Stops dcp within a time limit, whatever its state, because after a failed stop the host is fenced. A dcp that
    /// did not answer the last monitor is not asked to end.
    /// </summary>
    internal async Task<int> StopAsync()
    {
        if (Supervisor() is { } pid)
        {
            // Floating addresses were drained before they moved, so the remaining clients use the host's own address.
            var isPolite =
                !_record.IsSilent
                && await AskAsync("SHUTDOWN WAIT_FOR_SERVERS", s_answerLimit).ConfigureAwait(false) is null
                && await IsGoneAsync(pid, s_farewell).ConfigureAwait(false);
            if (!isPolite)
            {
                // Kills the whole session, pooler and supervisor, even if they are frozen.
                ProcessSignal.Send(-pid, ProcessSignal.Kill);
                if (!await IsGoneAsync(pid, s_killWait).ConfigureAwait(false))
                    return context.Fail(OcfCode.GenericError, $"cannot kill process {pid}");
            }
        }

        _record.Forget();
        return OcfCode.Success;
    }

    private async Task<bool> IsGoneAsync(int pid, TimeSpan limit)
    {
        for (
            var began = clock.GetTimestamp();
            ProcessGroup.IsAlive(pid);
            await Task.Delay(s_poll, clock).ConfigureAwait(false)
        )
        {
            if (clock.GetElapsedTime(began) >= limit)
                return false;
        }

        return true;
    }

    /// <param name="quick">Only check whether it is running.</param>
    internal async Task<int> MonitorAsync(bool quick = false)
    {
        if (Supervisor() is not { } pid)
            return OcfCode.NotRunning;
        var problem = await ProblemAsync(pid, quick ? s_answerLimit : s_monitorLimit).ConfigureAwait(false);
        _record.IsSilent = problem is not null;
        if (problem is not null)
            return context.Fail(OcfCode.GenericError, $"dcp's admin console is not responding: {problem}");
        // The record could not be written, or was removed. dcp has answered where this configuration says.
        if (_record.Process is null && file.Config is { } config)
            Note(pid, config);
        if (quick)
            return OcfCode.Success;
        await ReloadWhenRepairedAsync().ConfigureAwait(false);
        await _report.TellAsync(file, always: false).ConfigureAwait(false);
        return OcfCode.Success;
    }

    /// <summary>Null if dcp answers. A frozen one is not waited for.</summary>
    private async Task<string?> ProblemAsync(int pid, TimeSpan limit)
    {
        var answer = AskAsync("SHOW VERSION", limit);
        for (Standstill standstill = new(); !answer.IsCompleted; )
        {
            await Task.WhenAny(answer, Task.Delay(Standstill.Interval, clock)).ConfigureAwait(false);
            if (!answer.IsCompleted && standstill.Look(ProcessGroup.ThreadStates(pid)))
                return "the process is frozen";
        }

        return await answer.ConfigureAwait(false);
    }

    internal async Task<int> ReloadAsync() =>
        await AskAsync("RELOAD", s_startLimit).ConfigureAwait(false) is { } problem
            ? context.Fail(OcfCode.GenericError, problem)
            : OcfCode.Success;

    private Task<string?> AskAsync(string command, TimeSpan limit) =>
        PoolerEndPoint.Here(context, file.Config)?.AskAsync(command, limit)
        ?? Task.FromResult<string?>("its socket is not in the state file or the configuration");

    /// <summary>
    /// Reloads the configuration when missing files are available again, so that no one has to send RELOAD.
    /// </summary>
    private async Task ReloadWhenRepairedAsync()
    {
        if (file.Fault is { } fault)
        {
            if (!_record.IsIncomplete)
                context.Say($"VIPs prefer other nodes until this is fixed: {fault}");
            _record.IsIncomplete = true;
        }
        else if (_record.IsIncomplete && file.Config is not null)
        {
            _record.IsIncomplete = await ReloadAsync().ConfigureAwait(false) != OcfCode.Success;
        }
    }

    private void Note(int pid, DcpConfig config)
    {
        _record.Write(pid, PoolerEndPoint.SocketOf(config));
        _record.Port = file.Port;
    }

    /// <summary>The process in the record. If that could not be written, the one with the right command line.</summary>
    private int? Supervisor() =>
        _record.Process is { } pid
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
