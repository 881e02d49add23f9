using System.Xml;
using System.Xml.Linq;
using Dcp.Cluster.Tools;

namespace Dcp.Cluster.Pacemaker;

/// <summary>The state of a cluster according to <c>crm_mon --output-as=xml</c>.</summary>
internal sealed record ClusterView
{
    private const string Program = "/usr/sbin/crm_mon";

    public required bool Quorum { get; init; }

    /// <summary>The host that makes the decisions, or null while none is elected.</summary>
    public string? Coordinator { get; init; }

    public required IReadOnlyList<NodeView> Nodes { get; init; }

    public required IReadOnlyList<ResourceView> Resources { get; init; }

    public bool Maintenance { get; init; }

    public bool Fencing { get; init; }

    /// <summary>The failures, the oldest first.</summary>
    public IReadOnlyList<FailureView> Failures { get; init; } = [];

    /// <summary>The result of the latest attempt to fence each host.</summary>
    public IReadOnlyDictionary<string, string> Fencings { get; init; } = new Dictionary<string, string>();

    internal bool LastFencingFailed(string node) => Fencings.GetValueOrDefault(node) == "failed";

    /// <summary>The host that runs a resource; null if there is none or the resource is changing.</summary>
    internal string? HostOf(string resource) =>
        Resources.FirstOrDefault(found => found.Name == resource && found is { Active: true, IsSettled: true })?.Node;

    internal IReadOnlyList<string> AddressesOf(string node) =>
        [
            .. from found in Resources
            where found is { IsVip: true, Active: true } && found.Node == node
            select found.Name,
        ];

    /// <summary>The state according to this host; null if Pacemaker is missing here, or does not answer.</summary>
    internal static async Task<ClusterView?> FindAsync(CancellationToken cancellation)
    {
        if (!File.Exists(Program))
            return null;
        try
        {
            return Parse(
                await Tool.OutputAsync([Program, "--output-as=xml", "-A", "-1"], cancellation).ConfigureAwait(false)
            );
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
            var dc = root.Element("summary")?.Element("current_dc");
            var options = root.Element("summary")?.Element("cluster_options");
            var attributes = root.Element("node_attributes")?.Elements("node").ToList() ?? [];
            return new ClusterView
            {
                Quorum = Flag(dc, "with_quorum"),
                Coordinator = Flag(dc, "present") ? (string?)dc!.Attribute("name") : null,
                Maintenance = Flag(options, "maintenance-mode"),
                // The name since Pacemaker 3.0.2, and the earlier one.
                Fencing = Flag(options, "fencing-enabled") || Flag(options, "stonith-enabled"),
                Nodes = [.. root.Elements("nodes").Elements("node").Select(node => Node(node, attributes))],
                Resources = [.. root.Elements("resources").Descendants("resource").Select(Resource)],
                Failures = [.. root.Elements("failures").Elements("failure").Select(Failure)],
                Fencings = root.Elements("fence_history")
                    .Elements("fence_event")
                    .Where(entry => entry.Attribute("completed") is not null)
                    .GroupBy(entry => (string?)entry.Attribute("target") ?? "")
                    .ToDictionary(
                        entries => entries.Key,
                        entries => (string?)entries.MaxBy(Completed)!.Attribute("status") ?? ""
                    ),
            };
        }
        catch (Exception e) when (e is XmlException or NullReferenceException or ArgumentException)
        {
            throw new ClusterException("cannot parse the output of crm_mon", e);
        }
    }

    private static NodeView Node(XElement node, List<XElement> attributes)
    {
        var name = (string?)node.Attribute("name") ?? "";
        var own = attributes.Where(entry => (string?)entry.Attribute("name") == name).Elements("attribute").ToList();
        return new NodeView(name, Flag(node, "online"), Flag(node, "unclean"), Value(ResourceNames.DatabaseAttribute))
        {
            Port = Value(ResourceNames.PortAttribute),
            Files = Value(ResourceNames.FilesAttribute),
            IsStarting = Flag(node, "pending"),
            IsStandby = Flag(node, "standby"),
        };

        string? Value(string attribute) =>
            (string?)own.FirstOrDefault(entry => (string?)entry.Attribute("name") == attribute)?.Attribute("value");
    }

    /// <summary>Reads a failure. Its key consists of the resource's name, the task and the interval.</summary>
    private static FailureView Failure(XElement failure)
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
        );
    }

    /// <summary>The time, in a format that sorts correctly as text.</summary>
    private static string Completed(XElement fencing) => (string?)fencing.Attribute("completed") ?? "";

    private static ResourceView Resource(XElement resource) =>
        new(
            (string?)resource.Attribute("id") ?? "",
            (string?)resource.Element("node")?.Attribute("name"),
            Flag(resource, "active"),
            Flag(resource, "failed"),
            // The role shows a change: Starting, Stopping. A pending monitor is separate.
            (string?)resource.Attribute("role")
                is { } role
                    and not ("Started" or "Stopped")
                ? role
                : (string?)resource.Attribute("pending")
        )
        {
            IsDisabled = (string?)resource.Attribute("target_role") == "Stopped",
            IsFencing = Agent(resource).StartsWith("stonith:", StringComparison.Ordinal),
            IsVip = Agent(resource) == $"ocf:{ResourceNames.Provider}:vip",
        };

    private static string Agent(XElement resource) => (string?)resource.Attribute("resource_agent") ?? "";

    private static bool Flag(XElement? element, string name) => (string?)element?.Attribute(name) == "true";
}
