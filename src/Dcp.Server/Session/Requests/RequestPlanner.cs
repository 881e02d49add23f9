using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Reads each of a client's texts, and chooses one of two paths for each request. Most requests are relayed, which is
/// fast. A request that needs more gets a quiet server for itself, in an <see cref="InterceptedRequest"/>. The choice
/// is made once, at the beginning of the request, from the analysis of its text or its prepared statement. One for each
/// client.
/// </summary>
internal sealed class RequestPlanner(ClientSession session)
{
    /// <summary>Limit of a query that is collected as it passes, in bytes. A longer one is not read.</summary>
    internal const int MaxAnalyzedLength = 1024 * 1024;

    private SqlAnalysis _analysis;
    private bool _isAnalyzed;
    private HashSet<byte[]>? _signalingStatements;

    /// <summary>The part of a query that has passed, if it did not arrive whole.</summary>
    private MessageBodyBuffer? _longQuery;

    /// <summary>The next message has to arrive whole before its path can be chosen.</summary>
    internal bool NeedsMoreInput { get; private set; }

    /// <summary>The next request asks for a sequence value (<see cref="SequenceIsolation"/>).</summary>
    internal bool NeedsSequenceIsolation { get; private set; }

    /// <summary>The next request sets temp_buffers, which this server would refuse.</summary>
    internal bool NeedsNewServer { get; private set; }

    /// <summary>
    /// The next request reads the list of prepared statements (<see cref="PreparedStatementsView"/>).
    /// </summary>
    internal bool NeedsStatementsView { get; private set; }

    /// <summary>The next request may contain process ids of clients (<see cref="BackendPidRewriter"/>).</summary>
    internal bool NeedsPidRewrite { get; private set; }

    /// <summary>The rules by which the database reads the client's next text.</summary>
    internal LexerRules Rules =>
        session.StateTracker is { MayChangeRules: true } && session.Lease.Server is { Replies.IsBusy: true }
            ? session.Reported.Rules | LexerRules.Uncertain
            : session.Reported.Rules;

    /// <summary>The names of the database, as far as they matter for this client.</summary>
    internal SchemaEffects SchemaEffects =>
        session.StateTracker is null && session.ReadRouter is null
            ? SchemaEffects.Untracked
            : session.Pool!.Database.Schema.Effects;

    /// <summary>Messages of this type have their effect in their body.</summary>
    internal static bool NeedsBody(byte type) =>
        (FrontendCode)type is FrontendCode.Query or FrontendCode.Parse or FrontendCode.FunctionCall;

    /// <summary>The analysis of any text of the client.</summary>
    internal SqlAnalysis Analyze(ReadOnlySpan<byte> sql)
    {
        var analysis = SqlAnalysis.Analyze(sql, Rules, SchemaEffects);
        if (analysis.HasAny(SqlTraits.UsesSequence))
            session.Lease.Sequences.OnAnalyzed(session, sql);

        return analysis;
    }

    internal SqlAnalysis GetAnalysis(ClientStatement clientStatement)
    {
        var analysis = clientStatement.GetAnalysis(Rules, SchemaEffects);
        if (analysis.HasAny(SqlTraits.UsesSequence))
            session.Lease.Sequences.OnAnalyzed(session, clientStatement.Statement.Body);

        return analysis;
    }

    /// <summary>The analysis of the next message, which is read only once.</summary>
    /// <param name="sql">The text; empty if it has not arrived whole.</param>
    internal ref readonly SqlAnalysis AnalyzeNext(ReadOnlySpan<byte> sql)
    {
        if (!_isAnalyzed)
            _analysis = sql.IsEmpty ? SqlAnalysis.TooLong : Analyze(sql);

        _isAnalyzed = true;
        return ref _analysis;
    }

    /// <summary>Forgets the previous message.</summary>
    internal void ClearAnalysis() => _isAnalyzed = NeedsMoreInput = false;

    /// <summary>
    /// Checks whether the next message may begin a request. False also if too little has arrived.
    /// </summary>
    internal bool TryBeginRequest(ReadOnlySpan<byte> input, int maxLength)
    {
        _isAnalyzed = NeedsMoreInput = NeedsNewServer = NeedsSequenceIsolation = NeedsStatementsView = false;
        var type = (FrontendCode)input[0];
        if (type is FrontendCode.CopyData or FrontendCode.CopyDone or FrontendCode.CopyFail or FrontendCode.Terminate)
            return false;

        if (input.Length < MessageScanner.HeaderSize)
        {
            NeedsMoreInput = true;
            return false;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        if (length < 4 || length > maxLength)
            return false;

        NeedsMoreInput = length >= input.Length && length <= StatementHeader.MaxLength && NeedsBody(input[0]);
        return !NeedsMoreInput && type != FrontendCode.Flush;
    }

    /// <summary>The next request must be intercepted. Otherwise the relay sends it now.</summary>
    /// <param name="server">A server that is not in a batch, and does not skip messages.</param>
    /// <param name="input">The client's input, beginning with the request.</param>
    /// <param name="isFirstMessage">No earlier message waits to be sent.</param>
    internal bool PlanInterception(ServerConnection server, ReadOnlySpan<byte> input, bool isFirstMessage)
    {
        // After a failed COPY it is unknown which reply belongs to which request.
        if (server.Replies.NeedsResync)
            return false;

        var type = (FrontendCode)input[0];
        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        var body = length < input.Length ? input[MessageScanner.HeaderSize..(length + 1)] : default;

        // A Bind names its statement at the beginning, however long it is.
        var analysis = GetAnalysis(
            type,
            body.IsEmpty && type == FrontendCode.Bind ? input[MessageScanner.HeaderSize..] : body
        );
        NeedsPidRewrite = false;
        var isPlainQuery =
            analysis.IsPlain && type == FrontendCode.Query && !analysis.HasAny(SqlTraits.UsesAdvisoryLock);
        var routerIntercepts = session.ReadRouter?.BeginRequest(server, input, isPlainQuery, isFirstMessage) == true;

        // Most requests are such: no feature is asked about them.
        var intercepts =
            routerIntercepts
                | (
                    (!isPlainQuery || routerIntercepts || session.NeedsRequestInspection)
                    && AnyFeatureIntercepts(server, input, body, analysis, isFirstMessage)
                )
            || MayLackIdentity(server);

        // Then InterceptedRequest inspects the standby's response, and not the relay.
        if (intercepts && !routerIntercepts)
            session.ReadRouter?.ClearRelayed();

        if (!intercepts)
            session.Lease.PrependedSync?.Send(server);

        return intercepts;
    }

    /// <summary>Records a message that goes to the server.</summary>
    /// <param name="body">Empty if it has not arrived whole.</param>
    /// <param name="length">The length of the whole body.</param>
    /// <param name="isTracked"><see cref="StatementRelay"/> follows the client's prepared statements.</param>
    internal void OnForward(Request request, ReadOnlySpan<byte> body, int length, bool isTracked)
    {
        switch (request)
        {
            case Request.Query when body.IsEmpty && length is > 0 and <= MaxAnalyzedLength:
                _longQuery = new MessageBodyBuffer(length);
                break;
            case Request.Query:
                OnQuery(AnalyzeNext(body));
                break;
            case Request.FunctionCall when !LargeObjects.IsLargeObjectCall(body):
                session.StateTracker?.Record(SqlAnalysis.FunctionCall);
                break;
            case Request.Parse when !isTracked:
                var analysis = AnalyzeNext(GetParseSql(body));
                session.StartupDefaults?.OnParse(body, analysis);
                session.StateTracker?.OnUntrackedParse(analysis);
                break;
            case Request.Bind when !isTracked:
                session.StartupDefaults?.OnBind(session.Lease.Server!, body);
                break;
            case Request.Execute when !isTracked:
                session.StateTracker?.OnUntrackedExecute();
                break;
            case Request.Execute:
                session.StateTracker?.OnExecute(isUnnamed: body is [0, ..]);
                break;
        }
    }

    /// <summary>
    /// Records a part of a message's body that goes to the server. A query is read when it is complete.
    /// </summary>
    internal void OnForwardPart(ReadOnlySpan<byte> part)
    {
        if (_longQuery is not { } text)
            return;

        text.Add(part);
        if (!text.IsComplete)
            return;

        var analysis = Analyze(text.Body);
        OnQuery(analysis);
        session.TrackedStatements?.OnQuery(analysis);
        Free();
    }

    /// <summary>Frees the memory of a query that has passed in part.</summary>
    internal void Free()
    {
        _longQuery?.Free();
        _longQuery = null;
    }

    /// <summary>Records a Parse or Bind for the server whose statement <see cref="StatementRelay"/> follows.</summary>
    internal void OnTrackedMessage(FrontendCode type, ReadOnlySpan<byte> body)
    {
        if (type == FrontendCode.Parse)
            session.StartupDefaults?.OnParse(body, _analysis);
        else if (type == FrontendCode.Bind)
            session.StartupDefaults?.OnBind(session.Lease.Server!, body);
    }

    private static ReadOnlySpan<byte> GetParseSql(ReadOnlySpan<byte> parse) => parse[(parse.IndexOf((byte)0) + 1)..];

    private static bool SetsTempBuffers(in SqlAnalysis analysis) =>
        analysis.Details is { } details
        && Array.Exists(details.Steps, step =>
            step.Name.Text is { } name && SettingNames.AreEqual(name, SettingNames.TempBuffers)
        );

    private void OnQuery(in SqlAnalysis analysis)
    {
        session.StartupDefaults?.OnStatement(analysis, session.Lease.IsIntercepting, session.Lease.Server!.Dialect);
        session.StateTracker?.Record(analysis);
    }

    private SqlAnalysis GetAnalysis(FrontendCode type, ReadOnlySpan<byte> body) =>
        body.IsEmpty ? default
        : type == FrontendCode.Query ? AnalyzeNext(body)
        : type == FrontendCode.Parse ? AnalyzeNext(GetParseSql(body))
        : type == FrontendCode.Bind
        && session.Statements is { } statements
        && StatementHeader.TryRead(type, body, out var head)
            ? statements.GetAnalysis(head.Name)
        : default;

    private bool AnyFeatureIntercepts(
        ServerConnection server,
        ReadOnlySpan<byte> input,
        ReadOnlySpan<byte> body,
        in SqlAnalysis analysis,
        bool isFirstMessage
    )
    {
        var type = (FrontendCode)input[0];
        var effects = session.StateTracker is null ? StateEffects.None : analysis.AllEffects;
        NeedsSequenceIsolation = session.Lease.Sequences.NeedsIsolation(session, server, effects);
        NeedsStatementsView = PreparedStatementsView.RequiresSetup(session, server, effects);
        if ((effects & StateEffects.ReadsPreparedList) != 0)
            session.Lease.PrependedSync?.MustNotCacheStatement = true;

        NeedsPidRewrite = BackendPidRewriter.IsNeeded(
            server,
            type,
            body,
            analysis.HasAny(SqlTraits.SignalsBackend),
            ref _signalingStatements
        );
        NeedsNewServer =
            server.HasUsedTempTables
            && session.Lease.IsUnused
            && SetsTempBuffers(analysis)
            && server.Replies.IsInSync
            && isFirstMessage;
        return NeedsSequenceIsolation
            || NeedsNewServer
            || NeedsStatementsView
            || NeedsPidRewrite
            || session.StartupDefaults?.RequiresInterception(server, type, body, analysis) == true
            || session.Subscription is not null
            // Reads have just looked after what a standby refuses.
            || (
                isFirstMessage
                && (RetryEligibility.GetPossibleReasons(session, server, input) & ~RetryReasons.StandbyRejected) != 0
            )
            || (
                type == FrontendCode.Query
                && !body.IsEmpty
                && !analysis.IsPlain
                && QueryRewriter.IsNeeded(session, server, body, analysis)
            );
    }

    /// <summary>
    /// An earlier request of a pipeline may have removed the signed identity, which only a new lease sends.
    /// </summary>
    private bool MayLackIdentity(ServerConnection server) =>
        server.Replies.IsBusy && server.Pool.Database.SignsIdentity && session.StateTracker is { NeedsCapture: true };
}
