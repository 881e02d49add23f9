using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Accepts connections on a loopback port and serves each until the other side leaves or the test is over.
/// </summary>
internal sealed class LoopbackServer : IAsyncDisposable
{
    private readonly Func<Socket, CancellationToken, Task> _serveConnection;
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stopSource = new();
    private readonly List<Task> _connectionTasks = [];
    private readonly Task _acceptLoop;

    /// <param name="serve">Serves one connection. Socket errors and cancellation are ignored.</param>
    /// <param name="port">Port to listen on; null for a free one, which is not used again after the server's
    /// end.</param>
    /// <param name="address">Null for 127.0.0.1.</param>
    internal LoopbackServer(Func<Socket, CancellationToken, Task> serve, int? port = null, IPAddress? address = null)
    {
        _serveConnection = serve;
        _listener = new TcpListener(address ?? IPAddress.Loopback, port ?? Ports.Reserve());
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _acceptLoop = AcceptAsync();
    }

    internal int Port { get; }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _acceptLoop;
        Ports.StopListening(_listener.Server);
        _listener.Dispose();
        await Task.WhenAll(_connectionTasks);
        _stopSource.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _connectionTasks.Add(ServeAsync(await _listener.AcceptSocketAsync(_stopSource.Token)));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // Stopped.
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        using (socket)
        {
            try
            {
                await _serveConnection(socket, _stopSource.Token);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The other side is gone, or the test is over.
            }
        }
    }
}
