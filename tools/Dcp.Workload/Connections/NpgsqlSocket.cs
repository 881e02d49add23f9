using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Npgsql;
using Npgsql.Internal;

#pragma warning disable NPG9001 // Only the connector has the socket. System tests cover each accessor.

namespace Dcp.Workload.Connections;

/// <summary>Reaches into Npgsql, which has no settings for the number of keepalives or the user timeout.</summary>
internal static class NpgsqlSocket
{
    private const string ReadBufferType = "Npgsql.Internal.NpgsqlReadBuffer, Npgsql";

    public static Socket Get(NpgsqlConnection connection) => GetSocket(GetConnector(connection));

    /// <summary>Makes the connection's requests fail when its peer stops responding.</summary>
    public static void DetectLoss(NpgsqlConnection connection, KeepAlive keepAlive)
    {
        var connector = GetConnector(connection);
        keepAlive.ApplyTo(GetSocket(connector));
        SetInput(GetReadBuffer(connector), new Input(GetStream(connector)));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Connector")]
    private static extern NpgsqlConnector GetConnector(NpgsqlConnection connection);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_socket")]
    private static extern ref Socket GetSocket(NpgsqlConnector connector);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_stream")]
    private static extern ref Stream GetStream(NpgsqlConnector connector);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ReadBuffer")]
    [return: UnsafeAccessorType(ReadBufferType)]
    private static extern object GetReadBuffer(NpgsqlConnector connector);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Underlying")]
    private static extern void SetInput([UnsafeAccessorType(ReadBufferType)] object readBuffer, Stream input);

    /// <summary>
    /// Hides the error code of a dead peer. Npgsql takes ETIMEDOUT for a slow query, and sends a cancel request to the
    /// dead host. That request blocks the thread on which all of a worker's clients run.
    /// </summary>
    private sealed class Input(Stream inner) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            try
            {
                return await inner.ReadAsync(buffer, cancellationToken);
            }
            catch (IOException e) when (e.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut })
            {
                throw new IOException("the host stopped responding", e);
            }
        }

        public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
