using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Dcp.Net;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The form of a request, which decides whether dcp can handle it in one piece.</summary>
internal enum RequestShape : byte
{
    /// <summary>The input does not begin with a request, or too little of its first message has arrived.</summary>
    None,

    /// <summary>The first message is longer than the input holds, and is streamed.</summary>
    Partial,

    /// <summary>Any other sequence of messages. Its end may not have arrived yet.</summary>
    Batch,

    /// <summary>One simple query.</summary>
    Query,

    /// <summary>
    /// The usual request of a driver: an unnamed Parse or none, then Bind, perhaps Describe, Execute and Sync, all for
    /// the unnamed portal.
    /// </summary>
    SingleStatement,
}

/// <summary>
/// The request at the start of a client's input: all messages up to the one that ReadyForQuery answers. It is parsed
/// and analyzed once, and every feature reads it from here. One object for each client, which
/// <see cref="ClientSession.PeekRequest"/> keeps current. It stores offsets, because the input may move in memory.
/// </summary>
internal sealed class ClientRequest(ClientSession session)
{
    /// <summary>
    /// Limit of a query that dcp collects before it sends it, in bytes. A longer one is not analyzed.
    /// </summary>
    internal const int MaxAnalyzedLength = 1024 * 1024;

    private const int HeaderSize = MessageScanner.HeaderSize;

    /// <summary>The input's length, the rules and the schema at the last parse.</summary>
    private int _inputLength = -1;
    private LexerRules _rules;
    private SchemaEffects? _schema;

    private SqlAnalysis _analysis;
    private int _firstBodyLength;
    private int _bindLength;
    private int _statementNameLength;
    private int _requestLength;

    internal RequestShape Shape { get; private set; }

    /// <summary>The type of the first message.</summary>
    internal FrontendCode FirstMessageType { get; private set; }

    /// <summary>The analysis of the first statement; the default if that is unknown.</summary>
    internal ref readonly SqlAnalysis Analysis => ref _analysis;

    /// <summary>The request is one statement, and has arrived whole.</summary>
    internal bool IsSingleStatement => Shape >= RequestShape.Query;

    /// <summary>There is a request, and dcp does not wait for more of it.</summary>
    internal bool CanPlan => Shape != RequestShape.None && !session.ToServer.RequestWait.IsNeeded(session);

    /// <summary>A <see cref="RequestShape.SingleStatement"/> describes its portal.</summary>
    internal bool HasDescribe { get; private set; }

    /// <summary>The request, and everything that has arrived after it.</summary>
    internal ReadOnlySpan<byte> Input => session.Connection.Input[.._inputLength];

    internal StatementCursor Statements => new(session, Input);

    /// <summary>The number of bytes in the request; 0 if its end has not arrived.</summary>
    internal int Length => IsSingleStatement ? _requestLength : MeasureBatch();

    /// <summary>The request has arrived whole, and nothing after it.</summary>
    internal bool EndsInput => Length == _inputLength;

    /// <summary>The body of the first message; empty if it has not arrived whole.</summary>
    internal ReadOnlySpan<byte> FirstBody =>
        _firstBodyLength == 0 ? default : Input.Slice(HeaderSize, _firstBodyLength);

    /// <summary>The text of the first statement, as in <see cref="RequestSql.Get"/>.</summary>
    internal ReadOnlySpan<byte> Sql => RequestSql.Get(session, FirstMessageType, FirstBody);

    /// <summary>The first statement is a ROLLBACK of the whole transaction block.</summary>
    internal bool IsRollback => _analysis.Steps is [{ Kind: StepKind.End }] && TransactionStart.IsRollback(Sql);

    /// <summary>The first statement is a COMMIT, which ends the transaction block even if it fails.</summary>
    internal bool IsCommit => _analysis.Steps is [{ Kind: StepKind.End }, ..] && TransactionStart.IsCommit(Sql);

    /// <summary>The first statement is executed before any other, and not only prepared.</summary>
    internal bool RunsFirstStatement => IsSingleStatement || TryReadFirstStatement(out _);

    /// <summary>The request runs its first statement and no other, in whatever form.</summary>
    internal bool RunsOnlyFirstStatement =>
        IsSingleStatement || (TryReadFirstStatement(out var rest) && rest.StartsWith(SyncBytes));

    /// <summary>The input prepares, describes or runs its first statement, and ends with the Sync after that.</summary>
    internal bool HasOnlyFirstStatement
    {
        get
        {
            TryReadFirstStatement(out var rest);
            return rest.SequenceEqual(SyncBytes);
        }
    }

    /// <summary>The body of a single statement's Bind.</summary>
    internal ReadOnlySpan<byte> BindBody =>
        Input.Slice(
            FirstMessageType == FrontendCode.Bind ? HeaderSize : (2 * HeaderSize) + _firstBodyLength,
            _bindLength
        );

    /// <summary>The name of the statement that a single statement binds.</summary>
    internal ReadOnlySpan<byte> StatementName =>
        _statementNameLength == 0 ? default : BindBody.Slice(1, _statementNameLength);

    /// <summary>The most rows that a <see cref="RequestShape.SingleStatement"/> asks for; 0 for all.</summary>
    internal int RowLimit =>
        BinaryPrimitives.ReadInt32BigEndian(Input[(_requestLength - SyncBytes.Length - sizeof(int))..]);

    private bool IsAnalysisCurrent => session.LexerRules == _rules && ReferenceEquals(session.SchemaEffects, _schema);

    private MessageCursor Messages => new(Input);

    private static ReadOnlySpan<byte> DescribeBytes =>
        [(byte)FrontendCode.Describe, 0, 0, 0, 6, (byte)ObjectKind.Portal, 0];

    /// <summary>Execute without its row limit, which takes four more bytes.</summary>
    private static ReadOnlySpan<byte> ExecutePrefix => [(byte)FrontendCode.Execute, 0, 0, 0, 9, 0];

    private static ReadOnlySpan<byte> SyncBytes => [(byte)FrontendCode.Sync, 0, 0, 0, 4];

    /// <summary>A message of this type can begin a request.</summary>
    internal static bool CanBeginWith(byte type) =>
        (FrontendCode)type
            is not (
                FrontendCode.CopyData
                or FrontendCode.CopyDone
                or FrontendCode.CopyFail
                or FrontendCode.Flush
                or FrontendCode.Terminate
            );

    /// <summary>Parses the input, unless the last result is still valid.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Refresh()
    {
        var input = session.ToServer.IsBetweenMessages ? session.Connection.Input : default;
        if (input.Length != _inputLength)
            Parse(input);
    }

    /// <summary>Analyzes the request again if the rules or the schema have changed while it waited.</summary>
    internal void Revalidate()
    {
        if (!IsAnalysisCurrent)
            Parse(Input);
    }

    /// <summary>Writes the messages of a <see cref="RequestShape.SingleStatement"/>.</summary>
    /// <param name="serverName">Replaces the name in a leading Bind.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void WriteStatement(Connection output, ReadOnlySpan<byte> messages, ReadOnlySpan<byte> serverName)
    {
        if (FirstMessageType == FrontendCode.Bind)
        {
            var afterNames = messages.Slice(HeaderSize, _bindLength)[(_statementNameLength + 2)..];
            FrontendMessages.WriteBind(output, ""u8, serverName, afterNames);
            messages = messages[(HeaderSize + _bindLength)..];
        }

        output.Write(messages);
    }

    /// <summary>Records that the start of the input has changed, or may mean something else.</summary>
    internal void Invalidate() => (_inputLength, _schema) = (-1, null);

    /// <summary>Records a whole Query or Parse that was put back into the input, and its analysis.</summary>
    internal void AdoptAnalysis(FrontendCode type, int bodyLength, in SqlAnalysis analysis)
    {
        (_inputLength, _rules, _schema) = (-1, session.LexerRules, session.SchemaEffects);
        (FirstMessageType, _firstBodyLength, _analysis) = (type, bodyLength, analysis);
        Shape = type == FrontendCode.Query ? RequestShape.Query : RequestShape.Batch;
    }

    /// <summary>
    /// Analyzes any SQL text of the request. The analysis of a leading Query, Parse or Bind is cached.
    /// </summary>
    internal SqlAnalysis Analyze(ReadOnlySpan<byte> sql) =>
        FirstMessageType is FrontendCode.Query or FrontendCode.Parse or FrontendCode.Bind && sql.Overlaps(Sql)
            ? _analysis
            : session.Analyze(sql);

    /// <summary>
    /// The number of requests in the input, including an unfinished one; null if the input ends within a message.
    /// </summary>
    internal int? CountPipelined()
    {
        var (count, isMidRequest) = (0, false);
        var messages = Messages;
        while (messages.TryRead(out var type, out _))
        {
            count += isMidRequest ? 0 : 1;
            isMidRequest = !EndsRequest(type);
        }

        return messages.Remaining.IsEmpty && session.ToServer.IsBetweenMessages ? count : null;
    }

    /// <summary>
    /// If a message before this request fails, the server skips all of it, and sends nothing for it before its end.
    /// </summary>
    internal bool IsSkippedAfterError()
    {
        for (var messages = Messages; messages.TryRead(out var type, out _); )
        {
            if (type != FrontendCode.Execute && !StatementHeader.AppliesTo((byte)type))
                return type is FrontendCode.Sync or FrontendCode.Query;
        }

        return false;
    }

    /// <summary>The request consists of valid Close messages for named statements, and its Sync.</summary>
    internal bool OnlyClosesStatements()
    {
        for (var messages = Messages; messages.TryRead(out var type, out var body); )
        {
            if (type != FrontendCode.Close)
                return type == FrontendCode.Sync && body.IsEmpty;
            if (
                body is not [(byte)ObjectKind.Statement, not 0, ..]
                || !StatementHeader.TryRead(type, body, out var header)
                || header.NameEnd != body.Length
            )
                break;
        }

        return false;
    }

    /// <summary>The prepared statements that the request's messages name.</summary>
    /// <param name="onlyType">Null for all messages.</param>
    internal List<byte[]> ListStatementNames(FrontendCode? onlyType = null)
    {
        List<byte[]> names = [];
        for (var messages = Messages; messages.TryRead(out var type, out var body) && !EndsRequest(type); )
        {
            if (
                type == (onlyType ?? type)
                && StatementHeader.AppliesTo((byte)type)
                && StatementHeader.TryRead(type, body, out var header)
                && !header.IsPortal
            )
                names.Add(header.Name.ToArray());
        }

        return names;
    }

    /// <summary>These messages after a Bind describe and run the unnamed portal, and end with the Sync.</summary>
    internal static bool IsEndOfStatement(ReadOnlySpan<byte> messages)
    {
        messages = messages.StartsWith(DescribeBytes) ? messages[DescribeBytes.Length..] : messages;
        return messages.Length == ExecutePrefix.Length + sizeof(int) + SyncBytes.Length
            && messages.StartsWith(ExecutePrefix)
            && messages.EndsWith(SyncBytes);
    }

    internal static bool EndsRequest(FrontendCode type) =>
        type is FrontendCode.Query or FrontendCode.Sync or FrontendCode.FunctionCall;

    private void Parse(ReadOnlySpan<byte> input)
    {
        // Without Invalidate, the input has only grown, as with each packet of a long Bind.
        var hasAnalyzedText =
            _schema is not null
            && (Shape == RequestShape.Query || (FirstMessageType == FrontendCode.Parse && _firstBodyLength > 0))
            && IsAnalysisCurrent;
        (_inputLength, _rules, _schema) = (input.Length, session.LexerRules, session.SchemaEffects);
        (Shape, _firstBodyLength) = (RequestShape.None, 0);
        FirstMessageType = input.IsEmpty ? default : (FrontendCode)input[0];
        MessageCursor messages = new(input);
        var maxLength = session.ToServer.MaxLength;
        if (!messages.TryRead(out _, out var body) || body.Length > maxLength - 4)
        {
            ParsePartial(input, maxLength);
            return;
        }

        _firstBodyLength = body.Length;
        if (FirstMessageType == FrontendCode.Query && !body.IsEmpty && !session.ToServer.RejectsQueries)
            (Shape, _requestLength) = (RequestShape.Query, HeaderSize + body.Length);
        else if (CanBeginWith(input[0]))
            Shape = TryParseSingleStatement(body, messages, maxLength)
                ? RequestShape.SingleStatement
                : RequestShape.Batch;

        if (hasAnalyzedText)
            return;

        _analysis =
            FirstMessageType == FrontendCode.Bind ? AnalyzeBind(session, body)
            : Shape == RequestShape.Query ? SqlAnalysis.Analyze(body, _rules, _schema!)
            : FirstMessageType == FrontendCode.Parse && Sql is [_, ..] sql ? SqlAnalysis.Analyze(sql, _rules, _schema!)
            : default;
    }

    private void ParsePartial(ReadOnlySpan<byte> input, int maxLength)
    {
        _analysis = default;
        if (input.Length < HeaderSize || !CanBeginWith(input[0]) || StatementHeader.IsIncomplete(input, maxLength))
            return;

        Shape = RequestShape.Partial;

        // A Bind names its statement at the beginning, however long it is.
        if (FirstMessageType == FrontendCode.Bind)
            _analysis = AnalyzeBind(session, input[HeaderSize..]);

        // dcp never reads the text of such a query, and it must not see another client's sequence values.
        if (
            FirstMessageType == FrontendCode.Query
            && BinaryPrimitives.ReadInt32BigEndian(input[1..]) - 4 > MaxAnalyzedLength
        )
            _analysis = new(StateEffects.ReadsCurrval, StateEffects.None, SqlTraits.None);
    }

    /// <summary>The analysis of the statement that a Bind names; the default if that is unknown.</summary>
    internal static SqlAnalysis AnalyzeBind(ClientSession session, ReadOnlySpan<byte> bindBody) =>
        !StatementHeader.TryRead(FrontendCode.Bind, bindBody, out var header) ? default
        : session.TrackedStatements is { } statements ? statements.GetAnalysis(header.Name)
        : session.UntrackedStatements?.Find(header.Name) ?? default;

    /// <param name="messages">A cursor positioned after the first message.</param>
    private bool TryParseSingleStatement(ReadOnlySpan<byte> firstBody, MessageCursor messages, int maxLength)
    {
        var (type, startsWithParse) = (FirstMessageType, FirstMessageType == FrontendCode.Parse);
        var bindBody = firstBody;
        if (startsWithParse && (firstBody is not [0, _, ..] || !messages.TryRead(out type, out bindBody)))
            return false;
        if (type != FrontendCode.Bind || bindBody is not [0, .. var afterPortal] || bindBody.Length > maxLength - 4)
            return false;

        (_bindLength, _statementNameLength) = (bindBody.Length, afterPortal.IndexOf((byte)0));
        var rest = messages.Remaining;
        HasDescribe = rest.StartsWith(DescribeBytes);
        rest = HasDescribe ? rest[DescribeBytes.Length..] : rest;
        var syncOffset = ExecutePrefix.Length + sizeof(int);
        _requestLength = _inputLength - rest.Length + syncOffset + SyncBytes.Length;
        return (startsWithParse ? _statementNameLength == 0 : _statementNameLength >= 0)
            && rest.Length >= syncOffset
            && rest.StartsWith(ExecutePrefix)
            && rest[syncOffset..].StartsWith(SyncBytes);
    }

    /// <summary>Reads the messages that concern only the first statement. True if they end with its Execute.</summary>
    private bool TryReadFirstStatement(out ReadOnlySpan<byte> rest)
    {
        rest = Input;
        if (
            !StatementHeader.AppliesTo((byte)FirstMessageType)
            || !StatementHeader.TryRead(FirstMessageType, FirstBody, out var first)
        )
            return false;
        var isBound = false;
        for (var messages = Messages; messages.TryRead(out var type, out var body); rest = messages.Remaining)
        {
            if (type == FrontendCode.Execute && isBound)
            {
                rest = messages.Remaining;
                return true;
            }

            var isAllowed = type switch
            {
                FrontendCode.Parse => rest.Length == _inputLength,
                FrontendCode.Bind => !isBound,
                _ => type == FrontendCode.Describe,
            };
            if (
                !isAllowed
                || !StatementHeader.TryRead(type, body, out var header)
                || !(header.IsPortal || header.Name.SequenceEqual(first.Name))
            )
                return false;
            isBound |= type == FrontendCode.Bind;
        }

        return false;
    }

    private int MeasureBatch()
    {
        var messages = Messages;
        while (messages.TryRead(out var type, out _))
        {
            if (EndsRequest(type))
                return _inputLength - messages.Remaining.Length;
            if (type is not (FrontendCode.Execute or FrontendCode.Flush) && !StatementHeader.AppliesTo((byte)type))
                break;
        }

        return 0;
    }
}
