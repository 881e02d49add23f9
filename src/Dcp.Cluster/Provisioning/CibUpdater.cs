using System.Text;
using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Updates a running cluster's configuration to that of a bundle, but only the elements that dcp writes. An
/// administrator's additions stay, and unchanged elements are written as they are, so that nothing is restarted or
/// moved. All in one step, or not at all.
/// </summary>
internal static class CibUpdater
{
    /// <summary>The creation time of the last bundle that changed Pacemaker's configuration.</summary>
    private const string AppliedAtProperty = "dcp-applied";

    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Adds all resources of the bundle to a cluster that has none. True if it has done so. A cluster uses the newest
    /// configuration of its hosts, which may be an empty one.
    /// </summary>
    /// <exception cref="ClusterException">Pacemaker does not answer, or refuses the change.</exception>
    internal static async Task<bool> TryInitializeAsync(ClusterBundle bundle, CancellationToken cancellation)
    {
        var isInitialized = false;
        await Polling.UntilAsync(
            async () =>
            {
                if ((await MemberChange.ReadResourcesAsync()).HasElements)
                    return true;
                await ApplyAsync(bundle, force: true);
                return isInitialized = true;
            },
            s_responseTimeout,
            cancellation
        );
        return isInitialized;
    }

    /// <summary>Returns descriptions of the added, changed and removed elements.</summary>
    /// <exception cref="ClusterException">Pacemaker does not answer here, or refuses the change. Nothing was
    /// changed.</exception>
    internal static async Task<IReadOnlyList<string>> ApplyAsync(ClusterBundle bundle, bool force)
    {
        await Watchdog.CheckAsync(bundle, isClusterRunning: true);
        var configuration = await ClusterControl.ReadConfigurationAsync();
        var previousNodes = ListNodesWithFenceDevice(configuration);
        var desired = XElement.Parse(bundle.Cib).Element("configuration")!;
        var changes = Reconcile(configuration, desired);
        var appliedAt = ClusterProperty.Find(configuration, AppliedAtProperty);
        var createdAt = bundle.CreatedAt.UtcDateTime.ToString("O");
        var isBundleOlder = string.CompareOrdinal(createdAt, appliedAt) < 0;
        if (changes.Count > 0 && isBundleOlder && !force)
            throw new ClusterInputException(
                $"the cluster has changed since this bundle was made, and it would undo that ({string.Join(", ", changes)}). "
                    + "Run 'dcp cluster init' for a current one, or use --force"
            );
        await MemberChange.RequireOfflineAsync(previousNodes.Except(ListNodesWithFenceDevice(configuration)));
        var hasNewNodes = NewNodes.Update(configuration, bundle.Members.Select(member => member.Name));
        if (changes.Count == 0 && !hasNewNodes)
            return changes;

        // The configuration has the fence devices' passwords.
        var xml = Encoding.UTF8.GetBytes(configuration.ToString(SaveOptions.DisableFormatting));
        var result = await ExternalTool.RunAsync(
            ["cibadmin", "--replace", "--scope", "configuration", "--xml-pipe"],
            xml,
            s_responseTimeout
        );
        if (!result.Ok)
            throw new ClusterException($"cibadmin --replace: {result.ErrorMessage}");
        await ClusterProperty.TryReplaceAsync(AppliedAtProperty, appliedAt, createdAt);
        return changes;
    }

    /// <summary>Changes <paramref name="configuration"/> to the wanted one, and returns the differences.</summary>
    /// <exception cref="ClusterInputException">The change does not fit an administrator's additions.</exception>
    internal static IReadOnlyList<string> Reconcile(XElement configuration, XElement desired)
    {
        var previousResources = ListResources(configuration);
        List<string> changes = [];
        foreach (var section in desired.Elements())
        {
            if (configuration.Element(section.Name) is null)
                configuration.Add(new XElement(section.Name));
            changes.AddRange(ReconcileSection(configuration.Element(section.Name)!, section));
        }

        foreach (var resource in previousResources.Except(ListResources(configuration)))
        {
            if (OperatorConstraints.ListReferences(configuration, resource).ToList() is [var first, ..] references)
                throw new ClusterInputException(
                    $"{resource} cannot be removed, because Pacemaker's configuration refers to it in "
                        + $"{string.Join(", ", references)}. Delete each first, as in: cibadmin --delete --xpath "
                        + $"\"//*[@id='{first}']\""
                );
        }

        return changes;
    }

    private static List<string> ListResources(XElement configuration) =>
        [.. configuration.Elements("resources").Elements().Select(GetId)];

    private static List<string> ReconcileSection(XElement current, XElement desired)
    {
        List<string> changes = [];
        foreach (var element in desired.Elements())
        {
            var existing = current.Descendants(element.Name).FirstOrDefault(found => GetId(found) == GetId(element));
            if (existing?.Parent is { } parent && parent != current)
                throw new ClusterInputException(
                    $"dcp cannot update {GetId(element)} inside {GetId(parent)}. Take it out, and use constraints instead"
                );
            if (existing is null)
            {
                current.Add(element);
                changes.Add($"added {GetId(element)}");
            }
            else if (
                OperatorOverrides.Merge(existing, element) is var merged
                && !XNode.DeepEquals(Normalize(existing), Normalize(merged))
            )
            {
                existing.ReplaceWith(merged);
                changes.Add($"changed {GetId(element)}");
            }
        }

        foreach (
            var obsolete in current
                .Elements()
                .Where(obsolete =>
                    ResourceNames.IsManaged(obsolete)
                    && desired.Elements().All(element => GetId(element) != GetId(obsolete))
                )
                .ToList()
        )
        {
            obsolete.Remove();
            changes.Add($"removed {GetId(obsolete)}");
        }

        return changes;
    }

    private static List<string> ListNodesWithFenceDevice(XElement configuration)
    {
        var prefix = ResourceNames.Fence("");
        return
        [
            .. from id in MemberChange.GetFenceDevices(configuration)
            where id.StartsWith(prefix, StringComparison.Ordinal)
            select id[prefix.Length..],
        ];
    }

    private static string GetId(XElement element) => element.Attribute("id")?.Value ?? "";

    /// <summary>Sorts attributes and named elements, because their order has no meaning.</summary>
    private static XElement Normalize(XElement element) =>
        new(
            element.Name,
            element.Attributes().OrderBy(attribute => attribute.Name.LocalName, StringComparer.Ordinal),
            element.Elements().OrderBy(GetId, StringComparer.Ordinal).Select(Normalize)
        );
}
