using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Reads and drops the responses for a client that has disconnected, and keeps dcp's record of the server accurate. On
/// the server's reactor.
/// </summary>
internal sealed class ResponseDrainer(ServerConnection server)
{
    /// <summary>Longest message that is read whole, in bytes.</summary>
    private const int MaxBufferedLength = 16 * 1024;

    /// <summary>The number of bytes of a long message that are still to be skipped.</summary>
    private int _remainingBytes;

    /// <summary>
    /// The responses cannot be tracked to their end, so only the end of the connection shows that the server is done.
    /// </summary>
    internal bool IsOutOfSync { get; set; }

    /// <summary>The server has done something that a reset does not undo, or that dcp's records miss.</summary>
    internal bool IsTainted { get; set; }

    /// <summary>The number of bytes dropped so far.</summary>
    internal long DroppedBytes { get; private set; }

    /// <summary>The number of requests that the server has finished.</summary>
    internal int FinishedRequestCount { get; private set; }

    /// <summary>The server has answered everything.</summary>
    internal bool IsComplete => !IsOutOfSync && _remainingBytes == 0 && server.CanRunQuery;

    /// <summary>Handles all input that has arrived.</summary>
    internal void Drain()
    {
        var (connection, replies) = (server.Connection!, server.Replies);
        while (true)
        {
            if (!IsOutOfSync)
                replies.DropSyntheticReplies();
            // In these states the server waits for more input from its client. A Sync from dcp would commit a batch
            // that the client has not ended.
            IsOutOfSync |= replies.IsBatchOpen || replies.IsIgnoringRequests || replies.NeedsResync;
            var input = connection.Input;
            var count =
                IsOutOfSync ? input.Length
                : _remainingBytes > 0 ? Skip(input.Length)
                : ReadMessage(input);
            if (count == 0)
                return;
            connection.Consume(count);
            DroppedBytes += count;
        }
    }

    private int Skip(int available)
    {
        var count = Math.Min(_remainingBytes, available);
        _remainingBytes -= count;
        return count;
    }

    /// <summary>Reads a message, or the header of a long one. Returns the number of bytes used.</summary>
    private int ReadMessage(ReadOnlySpan<byte> input)
    {
        if (input.Length < MessageScanner.HeaderSize)
            return 0;
        var length = (long)BinaryPrimitives.ReadInt32BigEndian(input[1..]) - 4;
        var bufferedLength = length is >= 0 and <= MaxBufferedLength ? (int)length : 0;
        if (input.Length < MessageScanner.HeaderSize + bufferedLength)
            return 0;
        IsOutOfSync =
            length < 0 || !HandleMessage((BackendCode)input[0], input.Slice(MessageScanner.HeaderSize, bufferedLength));
        _remainingBytes = IsOutOfSync ? 0 : (int)length - bufferedLength;
        return MessageScanner.HeaderSize + bufferedLength;
    }

    /// <summary>Handles a message. False if it answers no request.</summary>
    /// <param name="body">Empty if it is too long to be read.</param>
    private bool HandleMessage(BackendCode code, ReadOnlySpan<byte> body)
    {
        // Only the last request is known to be empty: see AbandonedServer.SendEndMarker.
        if (code == BackendCode.EmptyQueryResponse && server.Replies.Count > 1)
            return false;
        var reply = ReplyReader.Receive(server, code, body);
        FinishedRequestCount += code == BackendCode.ReadyForQuery ? 1 : 0;
        if (reply.Events == ServerEvents.SchemaChanged)
            server.Pool.Database.Schema.ScheduleRefresh();
        IsTainted |=
            reply.Events == ServerEvents.SchemaChanged
            || (
                code == BackendCode.CommandComplete
                && (CommandTag.DeallocatesAll(body) || CommandTag.IsDeallocate(body))
            );
        return reply.Kind is ReplyKind.Ordinary or ReplyKind.Internal;
    }
}
