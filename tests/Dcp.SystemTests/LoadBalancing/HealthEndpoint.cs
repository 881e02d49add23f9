using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>An HTTP health check endpoint of a node: 200 for the configured paths, 503 for all others.</summary>
internal sealed class HealthEndpoint : IAsyncDisposable
{
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stopSource = new();
    private readonly Task _acceptLoop;
    private bool _isDisposed;

    internal HealthEndpoint(params string[] healthyPaths)
        : this(IPAddress.Loopback, Ports.Reserve(), healthyPaths) { }

    internal HealthEndpoint(IPAddress address, int port, params string[] healthyPaths)
    {
        HealthyPaths = healthyPaths;
        _listener = new TcpListener(address, port);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _acceptLoop = AcceptAsync();
    }

    /// <summary>The paths that return 200. Tests may change them at any time.</summary>
    internal string[] HealthyPaths { get; set; }

    /// <summary>The text of a 503 response.</summary>
    internal string ErrorBody { get; init; } = "";

    internal int Port { get; }

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        await _stopSource.CancelAsync();
        await _acceptLoop;
        Ports.StopListening(_listener.Server);
        _listener.Dispose();
        _stopSource.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                using var socket = await _listener.AcceptSocketAsync(_stopSource.Token);
                await RespondAsync(socket);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // Stopped.
        }
    }

    private async Task RespondAsync(Socket socket)
    {
        var buffer = new byte[4096];
        var length = 0;
        try
        {
            while (!Encoding.ASCII.GetString(buffer, 0, length).Contains("\r\n\r\n", StringComparison.Ordinal))
            {
                var bytesRead = await socket.ReceiveAsync(buffer.AsMemory(length), _stopSource.Token);
                if (bytesRead == 0)
                    return;
                length += bytesRead;
            }

            var isHealthy = HealthyPaths.Contains(Encoding.ASCII.GetString(buffer, 0, length).Split(' ')[1]);
            var body = isHealthy ? "" : ErrorBody;
            await socket.SendAsync(
                Encoding.ASCII.GetBytes(
                    $"HTTP/1.0 {(isHealthy ? "200 OK" : "503 Service Unavailable")}\r\nContent-Length: {body.Length}\r\n\r\n{body}"
                ),
                _stopSource.Token
            );
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The client has disconnected.
        }
    }
}
