using System.Net;
using System.Net.NetworkInformation;

namespace Dcp.Cluster.Agents;

/// <summary>Arithmetic on IP networks, and this host's interfaces to them.</summary>
internal static class Networks
{
    /// <summary>The number of bits in an address of this family.</summary>
    internal static int BitsOf(IPAddress address) => address.GetAddressBytes().Length * 8;

    /// <summary>
    /// <paramref name="address"/> is in the network of <paramref name="member"/>. False if they are of different
    /// families.
    /// </summary>
    internal static bool IsIn(IPAddress address, IPAddress member, int prefix)
    {
        if (address.AddressFamily != member.AddressFamily)
            return false;
        var one = address.GetAddressBytes();
        var other = member.GetAddressBytes();
        for (var i = 0; i < one.Length && prefix > 0; i++, prefix -= 8)
        {
            var mask = prefix >= 8 ? 0xff : 0xff << (8 - prefix);
            if (((one[i] ^ other[i]) & mask) != 0)
                return false;
        }

        return true;
    }

    /// <exception cref="ClusterException">There is none with this name.</exception>
    internal static NetworkInterface Interface(string name) =>
        NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(found => found.Name == name)
        ?? throw new ClusterException($"interface '{name}' does not exist");

    /// <summary>The interface that has an address in the same network as this one; null if there is none.</summary>
    internal static string? InterfaceIn(IPAddress address) =>
        InterfaceWith(found => IsIn(address, found.Address, found.PrefixLength));

    /// <summary>The interface that has such an address; null if there is none.</summary>
    internal static string? InterfaceWith(Func<UnicastIPAddressInformation, bool> matches, bool orLoopback = false) =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .FirstOrDefault(nic =>
                (orLoopback || nic.NetworkInterfaceType != NetworkInterfaceType.Loopback)
                && nic.GetIPProperties().UnicastAddresses.Any(matches)
            )
            ?.Name;
}
