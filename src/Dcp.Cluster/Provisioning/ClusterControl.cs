using System.Text;
using System.Xml.Linq;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>Controls the running cluster from one of its hosts, with Pacemaker's tools.</summary>
internal static class ClusterControl
{
    /// <summary>CRM_EX_DISCONNECT of Pacemaker's tools.</summary>
    private const int NotConnectedExitCode = 102;

    private static readonly TimeSpan s_moveTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_firstReportTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Time for Pacemaker to decide, and for a node's VIPs to drain.</summary>
    private static readonly TimeSpan s_transitionTime = TimeSpan.FromMinutes(2);

    /// <summary>A temporary constraint expires by itself if the command that would remove it is killed.</summary>
    /// <param name="timeout">The time for which that command waits.</param>
    internal static string GetLifetimeOption(TimeSpan timeout) =>
        $"--lifetime=PT{(int)(timeout + s_transitionTime).TotalSeconds}S";

    /// <summary>The time in which Pacemaker stops a node's dcp, including a long <see cref="PoolerStop"/>.</summary>
    internal static async Task<TimeSpan> ReadStopTimeoutAsync()
    {
        try
        {
            var seconds = Cib.ReadStopTimeoutSeconds(await MemberChange.ReadResourcesAsync());
            return s_transitionTime + TimeSpan.FromSeconds(seconds ?? PoolerStop.MinTimeoutSeconds);
        }
        catch (ClusterException)
        {
            // Pacemaker is not running, so it has nothing to stop.
            return s_transitionTime;
        }
    }

    /// <exception cref="ClusterException">Pacemaker does not answer here.</exception>
    internal static async Task<ClusterView> GetViewAsync() =>
        await ProblemAttribute.AddToAsync(ClusterView.Parse(await ReadStatusXmlAsync()));

    /// <summary>Also tells which nodes are new, according to Pacemaker's configuration.</summary>
    /// <inheritdoc cref="GetViewAsync"/>
    internal static async Task<ClusterView> GetViewWithNewNodesAsync(XElement configuration) =>
        await GetViewAsync() with
        {
            NewNodes = NewNodes.Read(configuration),
        };

    /// <summary>Waits until a VIP would stay on any node that has just started.</summary>
    /// <inheritdoc cref="GetViewAsync"/>
    internal static async Task<ClusterView> GetSettledViewAsync()
    {
        var view = await GetViewAsync();
        if (view.HasFirstReports)
            return view;
        await Polling.UntilAsync(HasFirstReportsAsync, s_firstReportTimeout);
        return await GetViewAsync();

        static async Task<bool> HasFirstReportsAsync() => (await GetViewAsync()).HasFirstReports;
    }

    internal static async Task<string> GetNodeNameAsync() => (await QueryAsync(["crm_node", "--name"])).Trim();

    /// <summary>The cluster's problems as this node sees them, the worst first.</summary>
    internal static async Task<IReadOnlyList<ClusterFinding>> DiagnoseAsync(ClusterView view)
    {
        var cib = view.Coordinator is null ? null : await ReadConfigurationAsync();
        return ClusterDiagnosis.Analyze(
            cib is null ? view : view with { NewNodes = NewNodes.Read(cib) },
            await QuorumView.ReadAsync(),
            view.IsFencingEnabled && await Watchdog.IsRunningAsync(),
            ConfigStore.Default is { ServedDigest: null, Installed.Files.Count: > 0 },
            cib is null ? null : WantedState.Read(cib)
        );
    }

    /// <summary>Pacemaker's configuration, with the fence devices' passwords.</summary>
    /// <inheritdoc cref="GetViewAsync"/>
    internal static async Task<XElement> ReadConfigurationAsync() =>
        XElement.Parse(await QueryAsync(["cibadmin", "--query", "--scope", "configuration"]));

    /// <inheritdoc cref="GetViewAsync"/>
    internal static Task<string> ReadStatusXmlAsync() =>
        QueryAsync(["crm_mon", "--output-as=xml", "-A", "--fence-history=2", "-1"]);

    /// <summary>Runs one of Pacemaker's tools. Its own error would not tell what to do if Pacemaker is down.</summary>
    /// <inheritdoc cref="GetViewAsync"/>
    internal static async Task<string> QueryAsync(IReadOnlyList<string> command)
    {
        if (!ExternalTool.IsInstalled(command[0]))
            throw new ClusterException(
                "Pacemaker is not installed on this node, and 'dcp cluster join' does not install it. "
                    + "See docs/high-availability.md for the required packages"
            );
        var result = await ExternalTool.RunAsync(command, ExternalTool.DefaultTimeout);
        if (result.Ok)
            return result.Output;
        throw new ClusterException(
            result.ExitCode == NotConnectedExitCode
            || result.ErrorMessage.Contains("Connection refused", StringComparison.Ordinal)
                ? "Pacemaker is not running on this node; join the cluster with 'dcp cluster join', or run 'systemctl "
                    + "start pacemaker' if the node is already a member"
                : $"{command[0]}: {result.ErrorMessage}"
        );
    }

    /// <summary>Writes the problems first, then the state.</summary>
    internal static string Describe(ClusterView view, IReadOnlyList<ClusterFinding> findings)
    {
        StringBuilder text = new();
        foreach (var finding in findings)
            text.Append($"{finding}\n");
        var fencing =
            view.Coordinator is null ? "-"
            : view.IsFencingEnabled ? "on"
            : "OFF";
        text.Append($"{(view.HasQuorum ? "quorum" : "NO QUORUM")}, coordinator {view.Coordinator ?? "-"}, ");
        text.Append(
            $"fencing {fencing}{(view.IsInMaintenance ? ", MAINTENANCE: nothing is moved or restarted" : "")}\n"
        );
        foreach (var node in view.Nodes)
        {
            var nodeResources = view
                .Resources.Where(resource => resource.Node == node.Name && resource.IsActive)
                .Select(resource => resource.Name.Split(':')[0] + (resource.HasFailed ? " (FAILED)" : ""));
            var reachability = node.ReachesDatabase switch
            {
                true when node.Report is { Rejection: null, PrimaryLoss: not null } => "PRIMARY LOST",
                true when node.IsRejected => "REJECTED BY THE DATABASE",
                true => "database reachable",
                false => "DATABASE UNREACHABLE",
                null => "database unknown",
            };
            var state =
                node.IsUnclean ? "UNCLEAN"
                : node.IsOnline ? "online"
                : "offline";
            var links = string.Concat(node.DownLinks.Select(link => $"NO LINK ({link}), "));
            var problems = view.RunsPooler(node.Name) ? node.Problems : [];
            var pause = problems.Any(problem => problem.IsPause) ? "PAUSED, " : "";
            text.Append($"{node.Name}: {state}, {reachability}, {links}{pause}{string.Join(' ', nodeResources)}\n");
            foreach (var problem in problems.Where(problem => !problem.FailsStatus))
                text.Append($"  {problem.Severity} [{problem.Kind}] {problem.Summary} {problem.Remedy}\n");
        }

        return text.ToString();
    }

    /// <summary>Moves an address, and returns when it has arrived.</summary>
    /// <param name="force">Accept a target that cannot serve clients.</param>
    internal static async Task MoveAsync(string vip, string? targetNode, bool force)
    {
        var view = await GetSettledViewAsync();
        if (view.Resources.All(resource => resource.Name != vip))
        {
            var knownVips = view
                .Resources.Select(resource => resource.Name)
                .Where(name => name.StartsWith("vip", StringComparison.Ordinal));
            throw new ClusterInputException($"unknown VIP '{vip}'; available: {string.Join(", ", knownVips)}");
        }

        var sourceNode = view.FindHost(vip);
        var link = Cib.ReadLink(await MemberChange.ReadResourcesAsync(), vip);
        targetNode ??= FindBestHost(sourceNode, view, link, vip)
            ?? throw new ClusterException("no other node can run this VIP; see 'dcp cluster status'");
        if (sourceNode == targetNode)
            return;
        if (GetMoveBlocker(targetNode, view) is { } reason)
            throw new ClusterInputException(reason);
        if (view.Resources.Any(resource => resource.Name == vip && resource.IsUnmanaged))
            throw new ClusterInputException($"{vip} is unmanaged or in maintenance mode; see 'dcp cluster status'");
        var target = view.Nodes.First(node => node.Name == targetNode);
        if (!force && (FindFault(target, link) ?? DescribeBan(target, [vip])) is { } fault)
            throw new ClusterInputException($"{fault}; see 'dcp cluster status', or use --force");
        await ExternalTool.GetOutputAsync([
            "crm_resource",
            "--resource",
            vip,
            "--move",
            "--node",
            targetNode,
            GetLifetimeOption(s_moveTimeout),
        ]);
        try
        {
            if (!await Polling.UntilAsync(HasArrivedAsync, s_moveTimeout))
                throw new ClusterException($"{vip} did not move to {targetNode} within {s_moveTimeout.TotalSeconds} s");
        }
        finally
        {
            // Without the node, this would also remove an administrator's bans.
            await Polling.RetryAsync(() =>
                ExternalTool.GetOutputAsync(["crm_resource", "--resource", vip, "--clear", "--node", targetNode])
            );
        }

        async Task<bool> HasArrivedAsync() => (await GetViewAsync()).FindHost(vip) == targetNode;
    }

    /// <summary>
    /// The other host that suits an address best; null if none can take it. Hosts that cannot serve its clients
    /// come last, because Pacemaker would move the address away again (<see cref="Cib"/>).
    /// </summary>
    internal static string? FindBestHost(string? sourceNode, ClusterView view, string? link = null, string vip = "") =>
        view
            .Nodes.Where(node => node.Name != sourceNode && GetMoveBlocker(node.Name, view) is null)
            .OrderBy(node => node.FindBan(vip) is not null)
            .ThenBy(node => FindFault(node, link) is not null)
            .ThenBy(node => node.ReachesDatabase != true)
            .ThenBy(node => view.GetVipNames(node.Name).Count)
            .FirstOrDefault()
            ?.Name;

    /// <summary>The reason why this host's running dcp cannot serve clients; null if it can.</summary>
    /// <param name="link">The only <see cref="Vip.Link"/> that matters; null for all.</param>
    internal static string? FindFault(NodeView node, string? link = null) =>
        NodeFault.List(node, link).FirstOrDefault()?.Text
        ?? node.Pause?.ToFinding(node.Name).Text
        ?? (node.PortAttribute == "0" ? $"dcp on {node.Name} is not ready to serve clients" : null);

    /// <summary>Null if none of these resources is banned from the host.</summary>
    internal static string? DescribeBan(NodeView node, IReadOnlyList<string> resources) =>
        node.Bans.FirstOrDefault(ban => resources.Contains(ban.Resource)) is { } found
            ? $"{found.Resource} is banned from {node.Name} by {found.Id}"
            : null;

    /// <summary>The reason why no address can move to this host now; null if one can.</summary>
    internal static string? GetMoveBlocker(string host, ClusterView view) =>
        view.Nodes.FirstOrDefault(node => node.Name == host) switch
        {
            null => $"unknown node '{host}'; available: {string.Join(", ", view.Nodes.Select(node => node.Name))}",
            _ when view.IsInMaintenance =>
                "the cluster is in maintenance mode; run 'dcp cluster maintenance off' first",
            { IsOnline: false } => $"{host} is not online",
            { IsStandby: true } => $"{host} is in standby and cannot run resources",
            { IsInMaintenance: true } => $"{host} is in maintenance mode",
            _ when !view.Resources.Any(resource => resource.IsPooler && resource.Node == host && resource.IsActive) =>
                $"dcp is not running on {host}",
            _ => null,
        };

    internal static async Task SetMaintenanceAsync(bool isEnabled)
    {
        await GetViewAsync();
        await ExternalTool.GetOutputAsync([
            "crm_attribute",
            "--name",
            "maintenance-mode",
            "--update",
            isEnabled ? "true" : "false",
        ]);
    }
}
