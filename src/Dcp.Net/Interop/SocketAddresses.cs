using System.Net;
using System.Net.Sockets;

namespace Dcp.Net.Interop;

/// <summary>
/// Queries the kernel for the addresses at the ends of a socket. Null if the socket is closed or the peer has no name.
/// </summary>
internal static unsafe class SocketAddresses
{
    private const int MaxAddressLength = 128;

    internal static EndPoint? GetRemote(int fd, AddressFamily family)
    {
        var bytes = stackalloc byte[MaxAddressLength];
        uint length = MaxAddressLength;
        return fd >= 0 && Libc.GetPeerName(fd, bytes, &length) == 0 ? Parse(bytes, length, family) : null;
    }

    internal static EndPoint? GetLocal(int fd, AddressFamily family)
    {
        var bytes = stackalloc byte[MaxAddressLength];
        uint length = MaxAddressLength;
        return fd >= 0 && Libc.GetSocketName(fd, bytes, &length) == 0 ? Parse(bytes, length, family) : null;
    }

    private static EndPoint Parse(byte* bytes, uint length, AddressFamily family)
    {
        // Fast path for IPv4, as this runs at each login. The layout is the family, then the port and the address in
        // network order.
        if (family == AddressFamily.InterNetwork)
            return new IPEndPoint(new IPAddress(new ReadOnlySpan<byte>(bytes + 4, 4)), (bytes[2] << 8) | bytes[3]);
        SocketAddress address = new(family, (int)length);
        new ReadOnlySpan<byte>(bytes, (int)length).CopyTo(address.Buffer.Span);
        EndPoint prototype =
            family == AddressFamily.Unix ? new UnixDomainSocketEndPoint("\0") : new IPEndPoint(IPAddress.Any, 0);
        return prototype.Create(address);
    }
}
