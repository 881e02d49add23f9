using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Dcp.Cluster.Pacemaker;

/// <summary>The names of resources and attributes, which tools, status and agents share.</summary>
internal static partial class ResourceNames
{
    internal const string Provider = "dcp";
    internal const string Pooler = "pooler";
    internal const string PoolerClone = "pooler-clone";

    /// <summary>Node attribute: 1 while the host's dcp reaches a database.</summary>
    internal const string ReachabilityAttribute = "dcp-database";

    /// <summary>
    /// Node attribute: the port at which the host's dcp serves clients of an address; 0 when it cannot.
    /// </summary>
    internal const string PortAttribute = "dcp-port";

    /// <summary>Node attribute: <see cref="InvalidConfig"/> while dcp would not start with the host's files.</summary>
    internal const string InvalidConfigAttribute = "dcp-files";
    internal const string InvalidConfig = "unusable";

    /// <summary>Node attribute: the node's <see cref="NodeReport"/>.</summary>
    internal const string NodeReportAttribute = "dcp-served";

    /// <summary>Node attribute: 0 while the database rejects the node, or the node alone has lost a primary.</summary>
    internal const string AdmissionAttribute = "dcp-admitted";

    /// <summary>Node attribute: 0 while a <see cref="Vip.Link"/> has no carrier.</summary>
    internal static string LinkAttribute(string link) => $"dcp-link-{link}";

    internal static string Vip(int index) => $"vip{index + 1}";

    internal static string Fence(string node) => $"fence-{node}";

    /// <summary>The resource or constraint is one that dcp writes.</summary>
    internal static bool IsManaged(XElement element)
    {
        var id = element.Attribute("id")?.Value ?? "";
        if (ManagedIdPattern().IsMatch(id))
            return true;

        // Other software may have fence devices too, so the name alone is not sufficient.
        return element.Name.LocalName switch
        {
            "primitive" => id.StartsWith(Fence(""), StringComparison.Ordinal)
                && element.Descendants("nvpair").Any(pair => pair.Attribute("id")?.Value == $"{id}-pcmk_host_list"),
            "rsc_location" => element.Attribute("rsc")?.Value is { } device
                && device.StartsWith(Fence(""), StringComparison.Ordinal)
                && id == BanConstraint(device),
            _ => false,
        };
    }

    /// <summary>The name of the constraint that keeps a fence device off the host that it powers off.</summary>
    internal static string BanConstraint(string device) => $"{device}-elsewhere";

    [GeneratedRegex(
        @"^(pooler-clone|vip\d+(-with-pooler|-after-pooler|-needs-(database|port|link|admission)|-apart-from-vip\d+)?)$"
    )]
    private static partial Regex ManagedIdPattern();
}
