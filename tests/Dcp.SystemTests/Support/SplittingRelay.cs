using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>Stands between a pooler and its database, and splits the database's messages at random places.</summary>
internal sealed class SplittingRelay : IAsyncDisposable
{
    private readonly LoopbackServer _front;
    private int _accepted;

    internal SplittingRelay(int databasePort) =>
        _front = new LoopbackServer((pooler, stop) => RelayAsync(pooler, databasePort, stop));

    internal int Port => _front.Port;

    public ValueTask DisposeAsync() => _front.DisposeAsync();

    private async Task RelayAsync(Socket pooler, int databasePort, CancellationToken stop)
    {
        Splitter splitter = new($"connection {Interlocked.Increment(ref _accepted)}");
        using Socket database = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        pooler.NoDelay = database.NoDelay = true;
        await database.ConnectAsync(IPAddress.Loopback, databasePort, stop);
        await Task.WhenAll(
            PumpAsync(pooler, database, bytes => Splitter.SendAsync(database, bytes, []), stop),
            PumpAsync(database, pooler, bytes => splitter.SendAsync(pooler, bytes), stop)
        );
    }

    /// <summary>Each direction ends on its own, so that the database's last error still reaches the pooler.</summary>
    private static async Task PumpAsync(
        Socket from,
        Socket to,
        Func<ReadOnlyMemory<byte>, Task> send,
        CancellationToken stop
    )
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer, stop) is > 0 and var length)
                await send(buffer.AsMemory(0, length));
        }
        finally
        {
            to.Shutdown(SocketShutdown.Send);
        }
    }
}
