using System.Globalization;
using Dcp.Cluster;
using Dcp.Cluster.Tools;

namespace Dcp.Lab;

/// <summary>
/// The bridge that connects all hosts. It has its own network namespace, which a sleeping process keeps alive.
/// </summary>
internal sealed class LabSwitch(LabDirectory lab)
{
    private const string Bridge = "br0";
    private const string BridgeMac = "02:dc:00:00:00:fe";

    private readonly LabNamespace _space = new(lab, "switch");

    internal int? Init => _space.Init;

    internal async Task StartAsync()
    {
        var init = await _space.StartAsync([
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
            ["address", "add", $"{LabPlan.Bmc}/{LabPlan.Prefix}", "dev", Bridge],
        ];
        foreach (var step in steps)
            await IpAsync(init, step);
    }

    /// <summary>Connects a host to the bridge.</summary>
    internal async Task PlugInAsync(string host, int init)
    {
        await IpAsync(
            Require(),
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
                LabPlan.MacOf(host),
                "netns",
                init.ToString(CultureInfo.InvariantCulture),
            ]
        );
        await IpAsync(Require(), ["link", "set", host, "master", Bridge, "up"]);
    }

    /// <summary>Permanently removes a host's link; does nothing if it has none.</summary>
    internal Task UnplugAsync(string host) =>
        Tool.RunAsync(Command(Require(), ["link", "delete", host]), Tool.DefaultLimit);

    /// <summary>Sets a host's link up or down.</summary>
    internal Task SetLinkAsync(string host, bool up) => IpAsync(Require(), ["link", "set", host, up ? "up" : "down"]);

    /// <summary>
    /// Builds a command that runs in the switch's network, but sees this machine's files and processes.
    /// </summary>
    internal IReadOnlyList<string> Inside(IEnumerable<string> command) =>
        ["nsenter", "-t", Require().ToString(CultureInfo.InvariantCulture), "-n", .. command];

    private int Require() =>
        Init ?? throw new ClusterException($"the switch of lab '{lab.Name}' is gone; clean up with 'dcp lab down'");

    private static Task<string> IpAsync(int init, IEnumerable<string> arguments) =>
        Tool.OutputAsync(Command(init, arguments));

    private static IReadOnlyList<string> Command(int init, IEnumerable<string> arguments) =>
        ["nsenter", "-t", init.ToString(CultureInfo.InvariantCulture), "-n", "ip", .. arguments];
}
