using System.Net;
using System.Net.Sockets;

namespace Dcp.Cluster.Agents;

/// <summary>
/// Tells a network that an address is now on this host, so that neighbours do not send to the previous host: with ARP,
/// or for IPv6 with an unsolicited neighbour advertisement (RFC 4861, 7.2.6). Needs CAP_NET_RAW.
/// </summary>
internal static class AddressAnnouncer
{
    private const int AdvertisementType = 136;
    private const byte OverrideFlag = 0x20;
    private const byte TargetLinkLayerOption = 2;
    private const int HopLimit = 255;
    private static readonly IPAddress s_allNodesMulticast = IPAddress.Parse("ff02::1");

    /// <exception cref="ClusterException">The message cannot be sent.</exception>
    internal static void Announce(string device, IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetwork)
        {
            using Arp arp = new(device);
            arp.Announce(address);
            return;
        }

        var nic = Networks.GetInterface(device);
        var interfaceIndex = nic.GetIPProperties().GetIPv6Properties().Index;
        try
        {
            using Socket socket = new(AddressFamily.InterNetworkV6, SocketType.Raw, ProtocolType.IcmpV6);
            socket.SetSocketOption(SocketOptionLevel.IPv6, SocketOptionName.MulticastInterface, interfaceIndex);
            socket.SetSocketOption(SocketOptionLevel.IPv6, SocketOptionName.MulticastTimeToLive, HopLimit);
            socket.SendTo(
                CreateAdvertisement(address, nic.GetPhysicalAddress().GetAddressBytes()),
                new IPEndPoint(new IPAddress(s_allNodesMulticast.GetAddressBytes(), interfaceIndex), 0)
            );
        }
        catch (SocketException e)
        {
            throw new ClusterException($"cannot announce {address} on '{device}': {e.Message}", e);
        }
    }

    /// <summary>The message without its checksum, which the kernel fills in.</summary>
    internal static byte[] CreateAdvertisement(IPAddress address, byte[] macAddress)
    {
        var message = new byte[24 + 8];
        message[0] = AdvertisementType;
        message[4] = OverrideFlag;
        address.GetAddressBytes().CopyTo(message, 8);
        message[24] = TargetLinkLayerOption;
        message[25] = 1;
        macAddress.AsSpan(0, Math.Min(6, macAddress.Length)).CopyTo(message.AsSpan(26));
        return message;
    }
}
