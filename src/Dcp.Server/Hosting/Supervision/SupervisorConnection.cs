using System.Net.Sockets;
using System.Text;
using Dcp.Net;

namespace Dcp.Server.Hosting;

/// <summary>
/// A connection to a supervisor's control socket, for one request and its reply. Each is a line with a word and a text.
/// A supervisor outlives upgrades, so every later version must keep these messages.
/// </summary>
internal sealed class SupervisorConnection(Socket socket) : IDisposable
{
    /// <summary>Requests an online restart. The reply has the new process's id.</summary>
    internal const string Restart = "restart";

    /// <summary>The sender has begun to hand over its clients.</summary>
    internal const string HandedOver = "handed-over";

    /// <summary>The reason for a failure: as a reply, or from a new process that is about to exit.</summary>
    internal const string Failed = "failed";

    internal const string Ok = "ok";

    private readonly StreamReader _reader = new(new NetworkStream(socket, ownsSocket: true));

    /// <summary>
    /// An abstract socket needs no file, but has no permissions. Both sides check <see cref="GetPeer"/>.
    /// </summary>
    internal static UnixDomainSocketEndPoint GetEndPoint(int supervisorId) => new($"\0dcp-supervisor-{supervisorId}");

    internal static Socket CreateSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    internal UnixPeer GetPeer() =>
        UnixPeer.Find((int)socket.Handle) ?? throw new SocketException((int)SocketError.NotConnected);

    internal ValueTask SendAsync(string word, string text, CancellationToken cancellation) =>
        _reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes($"{word} {text.ReplaceLineEndings(" ")}\n"), cancellation);

    internal async Task<(string Word, string Text)> ReceiveAsync(CancellationToken cancellation) =>
        (await _reader.ReadLineAsync(cancellation).ConfigureAwait(false))?.Split(' ', 2) is [var word, var text]
            ? (word, text)
            : throw new IOException("the connection to the supervisor was closed");

    public void Dispose() => _reader.Dispose();
}
