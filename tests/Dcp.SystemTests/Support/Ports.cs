using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Ports of 127.0.0.1 for servers under test, without races: below the kernel's range for outgoing connections, and
/// held by a lock file each until this process ends, so that no other test process on the machine takes one between the
/// check and the bind, or while a server restarts.
/// </summary>
public static class Ports
{
    private const int FirstPort = 20000;
    private const int PortCount = 10000;

    private static readonly Lock s_lock = new();
    private static readonly List<FileStream> s_lockFiles = [];

    /// <exception cref="InvalidOperationException">All ten thousand are taken.</exception>
    public static int Reserve()
    {
        var directory = Path.Combine(Path.GetTempPath(), "dcp-test-ports");
        Directory.CreateDirectory(directory, (UnixFileMode)0b111_111_111 | UnixFileMode.StickyBit);
        var start = Random.Shared.Next(PortCount);
        for (var i = 0; i < PortCount; i++)
        {
            var port = FirstPort + ((start + i) % PortCount);
            if (TryLock(Path.Combine(directory, $"{port}")) && IsFree(port))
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

    private static bool TryLock(string path)
    {
        try
        {
            FileStream file = new(
                path,
                new FileStreamOptions
                {
                    Mode = FileMode.OpenOrCreate,
                    Access = FileAccess.ReadWrite,
                    Share = FileShare.None,
                }
            );
            lock (s_lock)
                s_lockFiles.Add(file);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another process holds it, or another user made it.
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
