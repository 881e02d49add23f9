using Dcp.Cluster.Agents;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Restarts this host's dcp with the present program and files. Its addresses first move away, as in a planned move, so
/// that no transaction is lost.
/// </summary>
internal static class PoolerRestart
{
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(3);

    /// <returns>The host's name.</returns>
    /// <exception cref="ClusterInputException">There is no other host to serve the clients meanwhile.</exception>
    /// <exception cref="ClusterException">dcp does not stop or start in time.</exception>
    internal static async Task<string> RunAsync(Action<string> print, bool force, CancellationToken cancellation)
    {
        var view = await ClusterControl.GetSettledViewAsync();
        var node = await ClusterControl.GetNodeNameAsync();
        if (view.IsInMaintenance)
            throw new ClusterInputException(
                "the cluster is in maintenance mode; run 'dcp cluster maintenance off' first"
            );
        if (!force && FindObjection(node, view) is { } objection)
            throw new ClusterInputException($"{objection}; see 'dcp cluster status', or use --force");
        var file = PoolerFile.Read(ClusterBundle.PoolerConfigPath, isForStart: true);
        if (file.Config is not { } config)
            throw new ClusterInputException($"dcp would not start again: {file.LoadError}");
        if (await PoolerAccount.SetUpAsync(new ClusterFiles(), config, isRunning: true) is { } note)
            print(note);
        var nextAccount = config.Pooler.User is { Length: > 0 }
            ? PoolerAccount.Choose(config)
            : PoolerAccount.ReadCurrent();
        if (!force && nextAccount is { } account && await ConfigTrial.TryInstalledAsync(account) is { } obstacle)
            throw new ClusterInputException(
                $"dcp would not start or serve clients under the account {account.Name}: {obstacle}; fix that, or use --force"
            );

        List<string> command = ["crm_resource", "--resource", ResourceNames.PoolerClone, "--node", node];
        var stopTimeout = await ClusterControl.ReadStopTimeoutAsync();

        // An interrupted crm_resource could leave its ban behind.
        cancellation.ThrowIfCancellationRequested();
        await ExternalTool.GetOutputAsync(
            [.. command, "--ban", ClusterControl.GetLifetimeOption(stopTimeout)],
            CancellationToken.None
        );
        try
        {
            await WaitAsync(node, "stop", current => !ListInstances(current, node).Any(), stopTimeout, cancellation);
        }
        finally
        {
            await Polling.RetryAsync(() => ExternalTool.GetOutputAsync([.. command, "--clear"]));
        }

        // If dcp was not running, an earlier failure still keeps it from starting.
        await WaitForStartAsync(node, view.RunsPooler(node) ? view.Failures : [], cancellation);
        return node;
    }

    /// <summary>The reason why a restart would cause an outage; null if it would not.</summary>
    internal static string? FindObjection(string node, ClusterView view)
    {
        var otherNodes = view.Nodes.Where(other => other.Name != node && view.RunsPooler(other.Name)).ToList();
        if (otherNodes.Count == 0)
            return "dcp is not running on any other node, so a restart would cause an outage";

        if (view.Resources.FirstOrDefault(IsUnmanagedHere) is { } unmanaged)
            return $"{unmanaged.Name} is unmanaged or in maintenance mode, so Pacemaker would not stop it";

        // A rejected node still serves the clients of its VIPs with the connections that it has.
        var isNeeded = view.CanServe(node) || (view.IsPoolerReady(node) && view.GetVipNames(node).Count > 0);
        if (!isNeeded || view.CanReplace(node))
            return null;
        return "no other node is ready to serve clients, so a restart would cause an outage: "
            + string.Join(", ", otherNodes.Select(DescribeFault));

        bool IsUnmanagedHere(ResourceView resource) =>
            resource is { IsUnmanaged: true, IsManagedByDcp: true, IsFenceDevice: false } && resource.Node == node;

        string DescribeFault(NodeView other) =>
            ClusterControl.FindFault(other)
            ?? ClusterControl.GetMoveBlocker(other.Name, view)
            ?? ClusterControl.DescribeBan(other, [.. view.GetVipNames(node), ResourceNames.PoolerClone])
            ?? $"a VIP has failed on {other.Name}";
    }

    /// <summary>The reason why dcp has not started; null if it has, or still may.</summary>
    internal static string? FindStartFailure(ClusterView view, string node, IReadOnlyList<FailureView> earlierFailures)
    {
        var failure = view
            .Failures.Except(earlierFailures)
            .LastOrDefault(found =>
                found is { Resource: ResourceNames.Pooler, Operation: "start" } && found.Node == node
            );

        // Pacemaker calls a resource active after its start has failed, until it has stopped it again.
        return failure?.Reason
            ?? (ListInstances(view, node).Any(resource => resource.HasFailed) ? "it has failed" : null);
    }

    private static async Task WaitForStartAsync(
        string node,
        IReadOnlyList<FailureView> earlierFailures,
        CancellationToken cancellation
    )
    {
        string? failure = null;
        await WaitAsync(node, "start", HasEnded, s_startTimeout, cancellation);
        if (failure is not null)
            throw new ClusterException($"dcp did not start again on {node}: {failure}; see 'dcp cluster status'");

        bool HasEnded(ClusterView view)
        {
            failure = FindStartFailure(view, node, earlierFailures);
            return failure is not null
                || (view.RunsPooler(node) && ListInstances(view, node).All(resource => resource.IsSettled));
        }
    }

    private static IEnumerable<ResourceView> ListInstances(ClusterView view, string node) =>
        view.Resources.Where(resource => resource.Node == node && resource.IsPooler);

    private static async Task WaitAsync(
        string node,
        string action,
        Func<ClusterView, bool> isDone,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (!await Polling.UntilAsync(IsDoneAsync, timeout, cancellation))
            throw new ClusterException(
                $"dcp did not {action} on {node} within {timeout.TotalSeconds} s; see 'dcp cluster status'"
            );

        async Task<bool> IsDoneAsync() => isDone(await ClusterControl.GetViewAsync());
    }
}
