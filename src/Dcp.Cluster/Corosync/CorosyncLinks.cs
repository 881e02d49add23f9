using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Corosync;

/// <summary>Reads the state of this host's links to the other nodes.</summary>
internal static partial class CorosyncLinks
{
    /// <inheritdoc cref="FindDead"/>
    internal static async Task<IReadOnlyList<(int Link, int NodeId)>> FindDeadAsync()
    {
        // The exit code is 1 if a link is down.
        var result = await ExternalTool.RunAsync(["corosync-cfgtool", "-s"], ExternalTool.DefaultTimeout);
        return FindDead(result.Output);
    }

    /// <summary>The links that are down, to nodes that another link still reaches.</summary>
    /// <param name="status">The output of <c>corosync-cfgtool -s</c>.</param>
    internal static IReadOnlyList<(int Link, int NodeId)> FindDead(string status)
    {
        var links = (
            from section in status.Split("LINK ID ").Skip(1)
            let link = ParseNumber(string.Concat(section.TakeWhile(char.IsAsciiDigit)))
            from match in PeerPattern().Matches(section)
            select (Link: link, NodeId: ParseNumber(match.Groups["id"].Value), IsUp: !match.Groups["down"].Success)
        ).ToList();
        return
        [
            .. from link in links
            where !link.IsUp && links.Any(other => other.NodeId == link.NodeId && other.IsUp)
            select (link.Link, link.NodeId),
        ];

        static int ParseNumber(string digits) =>
            int.TryParse(digits, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    [GeneratedRegex(@"nodeid:?\s+(?<id>\d+):\s+(?<down>dis)?connected")]
    private static partial Regex PeerPattern();
}
