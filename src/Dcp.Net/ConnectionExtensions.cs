using System.Net;
using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>Flow control and inspection that few owners of a connection need. On its reactor.</summary>
public static class ConnectionExtensions
{
    /// <summary>Resumes receiving until about <paramref name="count"/> more bytes are waiting.</summary>
    public static void ReadAhead(this Connection connection, int count)
    {
        connection.UnreadLimit = connection.Input.Length + count;
        connection.EnsureReceiving();
    }

    /// <summary>Stops or resumes receiving, to slow the peer down. Bytes that are under way still arrive.</summary>
    public static void HoldInput(this Connection connection, bool isHeld)
    {
        connection.IsInputHeld = isHeld;
        if (!isHeld)
            connection.EnsureReceiving();
        else if (connection is { IsReceiving: true, IsAlive: true })
            connection.PauseReceiving();
    }

    /// <summary>
    /// Reads both addresses without caching them. For a caller that visits all connections: a new reference in each
    /// would make the next garbage collections visit them all too.
    /// </summary>
    public static (EndPoint? Local, EndPoint? Remote) PeekEndPoints(this Connection connection)
    {
        var (local, peer) = connection switch
        {
            WrappedConnection wrapped => wrapped.Inner.PeekEndPoints(),
            KernelConnection socket => socket.PeekSocketEndPoints(),
            _ => (connection.LocalEndPoint, connection.RemoteEndPoint),
        };
        return (local, connection.ProxiedClient ?? peer);
    }

    /// <summary>Asks the kernel about the connection; null if it is not a TCP socket.</summary>
    public static TcpStatus? GetTcpStatus(this Connection connection) =>
        connection is WrappedConnection wrapped
            ? wrapped.Inner.GetTcpStatus()
            : SocketDescriptor.GetTcpStatus(connection.Descriptor);
}

/// <summary>The kernel's view of a TCP connection (TCP_INFO).</summary>
/// <param name="Retransmits">How often the oldest unacknowledged segment has been sent again.</param>
/// <param name="TimeSinceData">The time since the kernel last received data, whether or not it has been read.</param>
/// <param name="TimeSinceAck">The time since it last received an acknowledgment.</param>
/// <param name="TimeSinceSend">The time since it last sent or retransmitted data.</param>
public readonly record struct TcpStatus(
    int Retransmits,
    TimeSpan TimeSinceData,
    TimeSpan TimeSinceAck,
    TimeSpan TimeSinceSend
);
