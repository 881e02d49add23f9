using System.Globalization;

namespace Dcp.Cluster.Corosync;

/// <summary>
/// Reads the node ids from a corosync.conf. A host must keep its id for the life of the cluster, because the other
/// hosts identify it by that id.
/// </summary>
internal static class NodeIds
{
    internal static IReadOnlyDictionary<string, int> Parse(string conf)
    {
        Dictionary<string, int> ids = [];
        Dictionary<string, string> entry = [];
        foreach (var line in conf.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.EndsWith('{'))
                entry.Clear();
            else if (line.Split(':', 2, StringSplitOptions.TrimEntries) is [var name, var value])
                entry[name] = value;
            else if (
                line == "}"
                && entry.TryGetValue("name", out var nodeName)
                && int.TryParse(entry.GetValueOrDefault("nodeid"), CultureInfo.InvariantCulture, out var nodeId)
            )
                ids[nodeName] = nodeId;
        }

        return ids;
    }

    /// <summary>The reason why hosts cannot change from one file to the other; null if they can.</summary>
    internal static string? ValidateChange(string oldConf, string newConf)
    {
        var oldIds = Parse(oldConf);
        foreach (var (name, newId) in Parse(newConf).OrderBy(node => node.Value))
        {
            if (oldIds.TryGetValue(name, out var oldId) && oldId != newId)
                return $"the node ID of {name} would change from {oldId} to {newId}. Keep the order of the nodes in "
                    + "[cluster]: add new nodes last, and replace a removed node's line with 'node NAME = none'";
        }

        return null;
    }
}
