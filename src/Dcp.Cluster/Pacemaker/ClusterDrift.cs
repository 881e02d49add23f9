using System.Text.RegularExpressions;
using System.Xml.Linq;
using Dcp.Cluster.Config;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// Compares [cluster] with what Pacemaker and Corosync run. Only the operator's choices count, and not the scores and
/// timeouts that another version of dcp would write differently.
/// </summary>
internal static partial class ClusterDrift
{
    /// <summary>The names of the resources and settings that differ. They reveal no value.</summary>
    /// <param name="cib">Pacemaker's configuration, or its resources.</param>
    internal static IReadOnlyList<string> Find(ClusterConfig cluster, XElement cib, string corosyncConf)
    {
        var wanted = DescribeResources(Cib.CreateDocument(cluster.ToModel(ClusterBundle.PoolerConfigPath)))
            .Concat(
                DescribeCorosync(CorosyncConf.Write(cluster.Name, cluster.Nodes, cluster.Timing, cluster.QuorumDevice))
            )
            .ToList();
        var running = DescribeResources(cib).Concat(DescribeCorosync(corosyncConf)).ToList();
        return
        [
            .. wanted
                .Except(running)
                .Concat(running.Except(wanted))
                .Select(item => item.Name)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<(string Name, string Value)> DescribeResources(XElement cib) =>
        from resource in cib.Descendants("primitive").Where(ResourceNames.IsManaged)
        from pair in resource.Elements("instance_attributes").Elements("nvpair")
        let name = (string?)pair.Attribute("name") ?? ""
        where !DerivedParameterPattern().IsMatch(name)
        select (
            resource.Attribute("id")!.Value,
            $"{(string?)resource.Attribute("type")} {name}={(string?)pair.Attribute("value")}"
        );

    private static IEnumerable<(string Name, string Value)> DescribeCorosync(string conf) =>
        NodeIds
            .Parse(conf)
            .Select(node => ($"node {node.Key}", $"{node.Value}"))
            .Concat(
                from match in CorosyncSettingPattern().Matches(conf)
                let name = match.Groups["name"].Value
                select (
                    name switch
                    {
                        "token" => name,
                        "host" => "qnetd",
                        _ => "node addresses",
                    },
                    $"{name} {match.Groups["value"].Value}"
                )
            );

    [GeneratedRegex("^pcmk_(host_(check|argument)|(reboot|off)_timeout)$")]
    private static partial Regex DerivedParameterPattern();

    [GeneratedRegex(@"^\s*(?<name>token|host|ring\d_addr):\s*(?<value>\S+)", RegexOptions.Multiline)]
    private static partial Regex CorosyncSettingPattern();
}
