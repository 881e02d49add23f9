using System.Net;
using System.Net.NetworkInformation;
using System.Xml.Linq;
using Dcp.Cluster.Agents;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Checks whether a host can use the floating addresses of a bundle: their interface must exist, and no host outside
/// the cluster may have them.
/// </summary>
internal static class AddressCheck
{
    /// <param name="isMember">Corosync and Pacemaker already run here, so this host may rightly have an
    /// address.</param>
    /// <returns>True if a host of the cluster already has one of them, so that the cluster is in use.</returns>
    /// <exception cref="ClusterInputException">The message has the problem, and the addresses that were
    /// found.</exception>
    internal static async Task<bool> CheckAsync(ClusterBundle bundle, bool isMember)
    {
        var isInUse = false;
        foreach (var (address, prefix, nic) in ReadVips(bundle))
        {
            if (
                !isMember
                && Networks.FindInterface(unicast => unicast.Address.Equals(address), includeLoopback: true)
                    is { } localInterface
            )
                throw new ClusterInputException(
                    $"{address} is already configured on {localInterface}, outside Pacemaker; "
                        + $"remove it with 'ip address del {address}/{prefix} dev {localInterface}'"
                );
            isInUse |= await CheckOwnersAsync(bundle, address, ChooseInterface(address, prefix, nic));
        }

        return isInUse;
    }

    private static async Task<bool> CheckOwnersAsync(ClusterBundle bundle, IPAddress address, string interfaceName)
    {
        var ownerMacs = await Neighbours.FindOwnerMacsAsync(interfaceName, address);
        if (ownerMacs.Count == 0)
            return false;

        // A running member may legitimately hold the address. Look up the members' MAC addresses by their own IP
        // addresses.
        HashSet<string> memberMacs = [];
        foreach (var member in bundle.Members.SelectMany(member => member.Addresses).Select(IPAddress.Parse))
            memberMacs.UnionWith(await Neighbours.FindOwnerMacsAsync(interfaceName, member));
        if (ownerMacs.FirstOrDefault(owner => !memberMacs.Contains(owner)) is { } foreignMac)
            throw new ClusterInputException(
                $"{address} is in use by {FormatHardwareAddress(foreignMac)}, which is not a cluster node (interface {interfaceName})"
            );
        return true;
    }

    private static string ChooseInterface(IPAddress address, int prefix, string? nic)
    {
        if (nic is null)
            return Networks.FindInterfaceInNetwork(address)
                ?? throw new ClusterInputException(
                    $"vip {address}/{prefix}: no interface on this node has an address in that subnet; add the "
                        + "interface name after the address"
                );
        string[] interfaces =
        [
            .. NetworkInterface.GetAllNetworkInterfaces().Select(networkInterface => networkInterface.Name),
        ];
        return interfaces.Contains(nic)
            ? nic
            : throw new ClusterInputException(
                $"vip {address}: this node has no interface '{nic}'; available: {string.Join(", ", interfaces)}"
            );
    }

    private static IEnumerable<(IPAddress Address, int Prefix, string? Nic)> ReadVips(ClusterBundle bundle) =>
        from primitive in XElement.Parse(bundle.Cib).Descendants("primitive")
        where primitive.Attribute("type")?.Value == AgentProgram.VipAgentName
        let values = primitive
            .Element("instance_attributes")!
            .Elements("nvpair")
            .ToDictionary(pair => pair.Attribute("name")!.Value, pair => pair.Attribute("value")!.Value)
        select (
            IPAddress.Parse(values["ip"]),
            int.Parse(values["cidr_netmask"], System.Globalization.CultureInfo.InvariantCulture),
            values.GetValueOrDefault("nic")
        );

    private static string FormatHardwareAddress(string macAddress) =>
        string.Join(':', macAddress.Chunk(2).Select(pair => new string(pair)));
}
