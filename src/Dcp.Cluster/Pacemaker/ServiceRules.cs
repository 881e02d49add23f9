using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// The constraints by which a VIP prefers a node that has a link to its clients, and that the database admits. dcp
/// 0.4.1 would leave them behind when it removes a VIP, which Pacemaker refuses. So an existing cluster gets them only
/// after all its nodes are upgraded.
/// </summary>
internal static partial class ServiceRules
{
    /// <summary>A VIP lacks its rules, and all nodes are ready for them.</summary>
    internal static bool AreDue(XElement configuration, ClusterView view) =>
        AreKnownToAll(configuration, view)
        && ListVips(configuration).Except(List(configuration).Select(rule => (string?)rule.Attribute("rsc"))).Any();

    /// <summary>Removes the rules from <paramref name="desired"/> if it is too early to introduce them.</summary>
    internal static void PostponeDuringUpgrade(XElement desired, XElement configuration, ClusterView view)
    {
        var isNewCluster = !configuration.Descendants("primitive").Any();
        if (!isNewCluster && !List(configuration).Any() && !AreKnownToAll(configuration, view))
            List(desired).Remove();
    }

    /// <summary>An offline node has no report, and may be old.</summary>
    private static bool AreKnownToAll(XElement configuration, ClusterView view) =>
        (view with { NewNodes = NewNodes.Read(configuration) }).Members.All(node =>
            node.Report is { KnowsServiceRules: true }
        );

    private static IEnumerable<string?> ListVips(XElement configuration) =>
        from resource in configuration.Descendants("primitive").Where(ResourceNames.IsManaged)
        where (string?)resource.Attribute("type") == "vip"
        select (string?)resource.Attribute("id");

    private static IEnumerable<XElement> List(XElement configuration) =>
        configuration
            .Descendants("rsc_location")
            .Where(rule => IdPattern().IsMatch((string?)rule.Attribute("id") ?? ""));

    [GeneratedRegex(@"^vip\d+-needs-(link|admission)$")]
    private static partial Regex IdPattern();
}
