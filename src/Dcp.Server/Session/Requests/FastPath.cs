using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The path that most requests take: one statement that needs no feature of dcp, and a response that arrives whole.
/// Both are forwarded in one piece. <see cref="Relay"/> handles any other response, message by message.
/// </summary>
internal static class FastPath
{
    private const int ReadyForQueryLength = MessageScanner.HeaderSize + 1;

    /// <summary>The effects that only matter after the request.</summary>
    private const StateEffects DeferredEffects =
        StateEffects.AllSessionState & ~StateEffects.Prepares
        | StateEffects.Unknown
        | StateEffects.AnySetting
        | StateEffects.NotObservable
        | StateEffects.ReleasesState
        | StateEffects.ChangesScope;

    /// <summary>This path can send a request that needs no feature.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool CanSend(ClientSession session, ServerConnection server, ClientRequest request)
    {
        if (
            !request.IsSingleStatement
            || !request.EndsInput
            || server.Replies.IsBusy
            || session.Lease.StatementTimer is not null
        )
            return false;
        if (!request.Analysis.IsPlain && !HasOnlyDeferredEffects(session, request.Analysis))
            return false;
        if (request.Shape == RequestShape.Query)
            return true;

        // With read routing, the relay may reject a Parse.
        return session is { ReadRouter: null, TrackedStatements: { } statements }
            && (
                request.FirstMessageType == FrontendCode.Parse
                || statements.CanBindDirectly(server, request.StatementName)
            );
    }

    /// <summary>Sends the request to the server.</summary>
    /// <param name="writtenBy">It has sent this plain read already, so that is only recorded.</param>
    internal static void Send(
        ClientSession session,
        ServerConnection server,
        ClientRequest request,
        RequestSteps steps,
        ReadPipeline? writtenBy = null
    )
    {
        var input = writtenBy is null ? request.Input : request.Input[..request.Length];
        var (lease, length) = (session.Lease, input.Length);
        if (steps == RequestSteps.JournalRequest)
            lease.Journal.Add(session, server, input);
        ref readonly var analysis = ref request.Analysis;
        session.Retry?.OnUnrecordedInput();
        lease.PrependedSync?.Send(server, request);
        if (request.Shape == RequestShape.Query)
        {
            StatementRecorder.OnQuerySent(
                session,
                server,
                analysis,
                input[MessageScanner.HeaderSize..],
                writtenBy?.Guard
            );
            if (writtenBy is null)
                server.Connection!.Write(input);
        }
        else
        {
            SendStatement(session, server, request, input, writtenBy);
        }

        var needsProbe =
            (!analysis.IsPlain || analysis.Details is not null)
            && session.StateTracker is { IsCaptureDue: true }
            && lease.Probes.InlineProbe is null
            && EndsTransaction(server, analysis, session.SettingLog);
        if (needsProbe || session.StateTracker is { HasDueQueries: true })
            AppendedQueries.SendAfterRequest(session, server, needsProbe);

        server.Connection!.Flush();
        session.Counters.BytesReceived += length;

        session.ConsumeInput(length);
        lease.OnQueryStarted();
    }

    /// <summary>No transaction is open after this request, and the state probe can be chosen in advance.</summary>
    private static bool EndsTransaction(ServerConnection server, in SqlAnalysis analysis, SettingLog log) =>
        server.Replies.Status == TransactionStatus.Idle
            ? !analysis.IsPlain
            : analysis.Steps is [{ Kind: StepKind.End }] && !log.HasDirectChanges;

    private static void SendStatement(
        ClientSession session,
        ServerConnection server,
        ClientRequest request,
        ReadOnlySpan<byte> input,
        ReadPipeline? writtenBy
    )
    {
        var (statements, output) = (session.Statements!, server.Connection!);
        ref readonly var analysis = ref request.Analysis;

        // One of dcp's probes may go before the Sync.
        var messages = analysis.IsPlain ? input : input[..^MessageScanner.HeaderSize];
        if (request.FirstMessageType == FrontendCode.Parse)
            statements.OnUnnamedParse(server, request.FirstBody[1..], isComplete: true, analysis);
        var bindBody = request.BindBody;
        var serverName = statements.HandleBindOrDescribe(server, RequestKind.Bind, request.StatementName, bindBody);
        if (writtenBy is null)
            request.WriteStatement(output, messages, serverName);

        if (request.HasDescribe)
            server.Replies.OnSent(RequestKind.Describe);

        statements.HandleExecute(server, isUnnamedPortal: true);
        if (writtenBy?.Guard is { } guard)
            server.Replies.OnSent(
                new PendingRequest
                {
                    Kind = RequestKind.Execute,
                    IsInternal = true,
                    ResponseRewriter = guard,
                }
            );

        if (!analysis.IsPlain)
        {
            if (session.StateTracker is { IsCaptureDue: true } && IsSelect(request.Sql))
                SessionStateCapture.SendProbeBeforeSync(session, server, analysis);

            FrontendMessages.WriteSync(output);
        }

        server.Replies.OnSent(RequestKind.Sync);
    }

    /// <summary>Unlike WITH, a SELECT cannot contain a statement that writes.</summary>
    private static bool IsSelect(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        return lexer.Read() && lexer.Is("select"u8);
    }

    private static bool HasOnlyDeferredEffects(ClientSession session, in SqlAnalysis analysis) =>
        analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine)
        && !analysis.HasAny(SqlTraits.DeallocatesStatements)
        && (analysis.AllEffects & ~DeferredEffects) == 0
        && session is { ReadRouter: null, StateTracker: not { Mode: SessionStateMode.Refuse } };

    /// <summary>Passes on the response if it is complete, and contains only rows and a row count.</summary>
    internal static bool TryForwardResponse(ClientSession session, ServerConnection server)
    {
        if (server.AwaitsParameterStatus || session.Connection.IsCongested || session.Host.IsSuspended)
            return false;

        var input = server.Connection!.Input;
        var length = session.Lease.Probes.InlineProbe is null
            ? WriteResponse(session, server.Replies, input)
            : WriteResponseStrippingProbe(session, server.Replies, input);
        if (length == 0)
            return false;

        var status = (TransactionStatus)input[length - 1];
        session.Connection.Flush();
        server.Connection.Consume(length);
        if (server.Replies.OldestKind == RequestKind.Query)
            server.Replies.CompleteQuery(status);
        else
            server.Replies.CompleteBatch(status);

        session.Lease.OnQueriesCompleted(queryCount: 1, transactionCount: status == TransactionStatus.Idle ? 1 : 0);
        return true;
    }

    /// <summary>Returns the number of bytes taken from the input; 0 if the response is not ordinary.</summary>
    private static int WriteResponse(ClientSession session, ReplyQueue replies, ReadOnlySpan<byte> input)
    {
        var responseLength = MeasureSimpleResponse(input, replies.OldestKind, HasDescribe(replies));
        if (responseLength == 0)
            return 0;
        if (!IsResponseEnd(session, input[responseLength..]))
            return WriteResponseStrippingGuard(session, input, responseLength);

        var length = responseLength + ReadyForQueryLength;
        session.Connection.Write(input[..length]);
        session.Counters.BytesSent += length;
        return length;
    }

    private static int WriteResponseStrippingGuard(
        ClientSession session,
        ReadOnlySpan<byte> input,
        int responseLength
    ) =>
        session.Lease.ActiveServer.Pipeline is not null
        && FollowerGuard.MeasureResult(input[responseLength..]) is > 0 and var guardLength
        && IsResponseEnd(session, input[(responseLength + guardLength)..])
            ? WriteWithout(session, input, responseLength, guardLength)
            : 0;

    /// <summary>
    /// Forwards the response to a batch that ends with dcp's state probe, and gives the probe's rows to the lease.
    /// </summary>
    private static int WriteResponseStrippingProbe(ClientSession session, ReplyQueue replies, ReadOnlySpan<byte> input)
    {
        var responseLength = MeasureSimpleResponse(input, replies.OldestKind, HasDescribe(replies));
        var probeLength =
            responseLength > 0
                ? MeasureSimpleResponse(input[responseLength..], RequestKind.Bind, expectsDescription: false)
                : 0;
        if (probeLength == 0 || !IsResponseEnd(session, input[(responseLength + probeLength)..]))
            return 0;

        session.Lease.Probes.OnInlineResult(new StateProbeResult(ParseRows(input.Slice(responseLength, probeLength))));
        return WriteWithout(session, input, responseLength, probeLength);
    }

    /// <summary>Forwards a response and its ReadyForQuery, without dcp's own result between them.</summary>
    private static int WriteWithout(ClientSession session, ReadOnlySpan<byte> input, int responseLength, int ownLength)
    {
        session.Connection.Write(input[..responseLength]);
        session.Connection.Write(input.Slice(responseLength + ownLength, ReadyForQueryLength));
        session.Counters.BytesSent += responseLength + ReadyForQueryLength;
        return responseLength + ownLength + ReadyForQueryLength;
    }

    /// <summary>A ReadyForQuery without a failure, followed only by responses that dcp has asked for.</summary>
    private static bool IsResponseEnd(ClientSession session, ReadOnlySpan<byte> rest) =>
        rest is [(byte)BackendCode.ReadyForQuery, 0, 0, 0, 5, (byte)'I' or (byte)'T', ..]
        && (
            rest.Length == ReadyForQueryLength
            || session.Lease.ActiveServer is { Pipeline: not null } or { Replies.HasAppended: true }
        );

    private static bool HasDescribe(ReplyQueue replies) =>
        replies.OldestKind is var first and not RequestKind.Query
        && replies.GetKind(first == RequestKind.Parse ? 2 : 1) == RequestKind.Describe;

    private static List<string?[]> ParseRows(ReadOnlySpan<byte> response)
    {
        List<string?[]> rows = [];
        for (MessageCursor messages = new(response); messages.TryReadResponse(out var type, out var body); )
        {
            if (type == BackendCode.DataRow && DataRowMessage.TryParse(body, out var row))
                rows.Add(row.ToStrings());
        }

        return rows;
    }

    /// <summary>
    /// The length of a simple response at the start of the input, up to its command tag; 0 if there is none.
    /// </summary>
    /// <param name="firstRequest">The first of the requests that the server owes a reply for.</param>
    private static int MeasureSimpleResponse(
        ReadOnlySpan<byte> input,
        RequestKind firstRequest,
        bool expectsDescription
    )
    {
        // ParseComplete and BindComplete.
        var confirmations = "1\0\0\0\x04"u8 + "2\0\0\0\x04"u8;
        var offset = 0;
        if (firstRequest != RequestKind.Query)
        {
            offset = firstRequest == RequestKind.Parse ? confirmations.Length : confirmations.Length / 2;
            if (!input.StartsWith(confirmations[^offset..]))
                return 0;
        }

        while (input.Length - offset > MessageScanner.HeaderSize)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(input[(offset + 1)..]);
            if (length < 4 || length >= input.Length - offset)
                return 0;

            var (code, nextOffset) = ((BackendCode)input[offset], offset + length + 1);
            if (
                expectsDescription
                    ? code is not (BackendCode.RowDescription or BackendCode.NoData)
                    : code == BackendCode.NoData
            )
                return 0;

            if (code == BackendCode.CommandComplete)
                return CommandTag.IsStateless(input[(offset + MessageScanner.HeaderSize)..nextOffset]) ? nextOffset : 0;

            if (
                !expectsDescription
                && code != BackendCode.DataRow
                && (code != BackendCode.RowDescription || firstRequest != RequestKind.Query)
            )
                return 0;

            (offset, expectsDescription) = (nextOffset, false);
        }

        return 0;
    }
}
