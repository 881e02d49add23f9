using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Pacemaker;

/// <summary>The state of a cluster according to <c>crm_mon --output-as=xml</c>.</summary>
internal sealed record ClusterView
{
    private const string CrmMonPath = "/usr/sbin/crm_mon";

    public required bool HasQuorum { get; init; }

    /// <summary>The host that makes the decisions, or null while none is elected.</summary>
    public string? Coordinator { get; init; }

    public required IReadOnlyList<NodeView> Nodes { get; init; }

    public required IReadOnlyList<ResourceView> Resources { get; init; }

    public bool IsInMaintenance { get; init; }

    public bool IsFencingEnabled { get; init; }

    /// <summary>A node without quorum keeps its resources. dcp never sets that.</summary>
    public bool IgnoresQuorum { get; init; }

    /// <summary>The failures, the oldest first.</summary>
    public IReadOnlyList<FailureView> Failures { get; init; } = [];

    /// <summary>The result of the latest attempt to fence each host.</summary>
    public IReadOnlyDictionary<string, string> FencingResults { get; init; } = new Dictionary<string, string>();

    /// <summary>The nodes that are in [cluster] but have never joined. crm_mon does not tell.</summary>
    public IReadOnlyList<string> NewNodes { get; init; } = [];

    internal IEnumerable<NodeView> Members => Nodes.Where(node => node.IsOnline || !NewNodes.Contains(node.Name));

    /// <summary>Pacemaker knows of each running dcp whether it reaches a database. VIPs avoid it until then.</summary>
    internal bool HasFirstReports => Nodes.All(node => node.ReachesDatabase is not null || !RunsPooler(node.Name));

    internal bool LastFencingFailed(string node) => FencingResults.GetValueOrDefault(node) == "failed";

    /// <summary>The host that runs a resource; null if there is none or the resource is changing.</summary>
    internal string? FindHost(string resourceName) =>
        Resources
            .FirstOrDefault(candidate =>
                candidate.Name == resourceName && candidate is { IsActive: true, IsSettled: true }
            )
            ?.Node;

    /// <summary>Pacemaker calls a resource active from the moment when its start begins.</summary>
    internal bool RunsPooler(string node) =>
        Resources.Any(resource =>
            resource is { IsPooler: true, IsActive: true, HasFailed: false, PendingAction: not "Starting" }
            && resource.Node == node
        );

    /// <summary>The node could take a VIP that is not banned from it, and its clients would be served.</summary>
    internal bool CanServe(string node) =>
        IsPoolerReady(node)
        && Nodes.First(candidate => candidate.Name == node) is { Pause: null, IsInMaintenance: false } found
        && found.FindBan(ResourceNames.PoolerClone) is null
        && !NodeFault.List(found).Any();

    /// <summary>A node other than its present one could take the VIP.</summary>
    internal bool HasOtherNodeFor(ResourceView vip) =>
        Nodes.Any(node =>
            node.Name != vip.Node
            && node.FindBan(vip.Name) is null
            && FindExclusion(vip.Name, node.Name) is null
            && CanServe(node.Name)
        );

    internal FailureView? FindExclusion(string resource, string node) =>
        Failures.LastOrDefault(failure => failure.ExcludesNode && failure.Resource == resource && failure.Node == node);

    /// <summary>Other nodes could serve this node's clients, including those of each of its VIPs.</summary>
    internal bool CanReplace(string node) =>
        Nodes.Any(other => other.Name != node && CanServe(other.Name))
        && Resources.Where(resource => resource.IsVip && resource.Node == node).All(HasOtherNodeFor);

    /// <summary>The node's dcp is running, and has its users and its port.</summary>
    internal bool IsPoolerReady(string node) =>
        RunsPooler(node)
        && Nodes.Any(candidate => candidate.Name == node && candidate is { IsStandby: false, PortAttribute: not "0" });

    internal IReadOnlyList<string> GetVipNames(string node) =>
        [
            .. from resource in Resources
            where resource is { IsVip: true, IsActive: true } && resource.Node == node
            select resource.Name,
        ];

    /// <summary>The state according to this host; null if Pacemaker is missing here, or does not answer.</summary>
    internal static async Task<ClusterView?> FindAsync(CancellationToken cancellation)
    {
        if (!File.Exists(CrmMonPath))
            return null;
        if (!Environment.IsPrivilegedProcess && await StatusSnapshot.ReadNextAsync(cancellation) is { } snapshot)
            return Parse(snapshot.Status);
        try
        {
            return Parse(await ExternalTool.GetOutputAsync([CrmMonPath, "--output-as=xml", "-A", "-1"], cancellation));
        }
        catch (ClusterException)
        {
            return null;
        }
    }

    /// <exception cref="ClusterException">The text is not an output of crm_mon.</exception>
    internal static ClusterView Parse(string xml)
    {
        try
        {
            var root = XDocument.Parse(xml).Root!;
            var coordinator = root.Element("summary")?.Element("current_dc");
            var options = root.Element("summary")?.Element("cluster_options");
            var attributes = root.Element("node_attributes")?.Elements("node").ToList() ?? [];
            var bans = ParseBans(root).ToLookup(ban => ban.Node);
            return new ClusterView
            {
                HasQuorum = GetFlag(coordinator, "with_quorum"),
                Coordinator = GetFlag(coordinator, "present") ? (string?)coordinator!.Attribute("name") : null,
                IsInMaintenance = GetFlag(options, "maintenance-mode"),
                // The name since Pacemaker 3.0.2, and the earlier one.
                IsFencingEnabled = GetFlag(options, "fencing-enabled") || GetFlag(options, "stonith-enabled"),
                IgnoresQuorum = (string?)options?.Attribute("no-quorum-policy") == "ignore",
                Nodes = [.. root.Elements("nodes").Elements("node").Select(node => ParseNode(node, attributes, bans))],
                Resources = [.. root.Elements("resources").Descendants("resource").Select(ParseResource)],
                Failures = [.. root.Elements("failures").Elements("failure").Select(ParseFailure)],
                FencingResults = root.Elements("fence_history")
                    .Elements("fence_event")
                    .Where(entry => entry.Attribute("completed") is not null)
                    .GroupBy(entry => (string?)entry.Attribute("target") ?? "")
                    .ToDictionary(
                        entries => entries.Key,
                        entries => (string?)entries.MaxBy(GetCompletedTime)!.Attribute("status") ?? ""
                    ),
            };
        }
        catch (Exception e) when (e is XmlException or NullReferenceException or ArgumentException)
        {
            throw new ClusterException("cannot parse the output of crm_mon", e);
        }
    }

    /// <summary>crm_mon lists each negative score that applies now, also those that only express a dislike.</summary>
    private static IEnumerable<Ban> ParseBans(XElement root) =>
        from ban in root.Elements("bans").Elements("ban")
        let weight = (string?)ban.Attribute("weight")
        where !int.TryParse(weight, CultureInfo.InvariantCulture, out var score) || score < -Cib.HealthyHostScore
        select new Ban(
            (string?)ban.Attribute("id") ?? "",
            (string?)ban.Attribute("resource") ?? "",
            (string?)ban.Attribute("node") ?? ""
        );

    private static NodeView ParseNode(XElement node, List<XElement> attributes, ILookup<string, Ban> bans)
    {
        var name = (string?)node.Attribute("name") ?? "";
        var nodeAttributes = attributes
            .Where(entry => (string?)entry.Attribute("name") == name)
            .Elements("attribute")
            .ToList();
        return new NodeView(
            name,
            GetFlag(node, "online"),
            GetFlag(node, "unclean"),
            GetNodeAttribute(ResourceNames.ReachabilityAttribute)
        )
        {
            PortAttribute = GetNodeAttribute(ResourceNames.PortAttribute),
            HasInvalidConfig = GetNodeAttribute(ResourceNames.InvalidConfigAttribute) == ResourceNames.InvalidConfig,
            Report = GetNodeAttribute(ResourceNames.NodeReportAttribute) is { } report
                ? NodeReport.Parse(report)
                : null,
            ZeroAttributes =
            [
                .. from entry in nodeAttributes
                where (string?)entry.Attribute("value") == "0"
                select (string?)entry.Attribute("name") ?? "",
            ],
            IsStarting = GetFlag(node, "pending"),
            IsStandby = GetFlag(node, "standby"),
            IsInMaintenance = GetFlag(node, "maintenance"),
            Bans = [.. bans[name]],
        };

        string? GetNodeAttribute(string attribute) =>
            (string?)
                nodeAttributes
                    .FirstOrDefault(entry => (string?)entry.Attribute("name") == attribute)
                    ?.Attribute("value");
    }

    /// <summary>Reads a failure. Its key consists of the resource's name, the task and the interval.</summary>
    private static FailureView ParseFailure(XElement failure)
    {
        var task = (string?)failure.Attribute("task") ?? "";
        var key = (string?)failure.Attribute("op_key") ?? "";
        var end = key.LastIndexOf($"_{task}_", StringComparison.Ordinal);
        var reason = (string?)failure.Attribute("exitreason");
        return new FailureView(
            (end < 0 ? key : key[..end]).Split(':')[0],
            (string?)failure.Attribute("node") ?? "",
            task,
            string.IsNullOrEmpty(reason) ? (string?)failure.Attribute("exitstatus") ?? "" : reason
        )
        {
            // These codes of an agent mean that the node lacks something.
            ExcludesNode = task == "start" || (string?)failure.Attribute("exitcode") is "2" or "3" or "4" or "5",
        };
    }

    /// <summary>The time, in a format that sorts correctly as text.</summary>
    private static string GetCompletedTime(XElement fenceEvent) => (string?)fenceEvent.Attribute("completed") ?? "";

    private static ResourceView ParseResource(XElement resource) =>
        new(
            (string?)resource.Attribute("id") ?? "",
            (string?)resource.Element("node")?.Attribute("name"),
            GetFlag(resource, "active"),
            GetFlag(resource, "failed"),
            // The role shows a change: Starting, Stopping. A pending monitor is separate.
            (string?)resource.Attribute("role")
                is { } role
                    and not ("Started" or "Stopped")
                ? role
                : (string?)resource.Attribute("pending")
        )
        {
            IsDisabled = (string?)resource.Attribute("target_role") == "Stopped",
            IsUnmanaged = (string?)resource.Attribute("managed") == "false",
            IsBlocked = GetFlag(resource, "blocked"),
            IsOnSeveralNodes = resource.Elements("node").Count() > 1,
            IsFenceDevice = GetAgent(resource).StartsWith("stonith:", StringComparison.Ordinal),
            IsVip = GetAgent(resource) == $"ocf:{ResourceNames.Provider}:vip",
        };

    private static string GetAgent(XElement resource) => (string?)resource.Attribute("resource_agent") ?? "";

    private static bool GetFlag(XElement? element, string name) => (string?)element?.Attribute(name) == "true";
}
