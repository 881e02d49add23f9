using System.Net;
using System.Net.Sockets;

namespace Dcp.Workload.Database;

/// <summary>
/// Finds a free TCP port on 127.0.0.1. Another process may take it first, so callers must be prepared to retry.
/// </summary>
public static class FreePort
{
    public static int Find()
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }
}
