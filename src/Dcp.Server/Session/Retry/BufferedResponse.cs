using System.Buffers.Binary;
using System.Security.Cryptography;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The part of a response that has arrived. It stays unread in the server's input while the request may have to run
/// again, so the client has received nothing of it.
/// </summary>
internal struct BufferedResponse
{
    /// <summary>Longest response that is held, in bytes.</summary>
    internal const int MaxLength = 16 * 1024;

    /// <summary>The response is complete, with nothing behind it but those of a pipeline's other clients.</summary>
    internal bool IsComplete { get; private set; }

    /// <summary>The response is complete. The server's final message may follow it.</summary>
    internal bool HasReadyForQuery { get; private set; }

    /// <summary>
    /// More of the response can be awaited. False if it is too long, is part of a COPY or changes parameters.
    /// </summary>
    internal bool IsPartial { get; private set; }

    /// <summary>The response contains more than confirmations and an error.</summary>
    internal bool HasResults { get; private set; }

    /// <summary>A statement of the request has succeeded.</summary>
    internal bool HasCompletedStatement { get; private set; }

    /// <summary>The response contains a committed transaction, even if an error follows it.</summary>
    internal bool HasCommitted { get; private set; }

    /// <summary>The server has bound a statement, so it may have executed one.</summary>
    internal bool HasBound { get; private set; }

    /// <summary>A bound statement has sent a notice, so the server has accepted its plan.</summary>
    internal bool HasNoticeAfterBind { get; private set; }

    internal ErrorFields? Error { get; private set; }

    /// <summary>The changes that a consumed response has reported.</summary>
    internal ServerEvents Events { get; private set; }

    /// <summary>The status after a complete response.</summary>
    internal TransactionStatus Status { get; private set; }

    /// <summary>
    /// A hash of everything in a complete response that the client can see. Replies to dcp's own queries, and messages
    /// that only confirm a preparation, are left out.
    /// </summary>
    internal byte[]? Hash { get; private set; }

    /// <param name="isQuery">The request is a Query, so the client itself asked for the row description.</param>
    /// <param name="hash">Calculates <see cref="Hash"/>; null if that is not needed.</param>
    /// <param name="includeResults">Read on after the first result.</param>
    internal static BufferedResponse Peek(
        ServerConnection server,
        bool isQuery,
        IncrementalHash? hash,
        bool includeResults = true
    )
    {
        var input = server.Connection!.Input;
        BufferedResponse response = default;
        var isTooLong = input.Length > MaxLength;
        if (isTooLong && server.Pipeline is null)
            return response;
        input = isTooLong ? input[..MaxLength] : input;
        var (canBuffer, sawReadyForQuery) = (true, false);
        var offset = 0;
        MessageScanner scanner = new(int.MaxValue);
        while (
            canBuffer
            && !sawReadyForQuery
            && (includeResults || !response.HasResults)
            && scanner.TryReadComplete(input[offset..], out var length)
        )
        {
            var code = (BackendCode)scanner.Type;
            var body = input.Slice(offset + MessageScanner.HeaderSize, scanner.BodyLength);
            // The server reports what a prepended sync has changed, whether or not the request has failed.
            canBuffer =
                (code == BackendCode.ParameterStatus && server.AwaitsParameterStatus)
                || response.TryAddMessage(code, body, isQuery, hash);
            sawReadyForQuery = code == BackendCode.ReadyForQuery;
            offset += length;
        }

        response.Hash = hash?.GetHashAndReset();
        response.HasReadyForQuery = canBuffer && sawReadyForQuery;
        response.IsComplete = response.HasReadyForQuery && (offset == input.Length || server.Pipeline is not null);
        response.IsPartial = canBuffer && !sawReadyForQuery && !isTooLong && server.Connection.IsAlive;
        return response;
    }

    /// <summary>
    /// Consumes the whole response, which is in the input, without sending it to the client. False if it does not match
    /// the requests.
    /// </summary>
    internal static bool TryDiscard(ServerConnection server)
    {
        var input = server.Connection!.Input;
        MessageCursor messages = new(input);
        while (
            (server.Pipeline is null || server.Replies.IsBusy)
            && messages.TryReadResponse(out var code, out var body)
            && ReplyReader.Discard(server, code, body).Kind != ReplyKind.Unexpected
        ) { }

        // The rest answers other clients.
        server.Connection.Consume(input.Length - (server.Pipeline is null ? 0 : messages.Remaining.Length));
        return server.Replies is { IsBusy: false, NeedsResync: false };
    }

    /// <summary>
    /// Consumes the received part of a replayed request's response, and adds them to the hash. Unlike
    /// <see cref="Peek"/>, this unblocks a batch that waits for the replies to dcp's own messages.
    /// </summary>
    internal void Consume(ClientSession session, ServerConnection server, bool isQuery, IncrementalHash? hash)
    {
        var connection = server.Connection!;
        MessageScanner scanner = new(int.MaxValue);
        var canBuffer = true;
        while (canBuffer && !HasReadyForQuery && scanner.TryReadComplete(connection.Input, out var length))
        {
            var code = (BackendCode)scanner.Type;
            var body = connection.Input.Slice(MessageScanner.HeaderSize, scanner.BodyLength);
            var reply = ReplyReader.Discard(server, code, body, session.Statements?.ClientStatements);
            Events |= reply.Events;
            canBuffer =
                reply.Kind == ReplyKind.Internal
                || code == BackendCode.NotificationResponse
                || (code == BackendCode.ParameterStatus && server.AwaitsParameterStatus)
                || (reply.Kind == ReplyKind.Ordinary && TryAddMessage(code, body, isQuery, hash));
            HasReadyForQuery = canBuffer && code == BackendCode.ReadyForQuery && !server.Replies.IsBusy;
            connection.Consume(length);
        }

        IsPartial = canBuffer && !HasReadyForQuery && connection.IsAlive && connection.Input.Length <= MaxLength;
        Hash = IsPartial ? null : hash?.GetHashAndReset();
    }

    /// <summary>False if the response cannot be held.</summary>
    private bool TryAddMessage(BackendCode code, ReadOnlySpan<byte> body, bool isQuery, IncrementalHash? hash)
    {
        switch (code)
        {
            case BackendCode.BindComplete:
                return HasBound = true;
            case BackendCode.ParseComplete
            or BackendCode.CloseComplete
            or BackendCode.NoData
            or BackendCode.ParameterDescription:
                return true;
            case BackendCode.RowDescription when !isQuery:
                return true;
            case BackendCode.RowDescription:
                break;
            case BackendCode.NoticeResponse:
                HasNoticeAfterBind |= HasBound;
                break;
            case BackendCode.ErrorResponse when ErrorFields.TryParse(body, out var error):
                Error ??= error;
                break;
            case BackendCode.ReadyForQuery when body.Length == 1:
                Status = (TransactionStatus)body[0];
                break;
            case BackendCode.DataRow
            or BackendCode.CommandComplete
            or BackendCode.EmptyQueryResponse
            or BackendCode.PortalSuspended
            or BackendCode.FunctionCallResponse:
                HasResults = true;
                HasCompletedStatement |= code != BackendCode.DataRow;
                HasCommitted |= code == BackendCode.CommandComplete && CommandTag.IsCommit(body);
                break;
            default:
                HasResults = true;
                return false;
        }

        // Peek cannot tell dcp's own SET from the client's. One that fails still shows by its error.
        if (hash is null || (code == BackendCode.CommandComplete && CommandTag.IsSet(body)))
            return true;
        Span<byte> header = stackalloc byte[MessageScanner.HeaderSize];
        header[0] = (byte)code;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], body.Length);
        hash.AppendData(header);
        hash.AppendData(body);
        return true;
    }
}
