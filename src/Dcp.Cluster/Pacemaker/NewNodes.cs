using System.Xml.Linq;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// The nodes that are in [cluster] but have never joined. Pacemaker fences every node that it has not seen, because it
/// might hold resources. A new node cannot, so a property set turns that off until the last one has joined.
/// </summary>
internal static class NewNodes
{
    private const string PropertyName = "dcp-new-nodes";
    private const string SetId = $"{PropertyName}-set";

    internal static IReadOnlyList<string> Read(XElement cib) =>
        ClusterProperty.Find(cib, PropertyName)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Replaces the list in a configuration.</summary>
    internal static void Write(XElement configuration, IReadOnlyCollection<string> nodes)
    {
        var options = configuration.Descendants("crm_config").Single();
        options.Elements().Where(set => (string?)set.Attribute("id") == SetId).Remove();

        // The score overrides dcp's other options. Without startup fencing, there is no reason to wait for other nodes.
        if (nodes.Count > 0)
            options.Add(
                Markup.Element(
                    $"""
                    <cluster_property_set id="{SetId}" score="1">
                        <nvpair id="{PropertyName}" name="{PropertyName}" value="{string.Join(' ', nodes)}"/>
                        <nvpair id="{PropertyName}-fencing" name="startup-fencing" value="false"/>
                        <nvpair id="{PropertyName}-deadtime" name="dc-deadtime" value="1s"/>
                    </cluster_property_set>
                    """
                )
            );
    }

    /// <summary>Adds the nodes that Pacemaker does not know, and drops those that are no longer wanted.</summary>
    /// <returns>True if the list has changed.</returns>
    internal static bool Update(XElement configuration, IEnumerable<string> wantedNodes)
    {
        var before = Read(configuration);
        var knownNodes = configuration
            .Elements("nodes")
            .Elements("node")
            .Select(node => (string?)node.Attribute("uname"));
        var after = wantedNodes.Where(node => before.Contains(node) || !knownNodes.Contains(node)).ToList();
        if (after.SequenceEqual(before))
            return false;
        Write(configuration, after);
        return true;
    }

    /// <summary>Removes the nodes that have joined from the running cluster's list.</summary>
    /// <exception cref="ClusterException">Pacemaker does not answer.</exception>
    internal static async Task RemoveJoinedAsync(XElement cib)
    {
        // A change without quorum could make this node's configuration win over the cluster's.
        var nodes = Read(cib);
        if (nodes.Count == 0 || (string?)cib.Attribute("have-quorum") != "1")
            return;
        var joinedNodes = cib.Descendants("node_state")
            .Where(state => (string?)state.Attribute("join") == "member")
            .Select(state => (string?)state.Attribute("uname"));
        var remaining = nodes.Where(node => !joinedNodes.Contains(node)).ToList();
        var text = string.Join(' ', nodes);
        if (remaining.Count == 0)
            await ExternalTool.GetOutputAsync([
                "cibadmin",
                "--delete",
                "--xpath",
                $"//cluster_property_set[@id='{SetId}'][nvpair/@value='{text}']",
            ]);
        else if (remaining.Count < nodes.Count)
            await ClusterProperty.TryReplaceAsync(PropertyName, text, string.Join(' ', remaining));
    }
}
