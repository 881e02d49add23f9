using System.Globalization;
using Dcp.Cluster;
using Dcp.Cluster.Processes;

namespace Dcp.Lab;

/// <summary>
/// The bridge that connects all hosts. It has its own network namespace, which a sleeping process keeps alive.
/// </summary>
internal sealed class LabSwitch(LabDirectory lab)
{
    private const string Bridge = "br0";
    private const string BridgeMac = "02:dc:00:00:00:fe";

    private readonly LabNamespace _namespace = new(lab, "switch");

    internal int? InitPid => _namespace.InitPid;

    internal async Task StartAsync()
    {
        var initPid = await _namespace.StartAsync([
            "unshare",
            "--net",
            "--pid",
            "--fork",
            "--kill-child",
            "sleep",
            "infinity",
        ]);
        string[][] steps =
        [
            ["link", "set", "lo", "up"],
            ["link", "add", Bridge, "type", "bridge", "stp_state", "0", "forward_delay", "0"],
            // By default a bridge inherits a port's MAC address, which could change whenever a host boots.
            ["link", "set", Bridge, "address", BridgeMac, "up"],
            ["address", "add", $"{LabPlan.BmcAddress}/{LabPlan.PrefixLength}", "dev", Bridge],
        ];
        foreach (var step in steps)
            await RunIpAsync(initPid, step);
    }

    /// <summary>Connects a host to the bridge.</summary>
    internal async Task PlugInAsync(string host, int initPid)
    {
        await RunIpAsync(
            RequireInitPid(),
            [
                "link",
                "add",
                host,
                "type",
                "veth",
                "peer",
                "name",
                "eth0",
                "address",
                LabPlan.GetMac(host),
                "netns",
                initPid.ToString(CultureInfo.InvariantCulture),
            ]
        );
        await RunIpAsync(RequireInitPid(), ["link", "set", host, "master", Bridge, "up"]);
    }

    /// <summary>Permanently removes a host's link; does nothing if it has none.</summary>
    internal Task UnplugAsync(string host) =>
        ExternalTool.RunAsync(IpCommand(RequireInitPid(), ["link", "delete", host]), ExternalTool.DefaultTimeout);

    /// <summary>Sets a host's link up or down.</summary>
    internal Task SetLinkAsync(string host, bool up) =>
        RunIpAsync(RequireInitPid(), ["link", "set", host, up ? "up" : "down"]);

    /// <summary>Isolated hosts cannot reach each other, but still reach all other hosts and the BMC.</summary>
    internal Task SetIsolatedAsync(string host, bool isIsolated) =>
        RunIpAsync(
            RequireInitPid(),
            ["link", "set", host, "type", "bridge_slave", "isolated", isIsolated ? "on" : "off"]
        );

    /// <summary>
    /// Builds a command that runs in the switch's network, but sees this machine's files and processes.
    /// </summary>
    internal IReadOnlyList<string> WrapCommand(IEnumerable<string> command) =>
        ["nsenter", "-t", RequireInitPid().ToString(CultureInfo.InvariantCulture), "-n", .. command];

    private int RequireInitPid() =>
        InitPid ?? throw new ClusterException($"the switch of lab '{lab.Name}' is gone; clean up with 'dcp lab down'");

    private static Task<string> RunIpAsync(int initPid, IEnumerable<string> arguments) =>
        ExternalTool.GetOutputAsync(IpCommand(initPid, arguments));

    private static IReadOnlyList<string> IpCommand(int initPid, IEnumerable<string> arguments) =>
        ["nsenter", "-t", initPid.ToString(CultureInfo.InvariantCulture), "-n", "ip", .. arguments];
}
