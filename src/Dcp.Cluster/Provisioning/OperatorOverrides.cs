using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Settings that an administrator has made with pcs, crmsh or crm_resource in an element that dcp writes: maintenance
/// mode, a disabled resource, an option with another value. A bundle does not contain them, so they stay.
/// </summary>
internal static class OperatorOverrides
{
    /// <summary>The wanted element, with the administrator's settings from the present one.</summary>
    internal static XElement Merge(XElement current, XElement desired)
    {
        XElement merged = new(desired);
        foreach (var child in current.Elements())
        {
            var existing = merged
                .Elements()
                .FirstOrDefault(candidate => candidate.Name == child.Name && GetId(candidate) == GetId(child));
            switch (child.Name.LocalName)
            {
                case "nvpair" when IsOptionSet(current):
                    MergeOption(merged, child);
                    break;
                case "meta_attributes" when existing is null:
                    // meta_attributes must come before the clone's resource.
                    merged.AddFirst(new XElement(child));
                    break;
                case "meta_attributes" or "primitive" when existing is not null:
                    existing.ReplaceWith(Merge(child, existing));
                    break;
            }
        }

        return merged;
    }

    private static void MergeOption(XElement merged, XElement option)
    {
        var existing = merged.Elements("nvpair").FirstOrDefault(candidate => GetName(candidate) == GetName(option));
        if (existing is null && GetName(option) == Cib.WatchdogOption)
            return;
        if (existing is null)
            merged.Add(new XElement(option));
        else if (!Cib.IsManagedValue(option.Parent!, GetName(option), option.Attribute("value")?.Value ?? ""))
            existing.SetAttributeValue("value", option.Attribute("value")?.Value);
    }

    private static bool IsOptionSet(XElement element) =>
        element.Name.LocalName is "cluster_property_set" or "meta_attributes";

    private static string GetId(XElement element) => element.Attribute("id")?.Value ?? "";

    private static string GetName(XElement element) => element.Attribute("name")?.Value ?? "";
}
