using System.Net;
using System.Net.Sockets;

namespace Dcp.Bench.Balancer;

/// <summary>An in-process backend that echoes one read and closes the connection. It can simulate a crash.</summary>
internal sealed class EchoTarget : IDisposable
{
    private readonly Socket _listener;
    private readonly HashSet<Socket> _openSockets = [];
    private readonly Lock _gate = new();
    private bool _isDead;

    internal EchoTarget()
    {
        _listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen(1024);
        Port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _ = AcceptAsync();
    }

    internal int Port { get; }

    /// <summary>Stops listening and resets all open connections.</summary>
    internal void Kill()
    {
        _listener.Dispose();
        lock (_gate)
        {
            _isDead = true;
            foreach (var socket in _openSockets)
            {
                socket.LingerState = new LingerOption(enable: true, 0);
                socket.Dispose();
            }
        }
    }

    public void Dispose() => Kill();

    private async Task AcceptAsync()
    {
        while (true)
        {
            Socket socket;
            try
            {
                socket = await _listener.AcceptAsync();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }

            lock (_gate)
            {
                if (_isDead)
                    socket.Dispose();
                else
                    _openSockets.Add(socket);
            }

            _ = EchoAsync(socket);
        }
    }

    private async Task EchoAsync(Socket socket)
    {
        var buffer = new byte[16];
        try
        {
            var bytesRead = await socket.ReceiveAsync(buffer.AsMemory(), SocketFlags.None);
            if (bytesRead > 0)
                await socket.SendAsync(buffer.AsMemory(0, bytesRead), SocketFlags.None);
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // A TCP health check that only connects, or the simulated crash.
        }

        lock (_gate)
            _openSockets.Remove(socket);
        socket.Dispose();
    }
}
