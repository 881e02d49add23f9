using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Terminal;

namespace Dcp.Workload.Running.Metrics;

/// <summary>
/// Serves a run's live metrics to Prometheus at <c>/metrics</c>. It sends one response per connection, so it needs no
/// web server. (.NET's HttpListener fails to start if a request arrives during startup.) Consecutive runs share the
/// endpoint.
/// </summary>
internal sealed class MetricsEndpoint : IAsyncDisposable
{
    /// <summary>In bytes. A scraper's request is a few hundred.</summary>
    private const int MaxRequestBytes = 16 * 1024;

    /// <summary>Time allowed for a scraper to send its request and read the response.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _requests = [];
    private readonly Task _acceptLoop;
    private Func<RunSnapshot>? _getSnapshot;

    private MetricsEndpoint(TcpListener listener)
    {
        _listener = listener;
        _acceptLoop = ServeAsync();
    }

    /// <param name="endPoint">A port on 127.0.0.1, or <c>address:port</c>, where <c>*</c> means all addresses.</param>
    /// <exception cref="BadInputException">The address is invalid or cannot be bound.</exception>
    public static MetricsEndpoint Listen(string endPoint)
    {
        var colonIndex = endPoint.LastIndexOf(':');
        var host = colonIndex < 0 ? "127.0.0.1" : endPoint[..colonIndex];
        var isValidPort =
            ushort.TryParse(endPoint[(colonIndex + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port > 0;
        if (
            !isValidPort
            || host.Length == 0
            || host.Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('.' or '-' or ':' or '[' or ']' or '*'))
        )
            throw new BadInputException($"port: '{endPoint}' is invalid; use a port (1 to 65535) or ADDRESS:PORT");

        try
        {
            var listener = host == "*" ? TcpListener.Create(port) : new TcpListener(Resolve(host), port);
            listener.Start();
            return new MetricsEndpoint(listener);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            throw new BadInputException($"port: cannot listen on {endPoint}: {e.Message}", e);
        }
    }

    /// <summary>Switches the endpoint to this run.</summary>
    public void SetSnapshotSource(Func<RunSnapshot> getSnapshot) => Volatile.Write(ref _getSnapshot, getSnapshot);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _acceptLoop;
        _listener.Dispose();
        _stop.Dispose();
    }

    /// <exception cref="SocketException">The name cannot be resolved.</exception>
    private static IPAddress Resolve(string host) =>
        IPAddress.TryParse(host, out var address) ? address : Dns.GetHostAddresses(host)[0];

    private async Task ServeAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket = await _listener.AcceptSocketAsync(_stop.Token);
                _requests.RemoveAll(task => task.IsCompleted);
                _requests.Add(HandleAsync(socket));
            }
            catch (SocketException)
            {
                // The client disconnected before it was accepted, or file descriptors ran out.
                await Task.Delay(AcceptRetryDelay, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException)
            {
                // Shutting down.
            }
        }

        await Task.WhenAll(_requests);
    }

    private async Task HandleAsync(Socket socket)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        timeout.CancelAfter(RequestTimeout);
        using (socket)
        {
            try
            {
                if (await ReadRequestLineAsync(socket, timeout.Token) is not { } requestLine)
                    return;
                ReadOnlyMemory<byte> unsent = CreateResponse(requestLine);
                while (!unsent.IsEmpty)
                    unsent = unsent[await socket.SendAsync(unsent, timeout.Token)..];
                socket.Shutdown(SocketShutdown.Send);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The client disconnected or timed out, or the run has ended.
            }
        }
    }

    /// <summary>Returns the words of the request line, or null if the header is incomplete.</summary>
    private static async Task<string[]?> ReadRequestLineAsync(Socket socket, CancellationToken cancellation)
    {
        var buffer = new byte[MaxRequestBytes];
        for (var length = 0; length < buffer.Length; )
        {
            var count = await socket.ReceiveAsync(buffer.AsMemory(length), cancellation);
            if (count == 0)
                return null;
            length += count;
            if (buffer.AsSpan(0, length).IndexOf("\r\n\r\n"u8) >= 0)
                return Encoding.ASCII.GetString(buffer, 0, buffer.AsSpan().IndexOf("\r\n"u8)).Split(' ');
        }

        return null;
    }

    private byte[] CreateResponse(string[] requestLine)
    {
        var (status, text) = requestLine switch
        {
            [_, var path, "HTTP/1.1" or "HTTP/1.0"] when requestLine[0] is "GET" or "HEAD" => path.Split('?')[0]
            == "/metrics"
                ? (
                    "200 OK",
                    Volatile.Read(ref _getSnapshot) is Func<RunSnapshot> getSnapshot
                        ? RunPrometheusText.Format(getSnapshot())
                        : ""
                )
                : ("404 Not Found", "metrics are at /metrics\n"),
            [_, _, "HTTP/1.1" or "HTTP/1.0"] => ("405 Method Not Allowed", "GET and HEAD are allowed\n"),
            _ => ("400 Bad Request", "not an HTTP/1.1 request\n"),
        };
        var head =
            $"HTTP/1.1 {status}\r\nContent-Type: {RunPrometheusText.ContentType}\r\nContent-Length: {Encoding.UTF8.GetByteCount(text)}\r\nConnection: close\r\n\r\n";
        return Encoding.UTF8.GetBytes(requestLine[0] == "HEAD" ? head : head + text);
    }
}
