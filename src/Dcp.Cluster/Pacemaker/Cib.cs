using System.Globalization;
using System.Xml.Linq;
using Dcp.Cluster.Config;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// Writes Pacemaker's configuration (the CIB) as XML. dcp runs on every host as a clone. An address can only be on a
/// host with a running dcp, prefers one that serves its clients and reaches a database, and avoids other addresses
/// while there are enough hosts.
/// </summary>
internal static class Cib
{
    // An address prefers, in this order: a host with a link to its clients, one whose dcp is ready for them, one that
    // reaches a database, one that the database admits, its present host, and one without another address. These scores
    // only add, because Pacemaker uses no host with a score below 0. With penalties, a fault common to all hosts would
    // leave the address on none.
    private const int LinkScore = 40000;
    private const int ServingHostScore = 20000;
    private const int DatabaseScore = 10000;
    private const int AdmissionScore = 5000;
    private const string StickinessScore = "100";
    private const string SpreadScore = "-50";

    /// <summary>A VIP's score on a healthy host. A penalty that exceeds it is a ban.</summary>
    internal const int HealthyHostScore = LinkScore + ServingHostScore + DatabaseScore + AdmissionScore;

    /// <summary>
    /// The values that a stored configuration may have from dcp. Any other value was set by an administrator.
    /// Options that are missing here follow from [cluster] alone.
    /// </summary>
    private static readonly Dictionary<string, string[]> s_managedValues = new()
    {
        ["no-quorum-policy"] = ["stop"],
        ["dc-deadtime"] = ["1s", "200ms", ClusterModel.BootGrace],
        ["cluster-recheck-interval"] = ["60s"],
        [FencingTimeoutOption] = ["20s", .. HostKind.All.Select(kind => $"{kind.FencingTimeoutSeconds}s")],
        ["resource-stickiness"] = [StickinessScore],
        ["migration-threshold"] = ["3"],
        ["failure-timeout"] = ["60s"],
    };

    /// <param name="set">The set of options that has the value.</param>
    internal static bool IsManagedValue(XElement set, string option, string value) =>
        !s_managedValues.TryGetValue(option, out var values)
        || values.Contains(value)
        || (option == FencingTimeoutOption && value == $"{GetMinFencingSeconds(ReadWatchdogSeconds(set))}s");

    private static readonly (string, string)[] s_resourceDefaults =
    [
        ("resource-stickiness", StickinessScore),
        ("migration-threshold", "3"),
        ("failure-timeout", "60s"),
    ];

    private static readonly string[] s_fencingTimeoutOptions = ["pcmk_reboot_timeout", "pcmk_off_timeout"];

    /// <summary>Pacemaker ends at once if this option is set and SBD is not running.</summary>
    internal const string WatchdogOption = "stonith-watchdog-timeout";

    private const string FencingTimeoutOption = "stonith-timeout";
    private const string HostArgumentOption = "pcmk_host_argument";

    /// <summary>
    /// A complete CIB for a new cluster. It uses the oldest feature set and schema, because Pacemaker upgrades old ones
    /// but exits on ones it does not know.
    /// </summary>
    internal static XElement CreateDocument(ClusterModel model) =>
        Markup.Element(
            $"""
            <cib crm_feature_set="3.0.0" validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
                <configuration>
                    {CreateOptions(model)}
                    <nodes/>
                    {CreateResources(model)}
                    {CreateConstraints(model)}
                    <rsc_defaults>
                        <meta_attributes id="dcp-defaults">{NvPairs(
                "dcp-defaults",
                s_resourceDefaults
            )}</meta_attributes>
                    </rsc_defaults>
                </configuration>
            </cib>
            """
        );

    internal static XElement CreateOptions(ClusterModel model)
    {
        var fencingSeconds = Math.Max(model.FencingTimeoutSeconds, GetMinFencingSeconds(model.WatchdogSeconds));
        List<(string Name, string Value)> options =
        [
            ("stonith-enabled", model.FenceDevices.Count > 0 || model.WatchdogSeconds is not null ? "true" : "false"),
            ("no-quorum-policy", "stop"),
            // Time for which a starting host waits for the others' coordinator before it elects one.
            ("dc-deadtime", model.CoordinatorWait),
            ("cluster-recheck-interval", "60s"),
            (FencingTimeoutOption, $"{fencingSeconds}s"),
        ];
        // Twice the watchdog's own time, because it may have been reset at the last moment, and a host may be slow.
        if (model.WatchdogSeconds is { } watchdogSeconds)
            options.Add((WatchdogOption, $"{2 * watchdogSeconds}s"));
        return Markup.Element(
            $"""
            <crm_config>
                <cluster_property_set id="dcp-options">{NvPairs("dcp-options", options)}</cluster_property_set>
            </crm_config>
            """
        );
    }

    /// <summary>Fencing must not time out during the wait for a watchdog, or it would never succeed.</summary>
    private static int GetMinFencingSeconds(int? watchdogSeconds) => 3 * (watchdogSeconds ?? 0);

    /// <summary>Reads the watchdog timeout that <see cref="CreateOptions"/> wrote; null if there is none.</summary>
    internal static int? ReadWatchdogSeconds(XElement cib) =>
        cib.Descendants("nvpair").FirstOrDefault(pair => (string?)pair.Attribute("name") == WatchdogOption) is { } pair
        && int.TryParse(pair.Attribute("value")?.Value.TrimEnd('s'), CultureInfo.InvariantCulture, out var seconds)
            ? seconds / 2
            : null;

    /// <summary>Reads the time that Pacemaker allows for a stop of dcp; null if dcp did not write it.</summary>
    internal static int? ReadStopTimeoutSeconds(XElement cib) =>
        cib.Descendants("op").FirstOrDefault(op => (string?)op.Attribute("id") == $"{ResourceNames.Pooler}-stop")
            is { } stop
        && int.TryParse(stop.Attribute("timeout")?.Value.TrimEnd('s'), CultureInfo.InvariantCulture, out var seconds)
            ? seconds
            : null;

    internal static bool NeedsLongerStopTimeout(XElement cib, ClusterConfig cluster) =>
        ReadStopTimeoutSeconds(cib) < cluster.StopTimeoutSeconds;

    /// <summary>Reads the <see cref="Vip.Link"/> of a VIP; null if there is no such VIP.</summary>
    internal static string? ReadLink(XElement cib, string vip) =>
        ClusterProperty.Find(cib, $"{vip}-nic") ?? ReadAddress(cib, vip);

    /// <summary>Null if there is no such VIP.</summary>
    internal static string? ReadAddress(XElement cib, string vip) => ClusterProperty.Find(cib, $"{vip}-ip");

    private static XElement CreateResources(ClusterModel model) =>
        Markup.Element(
            $"""
            <resources>
                <clone id="{ResourceNames.PoolerClone}">
                    <meta_attributes id="{ResourceNames.PoolerClone}-meta">
                        {NvPairs(ResourceNames.PoolerClone, [("interleave", "true")])}
                    </meta_attributes>
                    {PoolerResource(model)}
                </clone>
                {model.Vips.Select((vip, index) => VipResource(model, vip, index))}
                {model.FenceDevices.Select(device => FenceResource(device, model.FencingTimeoutSeconds))}
            </resources>
            """
        );

    private static XElement PoolerResource(ClusterModel model) =>
        Primitive(
            ResourceNames.Pooler,
            "pooler",
            [("config", model.PoolerConfigPath)],
            [
                ("monitor", $"{model.MonitorIntervalSeconds}s", "20s"),
                ("start", "0s", "60s"),
                ("stop", "0s", $"{model.StopTimeoutSeconds}s"),
                ("reload", "0s", "60s"),
            ]
        );

    private static XElement VipResource(ClusterModel model, Vip vip, int index)
    {
        List<(string, string)> parameters =
        [
            ("ip", vip.Address.ToString()),
            ("cidr_netmask", vip.PrefixLength.ToString(CultureInfo.InvariantCulture)),
            ("config", model.PoolerConfigPath),
            ("drain", $"{model.DrainSeconds}s"),
        ];
        if (vip.Interface is { } nic)
            parameters.Add(("nic", nic));
        return Primitive(
            ResourceNames.Vip(index),
            "vip",
            parameters,
            [("monitor", "2s", "20s"), ("start", "0s", "30s"), ("stop", "0s", $"{model.DrainSeconds + 20}s")]
        );
    }

    private static XElement FenceResource(FenceDevice device, int timeoutSeconds)
    {
        var name = ResourceNames.Fence(device.Node);
        List<(string, string)> parameters =
        [
            .. device.Parameters.Select(pair => (pair.Key, pair.Value)),
            ("pcmk_host_list", device.Node),
            ("pcmk_host_check", "static-list"),
        ];
        // Pacemaker 2.1 would add the host's name as "port", an older name of "plug", and the agent might use either.
        if (IsSet("plug") && !IsSet(HostArgumentOption))
            parameters.Add((HostArgumentOption, "plug"));
        // Time for which Pacemaker waits for the agent. By default, the limit for any other command would apply.
        parameters.AddRange(
            s_fencingTimeoutOptions.Where(option => !IsSet(option)).Select(option => (option, $"{timeoutSeconds}s"))
        );
        return Markup.Element(
            $"""
            <primitive id="{name}" class="stonith" type="{device.Agent}">
                <instance_attributes id="{name}-params">{NvPairs(name, parameters)}</instance_attributes>
                <operations>{Operation(name, ("monitor", "60s", "60s"))}</operations>
            </primitive>
            """
        );

        bool IsSet(string parameter) => device.Parameters.Any(pair => pair.Key == parameter);
    }

    private static XElement Primitive(
        string name,
        string type,
        IEnumerable<(string Name, string Value)> parameters,
        IEnumerable<(string Name, string Interval, string Timeout)> operations
    ) =>
        Markup.Element(
            $"""
            <primitive id="{name}" class="ocf" provider="{ResourceNames.Provider}" type="{type}">
                <instance_attributes id="{name}-params">{NvPairs(name, parameters)}</instance_attributes>
                <operations>{operations.Select(operation => Operation(name, operation))}</operations>
            </primitive>
            """
        );

    private static XElement Operation(string ownerId, (string Name, string Interval, string Timeout) operation) =>
        Markup.Element(
            $"""
            <op id="{ownerId}-{operation.Name}" name="{operation.Name}"
                interval="{operation.Interval}" timeout="{operation.Timeout}"/>
            """
        );

    private static XElement CreateConstraints(ClusterModel model) =>
        new(
            "constraints",
            model.Vips.SelectMany((vip, index) => VipConstraints(vip, index, model.Port)),
            model.FenceDevices.Select(device => BanConstraint(ResourceNames.Fence(device.Node), device.Node))
        );

    private static IEnumerable<XElement> VipConstraints(Vip vip, int index, int port)
    {
        var name = ResourceNames.Vip(index);
        // The order is optional: it only matters if both start or stop at the same time. A mandatory one would restart
        // the address with the clone.
        var constraints = Markup.Element(
            $"""
            <constraints>
                <rsc_colocation id="{name}-with-pooler" rsc="{name}" with-rsc="{ResourceNames.PoolerClone}" score="INFINITY"/>
                <rsc_order id="{name}-after-pooler" first="{ResourceNames.PoolerClone}" then="{name}" kind="Optional"/>
                <rsc_location id="{name}-needs-database" rsc="{name}">
                    <rule id="{name}-needs-database-rule" score="{DatabaseScore}" boolean-op="or">
                        <expression id="{name}-needs-database-high" attribute="{ResourceNames.ReachabilityAttribute}"
                            operation="gte" type="number" value="1"/>
                    </rule>
                </rsc_location>
                {Preference(name, "link", LinkScore, ResourceNames.LinkAttribute(vip.Link), 1)}
                {Preference(name, "admission", AdmissionScore, ResourceNames.AdmissionAttribute, 1)}
                {Preference(name, "port", ServingHostScore, ResourceNames.PortAttribute, port)}
            </constraints>
            """
        );
        var earlierVips = Enumerable.Range(0, index).Select(ResourceNames.Vip);
        return constraints
            .Elements()
            .SkipLast(port > 0 ? 0 : 1)
            .Concat(
                earlierVips.Select(other =>
                    Markup.Element(
                        $"""
                        <rsc_colocation id="{name}-apart-from-{other}" rsc="{name}" with-rsc="{other}" score="{SpreadScore}"/>
                        """
                    )
                )
            );
    }

    /// <summary>A missing attribute counts as healthy, because the host may be starting.</summary>
    private static XElement Preference(string vip, string need, int score, string attribute, int value)
    {
        var id = $"{vip}-needs-{need}";
        return Markup.Element(
            $"""
            <rsc_location id="{id}" rsc="{vip}">
                <rule id="{id}-rule" score="{score}" boolean-op="or">
                    <expression id="{id}-unset" attribute="{attribute}" operation="not_defined"/>
                    <expression id="{id}-same" attribute="{attribute}" operation="eq" type="number" value="{value}"/>
                </rule>
            </rsc_location>
            """
        );
    }

    /// <summary>A host does not fence itself, because it may be the faulty one.</summary>
    private static XElement BanConstraint(string device, string node) =>
        Markup.Element(
            $"""
            <rsc_location id="{ResourceNames.BanConstraint(device)}" rsc="{device}" node="{node}" score="-INFINITY"/>
            """
        );

    private static IEnumerable<XElement> NvPairs(string ownerId, IEnumerable<(string Name, string Value)> pairs) =>
        pairs.Select(pair =>
            Markup.Element($"""<nvpair id="{ownerId}-{pair.Name}" name="{pair.Name}" value="{pair.Value}"/>""")
        );
}
