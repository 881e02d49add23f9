using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Ports of 127.0.0.1 for servers under test, without races: below the kernel's range for outgoing connections, and
/// locked until this process ends, so that no other test process on the machine takes one between the check and the
/// bind, or while a server restarts.
/// </summary>
public static class Ports
{
    private const int FirstPort = 20000;
    private const int PortCount = 10000;

    private static readonly Lock s_lock = new();
    private static readonly List<Socket> s_portLocks = [];

    /// <exception cref="InvalidOperationException">All ten thousand are taken.</exception>
    public static int Reserve()
    {
        var start = Random.Shared.Next(PortCount);
        for (var i = 0; i < PortCount; i++)
        {
            var port = FirstPort + ((start + i) % PortCount);
            if (TryLock(port) && IsFree(port))
                return port;
        }

        throw new InvalidOperationException($"No free port from {FirstPort} to {FirstPort + PortCount - 1}.");
    }

    public static async Task<bool> IsListeningAsync(int port)
    {
        try
        {
            using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>
    /// Frees a listener's port at once. Closing it is not enough: a program that another test is starting has a copy of
    /// each socket until its exec.
    /// </summary>
    public static void StopListening(Socket? listener)
    {
        listener?.Shutdown(SocketShutdown.Both);
        listener?.Dispose();
    }

    /// <summary>The lock is an abstract socket, because a file would keep other users out after the run.</summary>
    private static bool TryLock(int port)
    {
        Socket portLock = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            portLock.Bind(new UnixDomainSocketEndPoint($"\0dcp-test-port-{port}"));
            lock (s_lock)
                s_portLocks.Add(portLock);
            return true;
        }
        catch (SocketException)
        {
            portLock.Dispose();
            return false;
        }
    }

    private static bool IsFree(int port)
    {
        try
        {
            using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
