using System.Net;
using System.Net.NetworkInformation;

namespace Dcp.Cluster.Agents;

/// <summary>Arithmetic on IP networks, and this host's interfaces to them.</summary>
internal static class Networks
{
    /// <summary>The number of bits in an address of this family.</summary>
    internal static int GetBitCount(IPAddress address) => address.GetAddressBytes().Length * 8;

    /// <summary>
    /// <paramref name="address"/> is in the network of <paramref name="networkAddress"/>. False if they are of
    /// different families.
    /// </summary>
    internal static bool IsInNetwork(IPAddress address, IPAddress networkAddress, int prefixLength)
    {
        if (address.AddressFamily != networkAddress.AddressFamily)
            return false;
        var addressBytes = address.GetAddressBytes();
        var networkBytes = networkAddress.GetAddressBytes();
        for (var i = 0; i < addressBytes.Length && prefixLength > 0; i++, prefixLength -= 8)
        {
            var mask = prefixLength >= 8 ? 0xff : 0xff << (8 - prefixLength);
            if (((addressBytes[i] ^ networkBytes[i]) & mask) != 0)
                return false;
        }

        return true;
    }

    /// <exception cref="ClusterException">There is none with this name.</exception>
    internal static NetworkInterface GetInterface(string name) =>
        NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(nic => nic.Name == name)
        ?? throw new ClusterException($"interface '{name}' does not exist");

    /// <summary>False also if the interface is down or missing.</summary>
    /// <param name="link">An interface's name, or an address in its network.</param>
    internal static bool HasCarrier(string link)
    {
        var interfaces = NetworkInterface.GetAllNetworkInterfaces();
        var name =
            interfaces.All(nic => nic.Name != link) && IPAddress.TryParse(link, out var address)
                ? FindInterfaceInNetwork(address)
                : link;
        return interfaces.Any(nic => nic.Name == name && nic.OperationalStatus == OperationalStatus.Up);
    }

    /// <summary>The interface that has an address in the same network as this one; null if there is none.</summary>
    internal static string? FindInterfaceInNetwork(IPAddress address) =>
        FindInterface(unicast => IsInNetwork(address, unicast.Address, unicast.PrefixLength));

    /// <summary>The interface that has a matching address; null if there is none.</summary>
    internal static string? FindInterface(
        Func<UnicastIPAddressInformation, bool> matches,
        bool includeLoopback = false
    ) => ListInterfaces(matches, includeLoopback).FirstOrDefault();

    internal static IEnumerable<string> ListInterfaces(
        Func<UnicastIPAddressInformation, bool> matches,
        bool includeLoopback = false
    ) =>
        from nic in NetworkInterface.GetAllNetworkInterfaces()
        where includeLoopback || nic.NetworkInterfaceType != NetworkInterfaceType.Loopback
        where nic.GetIPProperties().UnicastAddresses.Any(matches)
        select nic.Name;
}
