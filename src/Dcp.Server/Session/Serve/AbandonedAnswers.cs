using System.Buffers.Binary;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Reads and drops the answers for a client that has disconnected, and keeps dcp's record of the server true. On the
/// server's reactor.
/// </summary>
internal sealed class AbandonedAnswers(ServerConnection server)
{
    /// <summary>Longest message that is read whole, in bytes.</summary>
    private const int LongestWhole = 16 * 1024;

    /// <summary>The number of bytes that are missing of a long message.</summary>
    private int _rest;

    /// <summary>
    /// The answers cannot be followed to their end, so only the end of the connection shows that the server is done.
    /// </summary>
    internal bool IsLost { get; set; }

    /// <summary>The server has done something that a cleaning does not undo, or that dcp's records miss.</summary>
    internal bool IsSpoiled { get; set; }

    /// <summary>The number of bytes dropped so far.</summary>
    internal long Dropped { get; private set; }

    /// <summary>The number of requests that the server has finished.</summary>
    internal int Finished { get; private set; }

    /// <summary>The server has answered everything.</summary>
    internal bool AreComplete => !IsLost && _rest == 0 && server.IsQuiet;

    /// <summary>Handles all input that has arrived.</summary>
    internal void Read()
    {
        var (connection, replies) = (server.Connection!, server.Replies);
        while (true)
        {
            while (!IsLost && server.Unqueued == 0 && replies.TryTakeMade(out _)) { }
            // Such a server waits for its client. A Sync from dcp would commit a batch that the client has not ended.
            IsLost |= replies.IsBatchOpen || replies.IsIgnoring || replies.Doubtful;
            var input = connection.Input;
            var count =
                IsLost ? input.Length
                : _rest > 0 ? Skip(input.Length)
                : ReadMessage(input);
            if (count == 0)
                return;
            connection.Consume(count);
            Dropped += count;
        }
    }

    private int Skip(int available)
    {
        var count = Math.Min(_rest, available);
        _rest -= count;
        return count;
    }

    /// <summary>Reads a message, or the header of a long one. Returns the number of bytes used.</summary>
    private int ReadMessage(ReadOnlySpan<byte> input)
    {
        if (input.Length < MessageScanner.HeaderSize)
            return 0;
        var length = (long)BinaryPrimitives.ReadInt32BigEndian(input[1..]) - 4;
        var whole = length is >= 0 and <= LongestWhole ? (int)length : 0;
        if (input.Length < MessageScanner.HeaderSize + whole)
            return 0;
        IsLost = length < 0 || !Receive((BackendCode)input[0], input.Slice(MessageScanner.HeaderSize, whole));
        _rest = IsLost ? 0 : (int)length - whole;
        return MessageScanner.HeaderSize + whole;
    }

    /// <summary>Handles a message. False if it answers no request.</summary>
    /// <param name="body">Empty if it is too long to be read.</param>
    private bool Receive(BackendCode code, ReadOnlySpan<byte> body)
    {
        if (server.Unqueued > 0 && code != BackendCode.ParameterStatus)
            return server.SkipUnqueued(code);

        switch (code)
        {
            case BackendCode.ReadyForQuery:
                Finished++;
                return body.Length == 1 && server.Replies.Ready((TransactionStatus)body[0]);
            // Only the last request is known to be empty: see AbandonedServer.SendEndMark.
            case BackendCode.EmptyQueryResponse when server.Replies.Count > 1:
                return false;
            case BackendCode.ParameterStatus:
                if (!ParameterStatusMessage.TryParse(body, out var status))
                    return false;
                server.Follow(Encoding.UTF8.GetString(status.Name), Encoding.UTF8.GetString(status.Value));
                break;
            case BackendCode.ErrorResponse:
                server.HasSentShutdown = ShutdownError.Is(body);
                break;
            case BackendCode.CommandComplete when CommandTag.ChangesSchema(body):
                IsSpoiled = true;
                server.Pool.Database.Effects.LookSoon();
                break;
            case BackendCode.CommandComplete:
                IsSpoiled |= CommandTag.TakesAllStatements(body) || CommandTag.Deallocates(body);
                break;
        }

        if (server.Replies.First == Request.Describe)
            server.Replies.Described(code, body, null);
        return server.Replies.Received(code);
    }
}
