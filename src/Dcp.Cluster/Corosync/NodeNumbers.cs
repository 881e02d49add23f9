using System.Globalization;

namespace Dcp.Cluster.Corosync;

/// <summary>
/// The nodes of any corosync.conf. A host keeps its number for the life of the cluster, because with another number it
/// would be another host for the others.
/// </summary>
internal static class NodeNumbers
{
    internal static IReadOnlyDictionary<string, int> Of(string conf)
    {
        Dictionary<string, int> numbers = [];
        Dictionary<string, string> entry = [];
        foreach (var line in conf.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.EndsWith('{'))
                entry.Clear();
            else if (line.Split(':', 2, StringSplitOptions.TrimEntries) is [var name, var value])
                entry[name] = value;
            else if (
                line == "}"
                && entry.TryGetValue("name", out var node)
                && int.TryParse(entry.GetValueOrDefault("nodeid"), CultureInfo.InvariantCulture, out var number)
            )
                numbers[node] = number;
        }

        return numbers;
    }

    /// <summary>The reason why hosts cannot change from one file to the other; null if they can.</summary>
    internal static string? Problem(string before, string after)
    {
        var old = Of(before);
        foreach (var (name, number) in Of(after).OrderBy(node => node.Value))
        {
            if (old.TryGetValue(name, out var known) && known != number)
                return $"the node ID of {name} would change from {known} to {number}. Keep the order of the nodes in "
                    + "[cluster]: add new nodes last, and replace a removed node's line with 'node NAME = none'";
        }

        return null;
    }
}
