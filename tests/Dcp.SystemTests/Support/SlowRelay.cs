using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>Delays a server's answers: requests are forwarded at once, answers after a delay.</summary>
public sealed class SlowRelay : IAsyncDisposable
{
    private readonly LoopbackServer _listener;
    private readonly int _serverPort;
    private int _acceptedCount;
    private long _responseCount;
    private long _delayTicks;

    /// <param name="server">Port of the server.</param>
    public SlowRelay(int server)
    {
        _serverPort = server;
        _listener = new LoopbackServer(
            (client, stopToken) => RelayAsync(client, Interlocked.Increment(ref _acceptedCount), stopToken)
        );
    }

    public int Port => _listener.Port;

    /// <summary>Delay of each response from now on.</summary>
    public TimeSpan Delay
    {
        get => new(Interlocked.Read(ref _delayTicks));
        set => Interlocked.Exchange(ref _delayTicks, value.Ticks);
    }

    /// <summary>Connections, counted from 1, that get no response at all.</summary>
    public ISet<int> SilentConnections { get; init; } = new HashSet<int>();

    /// <summary>Connections so far.</summary>
    public int AcceptedCount => Volatile.Read(ref _acceptedCount);

    /// <summary>The number of response chunks relayed so far.</summary>
    public long ResponseCount => Interlocked.Read(ref _responseCount);

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    private async Task RelayAsync(Socket client, int number, CancellationToken stop)
    {
        using Socket server = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = server.NoDelay = true;
        using var stopToken = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await server.ConnectAsync(IPAddress.Loopback, _serverPort, stopToken.Token);

        // Whichever side ends first ends both: a check that gave up must not be held any longer.
        await Task.WhenAny(
            PumpAsync(client, server, null, stopToken.Token),
            PumpAsync(server, client, number, stopToken.Token)
        );
        await stopToken.CancelAsync();
    }

    /// <param name="number">The connection's number when relaying responses; null when relaying requests.</param>
    private async Task PumpAsync(Socket from, Socket to, int? number, CancellationToken stopToken)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer, stopToken) is > 0 and int length)
            {
                if (number is { } connectionNumber)
                {
                    if (SilentConnections.Contains(connectionNumber))
                        await Task.Delay(Timeout.Infinite, stopToken);
                    if (Delay > TimeSpan.Zero)
                        await Task.Delay(Delay, stopToken);
                    Interlocked.Increment(ref _responseCount);
                }

                for (var sent = 0; sent < length; )
                    sent += await to.SendAsync(buffer.AsMemory(sent, length - sent), stopToken);
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side is gone.
        }
    }
}
