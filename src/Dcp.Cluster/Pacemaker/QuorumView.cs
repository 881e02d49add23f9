using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Pacemaker;

/// <summary>Corosync's votes and links, as this host sees them.</summary>
/// <param name="WaitsForAll">There is no quorum because this host has not seen all others since its start.</param>
internal sealed partial record QuorumView(int Votes, int ExpectedVotes, int RequiredVotes, bool WaitsForAll)
{
    internal bool IsQuorate => Votes >= RequiredVotes && !WaitsForAll;

    internal bool HasDevice { get; init; }

    /// <summary>The quorum device does not vote for this part of the cluster.</summary>
    internal bool LacksDeviceVote { get; init; }

    /// <inheritdoc cref="Corosync.CorosyncLinks.FindDead"/>
    internal IReadOnlyList<(int Link, int NodeId)> DeadLinks { get; init; } = [];

    /// <summary>Null if Corosync does not answer here.</summary>
    internal static async Task<QuorumView?> ReadAsync()
    {
        var result = await ExternalTool.RunAsync(["corosync-quorumtool", "-s"], ExternalTool.DefaultTimeout);
        return Parse(result.Output) is { } quorum
            ? quorum with
            {
                DeadLinks = await Corosync.CorosyncLinks.FindDeadAsync(),
            }
            : null;
    }

    internal static QuorumView? Parse(string text)
    {
        var fields = text.Split('\n')
            .Select(line => line.Split(':', 2, StringSplitOptions.TrimEntries))
            .Where(pair => pair.Length == 2)
            .DistinctBy(pair => pair[0])
            .ToDictionary(pair => pair[0], pair => pair[1]);
        if (GetNumber("Total votes") is not { } votes || GetNumber("Expected votes") is not { } expectedVotes)
            return null;

        // The value is "2 Activity blocked" without quorum.
        var requiredVotes = GetNumber("Quorum") ?? (expectedVotes / 2) + 1;
        var isQuorate = fields.GetValueOrDefault("Quorate") == "Yes";
        var waitsForAll = fields.GetValueOrDefault("Flags")?.Contains("WaitForAll", StringComparison.Ordinal) == true;
        return new QuorumView(votes, expectedVotes, requiredVotes, waitsForAll && !isQuorate && votes >= requiredVotes)
        {
            HasDevice = DevicePattern().IsMatch(text),
            LacksDeviceVote = DevicePattern().Match(text).Groups["missing"].Success,
        };

        int? GetNumber(string name) =>
            int.TryParse(
                fields.GetValueOrDefault(name)?.Split(' ')[0],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var number
            )
                ? number
                : null;
    }

    /// <summary>
    /// The quorum device is member number 0, with its present and its expected votes. A removed one is still in the
    /// list, with no expected votes.
    /// </summary>
    [GeneratedRegex(@"^\s+0\s+([1-9]\d*\s+Qdevice|0\s+Qdevice \(votes (?<missing>[1-9]))", RegexOptions.Multiline)]
    private static partial Regex DevicePattern();
}
