using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>Operations for a connection that has stalled. On its reactor.</summary>
public static class ConnectionExtensions
{
    /// <summary>Resumes receiving until about <paramref name="count"/> more bytes are waiting.</summary>
    public static void ReadAhead(this Connection connection, int count)
    {
        connection.UnreadLimit = connection.Input.Length + count;
        connection.EnsureReceiving();
    }

    /// <summary>Asks the kernel about the connection; null if it is not a TCP socket.</summary>
    public static TcpStatus? GetTcpStatus(this Connection connection) =>
        connection is WrappedConnection wrapped
            ? wrapped.Inner.GetTcpStatus()
            : SocketDescriptor.GetTcpStatus(connection.Descriptor);
}
