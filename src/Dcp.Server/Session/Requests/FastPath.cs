using System.Buffers.Binary;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The fast path, which most requests take: one statement that needs no feature of dcp, as a query or as
/// <see cref="SingleStatementBatch"/>, and a response that arrives whole. Both are passed on in one piece. If anything
/// is different, nothing has happened here, and <see cref="Relay"/> does the work, message by message.
/// </summary>
internal static class FastPath
{
    private const int ReadyLength = MessageScanner.HeaderSize + 1;

    /// <summary>The effects that only matter after the request.</summary>
    private const StateEffects DeferredEffects =
        StateEffects.AllSessionState & ~StateEffects.Prepares
        | StateEffects.Unknown
        | StateEffects.AnySetting
        | StateEffects.NotObservable
        | StateEffects.ReleasesState
        | StateEffects.ChangesScope;

    /// <summary>The client's input begins with a whole request. It needs a server, whatever it says.</summary>
    internal static bool HasCompleteRequest(ClientSession session)
    {
        var input = session.Connection.Input;
        return session.ToServer.IsBetweenMessages
            && (
                !SingleStatementBatch.ReadBody(ref input, FrontendCode.Query, session.ToServer.MaxQueryLength).IsEmpty
                || SingleStatementBatch.TryRead(input, session.ToServer.MaxLength, out _)
            );
    }

    /// <summary>The analysis of that request; none if the input begins with anything else.</summary>
    internal static SqlAnalysis AnalyzeNext(ClientSession session)
    {
        var input = session.Connection.Input;
        if (!session.ToServer.IsBetweenMessages)
            return default;

        if (!SingleStatementBatch.TryRead(input, session.ToServer.MaxLength, out var request))
            return
                SingleStatementBatch.ReadBody(ref input, FrontendCode.Query, session.ToServer.MaxQueryLength)
                    is { IsEmpty: false } sql
                ? session.Planner.Analyze(sql)
                : default;

        return request.ParseBody.IsEmpty
            ? session.Statements?.GetAnalysis(request.Name) ?? default
            : session.Planner.Analyze(request.ParseBody);
    }

    /// <summary>
    /// Sends the client's request to its server, or passes on the response. Returns the server's state then; null if
    /// there is anything else to do.
    /// </summary>
    internal static RelayResult? Run(ClientSession session, ServerConnection server)
    {
        if (!session.Lease.IsOnFastPath)
            return TrySend(session, server) ? RelayResult.NeedInput : null;

        session.Lease.IsOnFastPath = false;
        if (!TryForwardResponse(session, server))
            return null;

        return server.Replies.Status == TransactionStatus.Idle ? RelayResult.InSync : RelayResult.InTransaction;
    }

    /// <summary>Sends the request if it is all of the input, and no feature waits for it.</summary>
    private static bool TrySend(ClientSession session, ServerConnection server)
    {
        var input = session.Connection.Input;
        var lease = session.Lease;
        if (
            input.IsEmpty
            || !session.ToServer.IsBetweenMessages
            || !server.CanRunQuery
            || session.Host.IsSuspended
            || lease.StatementTimer is not null
            || session.NeedsRequestInspection
        )
            return false;

        var isSent =
            input[0] == (byte)FrontendCode.Query
                ? TrySendQuery(session, server, input, out var analysis)
                : TrySendBatch(session, server, input, out analysis);
        if (!isSent)
            return false;

        if (
            (!analysis.IsPlain || analysis.Details is not null)
            && session.StateTracker is { NeedsCapture: true } tracker
            && lease.InlineProbe is null
            && EndsTransaction(server, analysis, tracker)
        )
            SessionStateCapture.SendProbeAfterRequest(session, server);

        server.Connection!.Flush();
        session.Counters.Received += input.Length;
        lease.PrependedSync?.OnBytesSent(input.Length);
        session.Connection.Consume(input.Length);
        lease.OnQueryStarted();
        lease.IsOnFastPath = true;
        return true;
    }

    /// <summary>No transaction is open after this request, and the probe for its state is known before.</summary>
    private static bool EndsTransaction(
        ServerConnection server,
        in SqlAnalysis analysis,
        SessionStateTracker tracker
    ) =>
        server.Replies.Status == TransactionStatus.Idle
            ? !analysis.IsPlain
            : analysis.Steps is [{ Kind: StepKind.End }] && tracker.PendingSettings is not { HasDirectChanges: true };

    private static bool TrySendQuery(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> input,
        out SqlAnalysis analysis
    )
    {
        analysis = default;
        var rest = input;
        var sql = SingleStatementBatch.ReadBody(ref rest, FrontendCode.Query, session.ToServer.MaxQueryLength);
        if (
            sql.IsEmpty
            || !rest.IsEmpty
            || !IsEligible(session, server, analysis = session.Planner.Analyze(sql), input)
        )
            return false;

        session.Lease.PrependedSync?.Send(server);
        session.StateTracker?.Record(analysis);

        // A set_config(…, true) is plain, but changes the meaning of statements that are prepared after it.
        var hasNoEffect = analysis.IsPlain && (analysis.Details is null || !analysis.HasAny(SqlTraits.Dml));
        (hasNoEffect ? session.ActiveStatements : session.TrackedStatements)?.OnQuery(analysis);
        server.Replies.OnSent(Request.Query);
        server.Connection!.Write(input);
        return true;
    }

    private static bool TrySendBatch(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> input,
        out SqlAnalysis analysis
    )
    {
        analysis = default;
        if (
            session.TrackedStatements is not { } statements
            || !SingleStatementBatch.TryRead(input, session.ToServer.MaxLength, out var request)
            || request.Length != input.Length
            || session.ReadRouter is not null
        )
            return false;

        if (!request.ParseBody.IsEmpty)
            analysis = session.Planner.Analyze(request.ParseBody);
        else if (
            !request.Name.IsEmpty
            && statements.ClientStatements.Find(request.Name) is { } clientStatement
            && statements.CanBindDirectly(server, clientStatement)
        )
            analysis = session.Planner.GetAnalysis(clientStatement);

        if (!IsEligible(session, server, analysis, input))
            return false;

        session.Lease.PrependedSync?.Send(server, CanShareTransaction(session, analysis));
        var output = server.Connection!;

        // One of dcp's probes may go before the Sync.
        var messages = analysis.IsPlain ? input : input[..^MessageScanner.HeaderSize];
        if (!request.ParseBody.IsEmpty)
        {
            statements.HandleUnnamedParse(server, request.ParseBody, isComplete: true, analysis);
            statements.HandleBindOrDescribe(server, Request.Bind, default, request.BindBody);
            output.Write(messages);
        }
        else
        {
            var name = statements.HandleBindOrDescribe(server, Request.Bind, request.Name, request.BindBody);
            FrontendMessages.WriteBind(output, ""u8, name, request.BindBody[(request.Name.Length + 2)..]);
            output.Write(messages[(MessageScanner.HeaderSize + request.BindBody.Length)..]);
        }

        if (request.HasDescribe)
            server.Replies.OnSent(Request.Describe);

        server.Replies.OnSent(Request.Execute);
        session.StateTracker?.OnExecute(isUnnamed: true);
        if (!analysis.IsPlain)
        {
            if (
                session.StateTracker is { NeedsCapture: true }
                && IsSelect(
                    request.ParseBody.IsEmpty
                        ? statements.ClientStatements.Find(request.Name)!.Statement.Body
                        : request.ParseBody
                )
            )
                SessionStateCapture.SendProbeBeforeSync(session, server, analysis);

            FrontendMessages.WriteSync(output);
        }

        server.Replies.OnSent(Request.Sync);
        return true;
    }

    /// <summary>Unlike WITH, a SELECT cannot contain a statement that writes.</summary>
    private static bool IsSelect(ReadOnlySpan<byte> sql)
    {
        SqlLexer reader = new(sql);
        return reader.Read() && reader.Is("select"u8);
    }

    /// <summary>The statement leaves nothing if it fails, and its client does not keep the server.</summary>
    private static bool CanShareTransaction(ClientSession session, in SqlAnalysis analysis) =>
        analysis.HasAny(SqlTraits.Dml)
        && (analysis.AllEffects & ~(StateEffects.Settings | StateEffects.ChangesScope)) == 0
        && session.StateTracker is { Mode: SessionStateMode.Follow, IsPinned: false };

    /// <summary>No feature has to see a request with this analysis before it is sent.</summary>
    private static bool IsEligible(
        ClientSession session,
        ServerConnection server,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> input
    )
    {
        if (session.ReadRouter is { } router)
            return analysis.IsPlain
                && !analysis.HasAny(SqlTraits.UsesAdvisoryLock)
                && !router.BeginRequest(server, input, isPlain: true, isAlone: true);

        return analysis.IsPlain
            || (
                analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine)
                && !analysis.HasAny(SqlTraits.SignalsBackend | SqlTraits.DeallocatesStatements)
                && (analysis.AllEffects & ~DeferredEffects) == 0
                && (session.StartupDefaults is null || !(analysis.MayReset || analysis.CodeMayReset))
                && session.StateTracker is not { Mode: SessionStateMode.Refuse }
            );
    }

    /// <summary>Passes on the response if it is complete, and contains nothing but rows and their number.</summary>
    private static bool TryForwardResponse(ClientSession session, ServerConnection server)
    {
        if (server.AwaitsParameterStatus || session.Connection.IsCongested || session.Host.IsSuspended)
            return false;

        var input = server.Connection!.Input;
        var length = session.Lease.InlineProbe is null
            ? WriteResponse(session, server.Replies, input)
            : WriteResponseWithoutProbe(session, server.Replies, input);
        if (length == 0)
            return false;

        var status = (TransactionStatus)input[length - 1];
        session.Connection.Flush();
        server.Connection.Consume(length);
        if (server.Replies.First == Request.Query)
            server.Replies.CompleteQuery(status);
        else
            server.Replies.CompleteBatch(status);

        session.Lease.OnQueriesCompleted(queries: 1, transactions: status == TransactionStatus.Idle ? 1 : 0);
        return true;
    }

    /// <summary>Returns the number of bytes taken from the input; 0 if the response is not ordinary.</summary>
    private static int WriteResponse(ClientSession session, ReplyQueue replies, ReadOnlySpan<byte> input)
    {
        var responseLength = MeasureSimpleResponse(input, replies.First, replies.Count);
        if (responseLength == 0 || !IsResponseEnd(session, input[responseLength..]))
            return 0;

        var length = responseLength + ReadyLength;
        session.Connection.Write(input[..length]);
        session.Counters.Sent += length;
        return length;
    }

    /// <summary>The same for a batch that ends with dcp's state probe, whose rows the lease keeps.</summary>
    private static int WriteResponseWithoutProbe(ClientSession session, ReplyQueue replies, ReadOnlySpan<byte> input)
    {
        var responseLength = MeasureSimpleResponse(input, replies.First, replies.Count - 2);
        var probeLength =
            responseLength > 0 ? MeasureSimpleResponse(input[responseLength..], Request.Bind, count: 3) : 0;
        if (probeLength == 0 || !IsResponseEnd(session, input[(responseLength + probeLength)..]))
            return 0;

        session.Lease.InlineProbeResult = new StateProbeResult(ParseRows(input.Slice(responseLength, probeLength)));
        session.Connection.Write(input[..responseLength]);
        session.Connection.Write(input.Slice(responseLength + probeLength, ReadyLength));
        session.Counters.Sent += responseLength + ReadyLength;
        return responseLength + probeLength + ReadyLength;
    }

    /// <summary>A ReadyForQuery without a failure, followed only by the response to one of dcp's probes.</summary>
    private static bool IsResponseEnd(ClientSession session, ReadOnlySpan<byte> rest) =>
        rest is [(byte)BackendCode.ReadyForQuery, 0, 0, 0, 5, (byte)'I' or (byte)'T', ..]
        && (rest.Length == ReadyLength || session.Lease.PipelinedProbe is not null);

    private static List<string?[]> ParseRows(ReadOnlySpan<byte> response)
    {
        List<string?[]> rows = [];
        while (RetryEligibility.TryReadMessage(response, out var type, out var body, out response))
        {
            if ((BackendCode)type == BackendCode.DataRow && DataRowMessage.TryParse(body, out var row))
                rows.Add(row.ToStrings());
        }

        return rows;
    }

    /// <summary>
    /// The length of a simple response at the start of the input, up to its command tag; 0 if there is none.
    /// </summary>
    /// <param name="first">The first of the requests that the server owes a reply for.</param>
    /// <param name="count">The number of these requests.</param>
    private static int MeasureSimpleResponse(ReadOnlySpan<byte> input, Request first, int count)
    {
        // ParseComplete and BindComplete.
        var confirmations = "1\0\0\0\x04"u8 + "2\0\0\0\x04"u8;
        var (offset, expectsDescription) = (0, false);
        if (first != Request.Query)
        {
            // Execute and Sync follow them.
            offset = first == Request.Parse ? confirmations.Length : confirmations.Length / 2;
            expectsDescription = count - (offset / MessageScanner.HeaderSize) > 2;
            if (!input.StartsWith(confirmations[^offset..]))
                return 0;
        }

        while (input.Length - offset > MessageScanner.HeaderSize)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(input[(offset + 1)..]);
            if (length < 4 || length >= input.Length - offset)
                return 0;

            var (code, next) = ((BackendCode)input[offset], offset + length + 1);
            if (
                expectsDescription
                    ? code is not (BackendCode.RowDescription or BackendCode.NoData)
                    : code == BackendCode.NoData
            )
                return 0;

            if (code == BackendCode.CommandComplete)
                return CommandTag.IsStateless(input[(offset + MessageScanner.HeaderSize)..next]) ? next : 0;

            if (
                !expectsDescription
                && code != BackendCode.DataRow
                && (code != BackendCode.RowDescription || first != Request.Query)
            )
                return 0;

            (offset, expectsDescription) = (next, false);
        }

        return 0;
    }
}
