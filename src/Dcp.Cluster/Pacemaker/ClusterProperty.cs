using System.Xml.Linq;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Pacemaker;

/// <summary>dcp's own properties in Pacemaker's configuration. Each is in a property set of its own.</summary>
internal static class ClusterProperty
{
    // CRM_EX_NOSUCH and CRM_EX_EXISTS of Pacemaker's tools.
    private const int NoSuchObjectExitCode = 105;
    private const int AlreadyExistsExitCode = 108;

    /// <summary>Null if the property is not set.</summary>
    /// <exception cref="ClusterException">Pacemaker does not answer.</exception>
    internal static async Task<string?> ReadAsync(string name) =>
        Find(XElement.Parse(await ClusterControl.QueryAsync(["cibadmin", "--query", "--scope", "crm_config"])), name);

    internal static string? Find(XElement cib, string name) =>
        (string?)
            cib.Descendants("nvpair").FirstOrDefault(pair => (string?)pair.Attribute("id") == name)?.Attribute("value");

    /// <summary>Sets a property, but only if it still has the expected value, or is still unset.</summary>
    /// <exception cref="ClusterException">Pacemaker does not answer.</exception>
    internal static async Task<bool> TryReplaceAsync(string name, string? expected, string value)
    {
        var pair = Markup.Element($"""<nvpair id="{name}" name="{name}" value="{value}"/>""");
        var set = Markup.Element($"""<cluster_property_set id="{name}-set">{pair}</cluster_property_set>""");
        string[] arguments = expected is null
            ? ["--create", "--scope", "crm_config", "--xml-text", set.ToString()]
            : ["--modify", "--xpath", $"//nvpair[@id='{name}'][@value='{expected}']", "--xml-text", pair.ToString()];
        var result = await ExternalTool.RunAsync(["cibadmin", .. arguments], ExternalTool.DefaultTimeout);
        return result.Ok || result.ExitCode is NoSuchObjectExitCode or AlreadyExistsExitCode
            ? result.Ok
            : throw new ClusterException($"cannot set the cluster property {name}: {result.ErrorMessage}");
    }
}
