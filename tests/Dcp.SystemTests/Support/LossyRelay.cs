using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Dcp.SystemTests.Support;

/// <summary>A proxy that can lose a reply and close cleanly, as a restarting HAProxy does.</summary>
internal sealed class LossyRelay : IAsyncDisposable
{
    private readonly LoopbackServer _server;
    private byte[]? _marker;
    private TaskCompletionSource _closing = new();

    internal LossyRelay(int databasePort) => _server = new((near, token) => RelayAsync(near, databasePort, token));

    internal int Port => _server.Port;

    /// <summary>Loses the reply to the next request that contains the text, once the database has sent it.</summary>
    internal void LoseReplyTo(string text) => Volatile.Write(ref _marker, Encoding.UTF8.GetBytes(text));

    internal void CloseConnections() => Interlocked.Exchange(ref _closing, new()).SetResult();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task RelayAsync(Socket near, int databasePort, CancellationToken token)
    {
        using Socket far = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, databasePort, token);
        var losesReply = false;
        await Task.WhenAny(CopyAsync(near, far), CopyAsync(far, near), Volatile.Read(ref _closing).Task);

        async Task CopyAsync(Socket from, Socket to)
        {
            var buffer = new byte[64 * 1024];
            while (await from.ReceiveAsync(buffer, token) is > 0 and var length)
            {
                if (from == far && Volatile.Read(ref losesReply))
                    return;
                if (
                    from == near
                    && Volatile.Read(ref _marker) is { } marker
                    && buffer.AsSpan(0, length).IndexOf(marker) >= 0
                )
                    Volatile.Write(ref losesReply, Interlocked.Exchange(ref _marker, null) is not null);
                await to.SendAsync(buffer.AsMemory(0, length), token);
            }
        }
    }
}
