using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>An HTTP health check endpoint of a node: 200 for the configured paths, 503 for all others.</summary>
internal sealed class HealthEndpoint : IAsyncDisposable
{
    private readonly LoopbackServer _server;
    private bool _isDisposed;

    internal HealthEndpoint(params string[] healthyPaths)
        : this(IPAddress.Loopback, Ports.Reserve(), healthyPaths) { }

    internal HealthEndpoint(IPAddress address, int port, params string[] healthyPaths)
    {
        HealthyPaths = healthyPaths;
        _server = new(RespondAsync, port, address);
    }

    /// <summary>The paths that return 200. Tests may change them at any time.</summary>
    internal string[] HealthyPaths { get; set; }

    /// <summary>The text of a 503 response.</summary>
    internal string ErrorBody { get; init; } = "";

    internal int Port => _server.Port;

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        await _server.DisposeAsync();
    }

    private async Task RespondAsync(Socket socket, CancellationToken stop)
    {
        var buffer = new byte[4096];
        var length = 0;
        while (!Encoding.ASCII.GetString(buffer, 0, length).Contains("\r\n\r\n", StringComparison.Ordinal))
        {
            var bytesRead = await socket.ReceiveAsync(buffer.AsMemory(length), stop);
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
            stop
        );
        socket.Shutdown(SocketShutdown.Send);
    }
}
