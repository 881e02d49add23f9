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

    /// <param name="serverPort">Port of the server.</param>
    public SlowRelay(int serverPort)
    {
        _serverPort = serverPort;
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
    public ISet<int> SilentConnectionNumbers { get; init; } = new HashSet<int>();

    /// <summary>Connections so far.</summary>
    public int AcceptedCount => Volatile.Read(ref _acceptedCount);

    /// <summary>The number of response chunks relayed so far.</summary>
    public long ResponseCount => Interlocked.Read(ref _responseCount);

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    private async Task RelayAsync(Socket client, int connectionNumber, CancellationToken serverStopToken)
    {
        using Socket serverPort = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = serverPort.NoDelay = true;
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(serverStopToken);
        await serverPort.ConnectAsync(IPAddress.Loopback, _serverPort, stopSource.Token);

        // Whichever side ends first ends both: a check that gave up must not be held any longer.
        await Task.WhenAny(
            PumpAsync(client, serverPort, null, stopSource.Token),
            PumpAsync(serverPort, client, connectionNumber, stopSource.Token)
        );
        await stopSource.CancelAsync();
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
                    if (SilentConnectionNumbers.Contains(connectionNumber))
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
