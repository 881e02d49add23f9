using System.Net;
using System.Net.Sockets;

namespace Dcp.Cluster.Agents;

/// <summary>
/// ARP (RFC 826) on one interface, with a packet socket: tells the network which host has an address, and asks for the
/// owner of one. Needs CAP_NET_RAW. One thread at a time.
/// </summary>
internal sealed class Arp : IDisposable
{
    private const int PacketLength = 28;

    /// <summary>ARP's EtherType, in network byte order.</summary>
    private static readonly short s_etherType = IPAddress.HostToNetworkOrder((short)0x0806);

    private readonly Socket _socket;
    private readonly byte[] _macAddress;
    private readonly BroadcastEndPoint _broadcastEndPoint;

    /// <exception cref="ClusterException">There is no such interface, or the privilege is missing.</exception>
    internal Arp(string device)
    {
        var nic = Networks.GetInterface(device);
        _macAddress = nic.GetPhysicalAddress().GetAddressBytes();
        if (_macAddress.Length != 6)
            _macAddress = new byte[6];
        _broadcastEndPoint = new BroadcastEndPoint(nic.GetIPProperties().GetIPv4Properties().Index);
        try
        {
            _socket = new Socket(AddressFamily.Packet, SocketType.Dgram, (ProtocolType)s_etherType);
            _socket.Bind(_broadcastEndPoint);
        }
        catch (SocketException e)
        {
            _socket?.Dispose();
            throw new ClusterException($"cannot open a packet socket: {e.Message}", e);
        }
    }

    /// <summary>Tells all hosts in the network that the address is here.</summary>
    internal void Announce(IPAddress address) => Send(operation: 1, address, address);

    /// <summary>Asks the network for the owner of the address.</summary>
    internal void SendRequest(IPAddress address) => Send(operation: 1, IPAddress.Any, address);

    /// <summary>The hardware addresses that have claimed the address since the last call. Does not wait.</summary>
    internal IReadOnlyList<string> ReadReplies(IPAddress address)
    {
        List<string> replies = [];
        var packet = new byte[64];
        var addressBytes = address.GetAddressBytes();
        while (_socket.Available > 0)
        {
            // Operation 2 is a reply. The sender's hardware address is at position 8, and its protocol address at 14.
            if (
                _socket.Receive(packet) >= PacketLength
                && packet[7] == 2
                && packet.AsSpan(14, 4).SequenceEqual(addressBytes)
            )
                replies.Add(Convert.ToHexStringLower(packet, 8, 6));
        }
        return replies;
    }

    public void Dispose() => _socket.Dispose();

    private void Send(byte operation, IPAddress sender, IPAddress target)
    {
        byte[] packet =
        [
            .. (ReadOnlySpan<byte>)[0, 1, 8, 0, 6, 4, 0, operation],
            .. _macAddress,
            .. sender.GetAddressBytes(),
            .. new byte[6],
            .. target.GetAddressBytes(),
        ];
        try
        {
            _socket.SendTo(packet, _broadcastEndPoint);
        }
        catch (SocketException e)
        {
            throw new ClusterException($"cannot send an ARP packet: {e.Message}", e);
        }
    }

    /// <summary>
    /// A sockaddr_ll for all hosts: family, protocol, interface, kind, packet type, length, hardware address.
    /// </summary>
    private sealed class BroadcastEndPoint(int interfaceIndex) : EndPoint
    {
        public override AddressFamily AddressFamily => AddressFamily.Packet;

        public override SocketAddress Serialize()
        {
            SocketAddress address = new(AddressFamily.Packet, 20);
            var bytes = address.Buffer.Span;
            BitConverter.TryWriteBytes(bytes[2..], s_etherType);
            BitConverter.TryWriteBytes(bytes[4..], interfaceIndex);
            bytes[11] = 6;
            bytes.Slice(12, 6).Fill(0xff);
            return address;
        }
    }
}
