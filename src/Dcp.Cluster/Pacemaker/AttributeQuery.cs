using System.Text.RegularExpressions;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// Reads all nodes' values of an attribute, including the private and delayed ones that the CIB lacks.
/// </summary>
internal static partial class AttributeQuery
{
    internal static async Task<string> RunAsync(string name, TimeSpan timeout)
    {
        // Pacemaker 2.1.5 ignores --all if this variable names a node, as it does for a resource agent.
        string[] withoutNode = ["/usr/bin/env", "--unset=OCF_RESKEY_CRM_meta_on_node"];
        string[] command = [.. withoutNode, "attrd_updater", "--query", "--all", "--name", name];
        return (await ExternalTool.RunAsync(command, timeout)).Output;
    }

    /// <summary>Returns the values by node.</summary>
    internal static ILookup<string, string> Parse(string output) =>
        ValuePattern()
            .Matches(output)
            .ToLookup(match => match.Groups["host"].Value, match => match.Groups["value"].Value);

    [GeneratedRegex("host=\"(?<host>[^\"]*)\" value=\"(?<value>[^\"]*)\"")]
    private static partial Regex ValuePattern();
}
