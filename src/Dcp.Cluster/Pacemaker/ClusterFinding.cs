namespace Dcp.Cluster.Pacemaker;

/// <summary>A problem in one line, and the command that fixes it or shows more.</summary>
/// <param name="Kind">One of <see cref="Kinds"/>, which are label values of a metric.</param>
internal sealed record ClusterFinding(string Text, string Command, string Kind)
{
    internal const string Quorum = "quorum";
    internal const string Node = "node";
    internal const string Vip = "vip";
    internal const string Fencing = "fencing";
    internal const string Config = "config";
    internal const string Other = "other";

    internal static IReadOnlyList<string> Kinds { get; } = [Quorum, Node, Vip, Fencing, Config, Other];

    public override string ToString() => $"PROBLEM: {Text} | {Command}";
}
