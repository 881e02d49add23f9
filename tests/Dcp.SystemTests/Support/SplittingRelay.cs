using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>Stands between a pooler and its database, and splits the database's messages at random places.</summary>
internal sealed class SplittingRelay : IAsyncDisposable
{
    private readonly LoopbackServer _listener;
    private int _acceptedCount;

    internal SplittingRelay(int databasePort) =>
        _listener = new LoopbackServer((poolerSocket, stopToken) => RelayAsync(poolerSocket, databasePort, stopToken));

    internal int Port => _listener.Port;

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    private async Task RelayAsync(Socket poolerSocket, int databasePort, CancellationToken stopToken)
    {
        Splitter splitter = new($"connection {Interlocked.Increment(ref _acceptedCount)}");
        using Socket databaseSocket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        poolerSocket.NoDelay = databaseSocket.NoDelay = true;
        await databaseSocket.ConnectAsync(IPAddress.Loopback, databasePort, stopToken);
        await Task.WhenAll(
            PumpAsync(poolerSocket, databaseSocket, bytes => Splitter.SendAsync(databaseSocket, bytes, []), stopToken),
            PumpAsync(databaseSocket, poolerSocket, bytes => splitter.SendAsync(poolerSocket, bytes), stopToken)
        );
    }

    /// <summary>Each direction ends on its own, so that the database's last error still reaches the pooler.</summary>
    private static async Task PumpAsync(
        Socket from,
        Socket to,
        Func<ReadOnlyMemory<byte>, Task> send,
        CancellationToken stopToken
    )
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer, stopToken) is > 0 and var length)
                await send(buffer.AsMemory(0, length));
        }
        finally
        {
            to.Shutdown(SocketShutdown.Send);
        }
    }
}
