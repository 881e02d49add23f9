using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The path from a client to its server. Reads message headers, forwards in bulk, keeps the queue of replies that the
/// server owes, and stops before a message that needs more. Does no IO of its own: it takes bytes from one buffer
/// and puts them in another. Bodies are streamed, whatever their length.
/// </summary>
/// <remarks>
/// Of all features, it knows only the reply queue and the names of prepared statements. The <see
/// cref="RequestPlanner"/> stops a request that needs more, and an <see cref="InterceptedRequest"/> runs it.
/// </remarks>
internal partial struct ClientRelay(int maxLength, bool rejectsQueries = false)
{
    private enum DiscardMode : byte
    {
        None,
        OneMessage,
        UpToSync,
    }

    private MessageScanner _scanner = new(maxLength);

    /// <summary>A header that arrived in pieces has been read, but nothing of its message was sent yet.</summary>
    private bool _isHeaderHeld;

    /// <summary>The rest of the present message goes to the server. Otherwise it is dropped.</summary>
    private bool _isForwarding;
    private DiscardMode _discardMode;

    /// <summary>The intercepted request has been sent, at least in part.</summary>
    private bool _hasSentRequest;

    /// <summary>The part of a Parse or Bind that has arrived, if it is longer than the input holds.</summary>
    private LongMessage? _longMessage;

    /// <summary>The client's error, after <see cref="RelayResult.ClientViolation"/>.</summary>
    internal string? Violation { get; private set; }

    /// <summary>
    /// The server has received part of a message. A header is only sent when it is complete and the message is allowed.
    /// </summary>
    internal readonly bool IsMidMessage =>
        _isForwarding && !_isHeaderHeld && _scanner.HeaderFilled == MessageScanner.HeaderSize;

    /// <summary>Nothing was taken from the input except complete messages, all of which were sent on.</summary>
    internal readonly bool IsBetweenMessages =>
        _longMessage is null && !_isHeaderHeld && _discardMode == DiscardMode.None && _scanner.AtBoundary;

    /// <summary>Maximum length of a query, as in its header; 0 if queries are refused.</summary>
    internal readonly int MaxQueryLength => rejectsQueries ? 0 : maxLength;

    internal readonly int MaxLength => maxLength;

    /// <summary>Frees the memory of a partly collected message.</summary>
    internal readonly void Free() => _longMessage?.Free();

    /// <summary>Drops the rest of a message, because its server is gone.</summary>
    internal void DiscardRemainder() => _isForwarding = false;

    /// <summary>Begins to intercept the next request, or one that was sent in another form.</summary>
    internal void BeginIntercepted(bool isSent) => _hasSentRequest = isSent;

    /// <summary>
    /// Refuses the next request, which has no server yet. True if ReadyForQuery answers it at once. Otherwise its
    /// messages are dropped up to its Sync, which <see cref="RelayResult.Rejected"/> reports.
    /// </summary>
    internal bool Reject(Connection client)
    {
        var type = (FrontendCode)(
            _isHeaderHeld ? _scanner.Type
            : _longMessage is not null ? (byte)_longMessage.Type
            : client.Input[0]
        );
        _longMessage?.Free();
        _longMessage = null;
        var isQuery = type is FrontendCode.Query or FrontendCode.FunctionCall;
        _discardMode = isQuery ? DiscardMode.OneMessage : DiscardMode.UpToSync;
        return isQuery;
    }

    /// <summary>The input begins with a request that can be cancelled.</summary>
    internal readonly bool HasRequest(Connection client) =>
        _longMessage is not null
        || _isHeaderHeld
        || (client.Input.Length > 0 && client.Input[0] != (byte)FrontendCode.Sync);

    /// <summary>
    /// Handles as much of the client's input as possible. Without a server, it stops before the first request.
    /// </summary>
    /// <param name="statements">The client's prepared statements; null if their names are not replaced.</param>
    /// <param name="planner">Chooses the path of each request; null to relay all of them.</param>
    /// <param name="isIntercepted">Only one request is sent, with all its messages.</param>
    internal RelayResult Run(
        Connection client,
        ServerConnection? server,
        StatementRelay? statements,
        RequestPlanner? planner,
        bool isIntercepted = false
    )
    {
        if (_longMessage?.Continue(client, server, statements, planner) is { } blocked)
            return blocked == RelayResult.ClientViolation ? Reject(StatementLimits.MemoryLimitMessage) : blocked;

        _longMessage = null;
        if (_isHeaderHeld)
        {
            var step = HandleMessage(_scanner.Type, default, server, statements, planner);
            if (step is not (RelayResult.NeedInput or RelayResult.Rejected))
                return step;
            if (_isForwarding)
                server!.Connection!.Write(_scanner.Header);
            _isHeaderHeld = false;
            if (step == RelayResult.Rejected)
                return step;
        }

        RelayCursor cursor = new(client.Input, server?.Connection);
        var result = RelayResult.NeedInput;
        while (cursor.HasMore || IsInEmptyMessage)
        {
            var rest = cursor.Remaining;
            if (_scanner.AtBoundary && _discardMode == DiscardMode.None)
            {
                if (planner is not null && StatementHeader.IsIncomplete(rest, maxLength))
                    break;
                result = isIntercepted
                    ? CheckSameRequest(server!, planner, rest[0], isFirstMessage: cursor.Position == 0)
                    : ChoosePath(server, planner, rest, isFirstMessage: cursor.Position == 0);
                if (result != RelayResult.NeedInput || planner is { NeedsMoreInput: true })
                    break;
                if (statements is not null && MayNameStatement(rest[0]))
                {
                    var handling = HandleStatementMessage(server, statements, planner, ref cursor, out result);
                    if (handling == Handling.Deferred || result != RelayResult.NeedInput)
                        break;
                    if (handling == Handling.Handled)
                        continue;
                }
            }

            if (_scanner.TryReadComplete(rest, out var total))
            {
                var body = rest.Slice(MessageScanner.HeaderSize, _scanner.BodyLength);
                result = HandleMessage(_scanner.Type, body, server, statements, planner);
                if (result is not (RelayResult.NeedInput or RelayResult.Rejected))
                    break;
                Advance(ref cursor, total);
                if (result == RelayResult.Rejected)
                    break;
                continue;
            }

            result = HandlePartialMessage(server, statements, planner, ref cursor);
            if (result != RelayResult.NeedInput)
                break;
        }

        _hasSentRequest |= cursor.Position > 0;
        cursor.Flush();
        client.Consume(cursor.Position);
        return result;
    }

    /// <summary>The header of a message without a body was read, so the message is complete.</summary>
    private readonly bool IsInEmptyMessage =>
        !_scanner.AtBoundary && _scanner.HeaderFilled == MessageScanner.HeaderSize && _scanner.BodyRemaining == 0;

    /// <summary>Chooses the path at the beginning of a request. It stays the same until the end.</summary>
    private readonly RelayResult ChoosePath(
        ServerConnection? server,
        RequestPlanner? planner,
        ReadOnlySpan<byte> input,
        bool isFirstMessage
    )
    {
        // Within a batch, only messages with SQL still have to be read.
        var isMidBatch = server is { Replies.IsBatchOpen: true } && !RequestPlanner.NeedsBody(input[0]);
        if (planner is null || (isMidBatch && !planner.NeedsMoreInput) || !planner.TryBeginRequest(input, maxLength))
            return RelayResult.NeedInput;
        var mustRelay = server is null || server.Replies is { IsIgnoringRequests: true } or { IsBatchOpen: true };
        return !mustRelay && planner.PlanInterception(server!, input, isFirstMessage)
            ? RelayResult.Intercept
            : RelayResult.NeedInput;
    }

    /// <summary>
    /// Decides whether a message belongs to the intercepted request, including the data of its COPY. Other requests
    /// wait.
    /// </summary>
    private readonly RelayResult CheckSameRequest(
        ServerConnection server,
        RequestPlanner? planner,
        byte type,
        bool isFirstMessage
    )
    {
        if (!_hasSentRequest && isFirstMessage)
            return RelayResult.NeedInput;

        planner?.ClearAnalysis();
        var isPart =
            (FrontendCode)type
                is FrontendCode.CopyData
                    or FrontendCode.CopyDone
                    or FrontendCode.CopyFail
                    or FrontendCode.Flush
                    or FrontendCode.Terminate
            || server.Replies is { IsBatchOpen: true } or { IsIgnoringRequests: true };
        return isPart ? RelayResult.NeedInput : RelayResult.NeedResponses;
    }

    private readonly void Advance(ref RelayCursor cursor, int count)
    {
        if (_isForwarding)
            cursor.Forward(count);
        else
            cursor.Drop(count);
    }

    /// <summary>Handles the next part of a message that is not complete in the input.</summary>
    private RelayResult HandlePartialMessage(
        ServerConnection? server,
        StatementRelay? statements,
        RequestPlanner? planner,
        ref RelayCursor cursor
    )
    {
        switch (_scanner.Next(cursor.Remaining, out var consumed))
        {
            case ScanResult.BadLength:
                // Closed without an error message, as in PostgreSQL: such a client could not read one either.
                return RelayResult.BadLength;
            case ScanResult.NeedHeader:
                // The scanner keeps this part of a header, which is sent only when the whole header is known.
                cursor.Drop(consumed);
                return RelayResult.NeedInput;
            case ScanResult.Header:
                cursor.Drop(consumed);
                var step = HandleMessage(_scanner.Type, default, server, statements, planner);
                if (step is not (RelayResult.NeedInput or RelayResult.Rejected))
                    _isHeaderHeld = true;
                else if (_isForwarding)
                    server!.Connection!.Write(_scanner.Header);
                return step;
            default:
                if (_isForwarding)
                    planner?.OnForwardPart(cursor.Remaining[..consumed]);
                Advance(ref cursor, consumed);
                return RelayResult.NeedInput;
        }
    }

    private RelayResult DiscardMessage(FrontendCode type)
    {
        _isForwarding = false;
        var isLast = _discardMode == DiscardMode.OneMessage || type == FrontendCode.Sync;
        if (isLast)
            _discardMode = DiscardMode.None;
        return isLast && type == FrontendCode.Sync ? RelayResult.Rejected : RelayResult.NeedInput;
    }

    /// <summary>
    /// Decides about a message of this type. NeedInput: take the message; <see cref="_isForwarding"/> says whether the
    /// server receives it.
    /// </summary>
    /// <param name="body">Empty if it has not arrived whole.</param>
    private RelayResult HandleMessage(
        byte type,
        ReadOnlySpan<byte> body,
        ServerConnection? server,
        StatementRelay? statements,
        RequestPlanner? planner
    )
    {
        if (_discardMode != DiscardMode.None && (FrontendCode)type != FrontendCode.Terminate)
            return DiscardMessage((FrontendCode)type);
        _isForwarding = true;
        Request request;
        switch ((FrontendCode)type)
        {
            case FrontendCode.Query when rejectsQueries:
                return Reject("PQexec disallowed");
            case FrontendCode.Query:
                request = Request.Query;
                break;
            case FrontendCode.Parse:
                request = Request.Parse;
                break;
            case FrontendCode.Bind:
                request = Request.Bind;
                break;
            case FrontendCode.Describe:
                request = Request.Describe;
                break;
            case FrontendCode.Execute:
                request = Request.Execute;
                break;
            case FrontendCode.Close:
                request = Request.Close;
                break;
            case FrontendCode.Sync:
                request = Request.Sync;
                break;
            case FrontendCode.FunctionCall:
                request = Request.FunctionCall;
                break;
            case FrontendCode.CopyDone or FrontendCode.CopyFail:
                request = Request.CopyEnd;
                break;
            case FrontendCode.CopyData or FrontendCode.Flush:
                _isForwarding = server is not null;
                return RelayResult.NeedInput;
            case FrontendCode.Terminate:
                return RelayResult.Terminated;
            default:
                return Reject($"invalid frontend message type {type}");
        }

        if (server is null)
        {
            // The client still sends data for a COPY that has failed. PostgreSQL ignores it too. Behind a Sync that
            // waits, the request that a client wants to cancel would not be found; one with a body is an error.
            var needsNoServer = request == Request.CopyEnd || (request == Request.Sync && _scanner.BodyLength == 0);
            return needsNoServer ? DiscardMessage((FrontendCode)type) : RelayResult.NeedServer;
        }

        planner?.OnForward(request, body, _scanner.BodyLength, isTracked: statements is not null);
        var analysis =
            request == Request.Query && !body.IsEmpty && planner is not null ? planner.AnalyzeNext(body) : default;
        // A query that is too long to be read may deallocate statements without a command tag.
        if (request == Request.Query && _scanner.BodyLength > RequestPlanner.MaxAnalyzedLength)
            server.Statements.Invalidate();
        if (!analysis.IsPlain && (request == Request.Query || statements is null))
            ExclusiveDatabaseCommand.Inspect(server, request, body);
        RecordRequest(request, analysis, server, statements);
        return RelayResult.NeedInput;
    }

    /// <summary>Records the server's reply for the request, and its possible effect on prepared statements.</summary>
    private static void RecordRequest(
        Request request,
        in SqlAnalysis analysis,
        ServerConnection server,
        StatementRelay? statements
    )
    {
        var deallocatesAll = false;
        if (statements is not null && request is Request.Query or Request.Execute && !server.Replies.IsIgnoringRequests)
        {
            if (request == Request.Query)
            {
                deallocatesAll = analysis.HasAny(SqlTraits.DeallocatesStatements);
                statements.OnQuery(analysis);
            }
            else if (statements!.BoundDeallocateTarget is { } clientStatement)
            {
                server.Replies.OnSent(
                    new PendingRequest
                    {
                        Request = request,
                        MayDeallocate = true,
                        IsDeallocation = true,
                        ClientStatement = clientStatement,
                        Statement = Statement.Duplicate,
                    }
                );
                return;
            }
            else
            {
                deallocatesAll = statements.BoundDeallocatesAll;
            }
        }

        if (deallocatesAll)
            server.Replies.OnSent(new PendingRequest { Request = request, MayDeallocate = true });
        else
            server.Replies.OnSent(request);
    }

    private RelayResult Reject(string violation)
    {
        Violation = violation;
        return RelayResult.ClientViolation;
    }
}
