using System.Net;

namespace Dcp.Lab;

/// <summary>One bridge of the lab's switch, with its subnet. Every host has an interface on it.</summary>
internal sealed record LabNetwork(int Number)
{
    internal static readonly LabNetwork Main = new(0);

    /// <summary>Has the VIPs of a production lab, so that a node can lose its clients and nothing else.</summary>
    internal static readonly LabNetwork Clients = new(1);

    internal string Bridge => $"br{Number}";

    internal string Interface => $"eth{Number}";

    /// <summary>The last one has the IPv4 VIPs.</summary>
    internal static IReadOnlyList<LabNetwork> List(LabInfo info) => info.IsProduction ? [Main, Clients] : [Main];

    /// <summary>The name of the switch's end of a host's cable.</summary>
    internal string GetPort(string host) => this == Main ? host : $"{host}-{Interface}";

    internal IPAddress GetAddress(int hostNumber) => new([10, (byte)(77 + Number), 0, (byte)hostNumber]);

    internal string GetCidr(int hostNumber) => $"{GetAddress(hostNumber)}/{LabPlan.PrefixLength}";

    internal string GetMac(int hostNumber) => $"02:dc:00:00:{Number:x2}:{hostNumber:x2}";
}
