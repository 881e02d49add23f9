using System.Net;
using Dcp.Net.Interop;

namespace Dcp.Net;

/// <content>
/// The kernel's view of the connection. On its reactor.
/// </content>
public abstract partial class Connection
{
    /// <summary>
    /// Reads both addresses without caching them. For a caller that visits all connections: a new reference in each
    /// would make the next garbage collections visit them all too.
    /// </summary>
    public (EndPoint? Local, EndPoint? Remote) PeekEndPoints()
    {
        var (local, peer) = this switch
        {
            WrappedConnection wrapped => wrapped.Inner.PeekEndPoints(),
            KernelConnection socket => socket.PeekSocketEndPoints(),
            _ => (LocalEndPoint, RemoteEndPoint),
        };
        return (local, ProxiedClient ?? peer);
    }

    /// <summary>Asks the kernel about the connection; null if it is not a TCP socket.</summary>
    public TcpStatus? GetTcpStatus() =>
        this is WrappedConnection wrapped ? wrapped.Inner.GetTcpStatus() : SocketDescriptor.GetTcpStatus(Descriptor);
}

/// <summary>The kernel's view of a TCP connection (TCP_INFO).</summary>
/// <param name="Retransmits">How often the oldest unacknowledged segment has been sent again.</param>
/// <param name="TimeSinceData">The time since the kernel last received data, whether or not it has been read.</param>
/// <param name="TimeSinceAck">The time since it last received an acknowledgment.</param>
/// <param name="TimeSinceSend">The time since it last sent or retransmitted data.</param>
/// <param name="HasOutput">It holds data that the peer has not acknowledged, whether or not it has been sent.</param>
public readonly record struct TcpStatus(
    int Retransmits,
    TimeSpan TimeSinceData,
    TimeSpan TimeSinceAck,
    TimeSpan TimeSinceSend,
    bool HasOutput
);
