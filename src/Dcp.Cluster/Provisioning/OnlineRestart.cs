using Dcp.Cluster.Agents;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Server.Hosting;
using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Replaces this host's dcp by a takeover, which its supervisor starts. Pacemaker takes no part, so no VIP moves.
/// Nothing here stops the running process.
/// </summary>
internal static class OnlineRestart
{
    private const string ColdRestartHint = $"use '{ConfigDiagnosis.RestartCommand}', which moves this node's VIPs";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    /// <returns>The old processes that still have clients.</returns>
    /// <exception cref="ClusterInputException">The restart is refused, and nothing has changed.</exception>
    /// <exception cref="ClusterException">The new process has failed.</exception>
    internal static async Task<IReadOnlyList<NodeProblem>> RunAsync(CancellationToken cancellation)
    {
        if (ManagedPooler.Find() is not { SupervisorPid: { } supervisorPid, SocketPath: { } socketPath } record)
            throw new ClusterInputException("dcp is not running on this node; see 'dcp cluster status'");
        PoolerEndPoint pooler = new(socketPath);
        if (await FindObjectionAsync(pooler, supervisorPid) is { } objection)
            throw new ClusterInputException(objection);

        cancellation.ThrowIfCancellationRequested();
        record.MarkOnlineRestart();
        var pid = await StartSuccessorAsync(supervisorPid).WaitAsync(cancellation);
        var oldProcesses = await WaitForHandoverAsync(pooler, pid, cancellation);
        return ProcessGroup.IsLeaderAlive(pid)
            ? oldProcesses
            : throw new ClusterException(
                "the new process exited after it had taken over, so this node's clients have to reconnect; "
                    + "see dcp's log and 'dcp cluster status'"
            );
    }

    private static async Task<string?> FindObjectionAsync(PoolerEndPoint pooler, int supervisorPid)
    {
        var file = PoolerFile.ReadForTrial(ClusterBundle.PoolerConfigPath);
        if (file is not { Config: { } config, Fault: null })
            return $"the new process would not start or serve clients: {file.LoadError ?? file.Fault}";
        var served = await QueryAsync(pooler);
        if (file.HasNoUsers && served is { HasNoUsers: false })
            return "no user could log in to the new process; restore auth_file";
        if (served?.ListNeedingRestart(config).ToList() is [_, ..] names)
            return $"an online restart cannot change {string.Join(", ", names)}; {ColdRestartHint}";
        if (MemberReport.RunsAsRoot(config, supervisorPid))
            return $"an online restart cannot change dcp's account; {ColdRestartHint}";
        if (PoolerAccount.ReadCurrent() is not { } account)
            return null;

        ConfigDirectory.Default.GrantReadAccess(config, account);
        return await ConfigTrial.TryInstalledAsync(account) is { } obstacle
            ? $"the new process would not start or serve clients under the account {account.Name}: {obstacle}"
            : null;
    }

    private static async Task<int> StartSuccessorAsync(int supervisorPid)
    {
        try
        {
            return await SupervisorClient.RestartOnlineAsync(supervisorPid);
        }
        catch (IOException e)
        {
            throw new ClusterException($"the online restart has failed: {e.Message}", e);
        }
    }

    /// <summary>Waits until the old process has exited, or the new one lists it because some clients stay.</summary>
    private static async Task<IReadOnlyList<NodeProblem>> WaitForHandoverAsync(
        PoolerEndPoint pooler,
        int pid,
        CancellationToken cancellation
    )
    {
        List<NodeProblem> oldProcesses = [];
        return await Polling.UntilAsync(IsOverAsync, s_timeout, cancellation)
            ? oldProcesses
            : throw new ClusterException("the new process has not finished the takeover; see 'dcp problems'");

        async Task<bool> IsOverAsync()
        {
            if (!ProcessGroup.IsLeaderAlive(pid))
                return true;
            var served = await QueryAsync(pooler);
            if (served?.ProcessId != pid)
                return false;
            oldProcesses = [.. served.Problems.Where(problem => problem.Is(ProblemKind.OldProcess))];
            return oldProcesses.Count > 0 || !served.HasOldProcess;
        }
    }

    private static async Task<ServedConfig?> QueryAsync(PoolerEndPoint pooler)
    {
        var (served, problem) = await pooler.MonitorAsync(s_timeout);
        return problem is null ? served : throw new ClusterException($"dcp's console is not responding: {problem}");
    }
}
