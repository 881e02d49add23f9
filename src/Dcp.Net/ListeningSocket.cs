using System.Net;
using System.Net.Sockets;
using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>
/// A socket that listens without accepting. A supervisor keeps it, and the processes that it starts inherit it one
/// after the other. If none of them is running, new connections wait in the kernel.
/// </summary>
public sealed class ListeningSocket : IDisposable
{
    private const int SetDescriptorFlagsCommand = 2;

    private readonly Socket _socket;

    /// <exception cref="SocketException">The address is in use, does not belong to this host, or is not
    /// allowed.</exception>
    public ListeningSocket(EndPoint endPoint, ListenSettings settings)
    {
        _socket = SocketFactory.Listen(endPoint, settings);
        Descriptor = (int)_socket.SafeHandle.DangerousGetHandle();

        // Without close-on-exec, so that a child has it with the same number.
        _ = Libc.Fcntl(Descriptor, SetDescriptorFlagsCommand, 0);
    }

    public int Descriptor { get; }

    /// <summary>Closes the socket here, and removes a Unix socket's file.</summary>
    public void Dispose() => _socket.Dispose();
}
