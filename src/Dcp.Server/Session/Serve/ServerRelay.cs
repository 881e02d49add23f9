using System.Buffers.Binary;
using System.Text;
using Dcp.Net;
using Dcp.Server.Listen;
using Dcp.Server.Pools;
using Dcp.Server.Statements;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The path from a server to its client. Forwards in bulk, checks each reply against those that the server owes,
/// follows the parameters that it reports, and stops when the server is in sync. Does no IO of its own. One for each
/// client session; between messages whenever the client has no server.
/// </summary>
internal sealed class ServerRelay(ClientSession session) : IDisposable
{
    /// <summary>
    /// Longest message that is read whole, in bytes. The description of a row with 1,600 columns is shorter.
    /// </summary>
    private const int LongestCollected = 64 * 1024;

    /// <summary>Created for the first message that arrives in pieces and has to be read whole.</summary>
    private MessageAssembler? _assembler;
    private MessageScanner _scanner = new(int.MaxValue);
    private bool _collecting;

    /// <summary>
    /// The last message goes to the client unchanged. False if it answers dcp itself, or has to be rewritten.
    /// </summary>
    private bool _passes;
    private bool _isExchange;

    /// <summary>The present ReadyForQuery has to follow the parameters that the client's request has changed.</summary>
    private bool _reconciles;
    private StatementRelay? _statements;

    /// <summary>The request that the last error answers.</summary>
    private PendingRequest _failed;
    private RelayEvents _news;
    private List<KeyValuePair<string, string>>? _facts;

    /// <summary>The present transaction has changed the schema.</summary>
    private bool _hasChangedSchema;

    internal bool HasChangedSchema => _hasChangedSchema;

    /// <summary>The process id that the client was given at its login.</summary>
    internal int ClientId { get; set; }

    /// <summary>The server's error, after <see cref="RelayStep.OutOfStep"/>.</summary>
    internal string? Violation { get; private set; }

    /// <summary>
    /// The number of ReadyForQuery messages in the last run, and how many of them ended a transaction.
    /// </summary>
    internal int Queries { get; private set; }

    internal int Transactions { get; private set; }

    /// <summary>The value of is_superuser that the client was told, which depends on its role.</summary>
    internal string? ReportedSuperuser { get; set; }

    /// <summary>The client was last told that it is connected to a standby.</summary>
    internal bool IsReportedStandby { get; set; }

    /// <summary>
    /// The client was told that it is connected to a primary, but a write was refused because all hosts are now
    /// standbys.
    /// </summary>
    internal bool IsMisled { get; private set; }

    /// <summary>Facts about the server that arrived during an exchange and the client was not told yet.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> TakeFacts()
    {
        var facts = (IReadOnlyList<KeyValuePair<string, string>>?)_facts ?? [];
        _facts = null;
        return facts;
    }

    /// <summary>Counts rows and errors; null unless that is wanted.</summary>
    internal StatementWatch? Watch { get; set; }

    /// <summary>The last message to the client was an error of the server.</summary>
    internal bool EndedWithError { get; private set; }

    /// <summary>All messages of the server that were begun have been dealt with.</summary>
    internal bool IsBetweenMessages => _scanner.AtBoundary && !_collecting;

    /// <summary>The client's stream is between two messages, so dcp can insert one of its own.</summary>
    internal bool MayInsert { get; private set; } = true;

    /// <summary>The changes reported since the last call.</summary>
    internal RelayEvents CollectEvents()
    {
        var news = _news;
        _news = RelayEvents.None;
        return news;
    }

    /// <summary>
    /// Handles as much of the server's input as possible, up to the point where the server is in sync.
    /// </summary>
    /// <param name="isExchange">The client is not told of changed parameters or the end of the request. The
    /// <see cref="Exchange"/> does that.</param>
    internal RelayStep Run(ServerConnection server, Connection client, StatementRelay? statements, bool isExchange)
    {
        Queries = Transactions = 0;
        _statements = statements;
        _isExchange = isExchange;
        RelayCursor cursor = new(server.Connection!.Input, client);
        var result = RelayStep.NeedInput;
        if (server.Replies.HasMade)
            AnswerMade(server, client, ref cursor);
        while (result == RelayStep.NeedInput && (cursor.HasMore || InBodyless))
        {
            var rest = cursor.Rest;
            if (_scanner.TryWhole(rest, out var total))
            {
                var body = rest.Slice(MessageScanner.HeaderSize, _scanner.BodyLength);
                result = Take(server, (BackendCode)_scanner.Type, body);
                if (result == RelayStep.OutOfStep)
                    break;
                if (_passes)
                {
                    cursor.Pass(total);
                }
                else
                {
                    cursor.Drop(total);
                    Rewrite(server, client, (BackendCode)_scanner.Type, body);
                }
            }
            else
            {
                result = Split(server, client, ref cursor);
            }

            if (server.Replies.HasMade)
                AnswerMade(server, client, ref cursor);
        }

        cursor.Flush();
        server.Connection.Consume(cursor.Position);
        return result;
    }

    /// <summary>Handles notifications of a server that is in sync. False if one is incomplete.</summary>
    internal bool TakeNotifications(ServerConnection server, Connection client) =>
        UnaskedMessages.TakeNotifications(server, server.Notified ?? (body => Notify(server, client, body)));

    /// <summary>
    /// Follows bytes that go to the client unread, only to know where messages end, for <see cref="MayInsert"/>.
    /// </summary>
    internal void Pass(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty || InBodyless)
        {
            if (_scanner.Next(bytes, out var taken) == ScanResult.BadLength)
                break;
            bytes = bytes[taken..];
        }

        MayInsert = _scanner.AtBoundary;
    }

    private void Notify(ServerConnection server, Connection client, ReadOnlySpan<byte> body) =>
        client.Write(Notice.MessageFor(body, ClientId, server.ProcessId));

    public void Dispose() => _assembler?.Dispose();

    private bool InBodyless =>
        !_scanner.AtBoundary && _scanner.HeaderFilled == MessageScanner.HeaderSize && _scanner.BodyLeft == 0;

    private RelayStep Split(ServerConnection server, Connection client, ref RelayCursor cursor)
    {
        var result = _scanner.Next(cursor.Rest, out var taken);
        switch (result)
        {
            case ScanResult.BadLength:
                Violation = "invalid message length from server";
                return RelayStep.OutOfStep;
            case ScanResult.NeedHeader:
                cursor.Drop(taken);
                return RelayStep.NeedInput;
            case ScanResult.Header:
                cursor.Drop(taken);
                var code = (BackendCode)_scanner.Type;
                _collecting =
                    MustBeWhole(server, code, _scanner.BodyLength)
                    && (_assembler ??= new MessageAssembler(LongestCollected)).Begin(_scanner.BodyLength)
                        == AssembleResult.NeedMore;
                if (_collecting)
                    return RelayStep.NeedInput;
                var next = Take(server, code, default);
                if (next == RelayStep.OutOfStep)
                    return next;
                if (_passes)
                    client.Write(_scanner.Header);
                MayInsert = false;
                return next;
            default:
                if (result == ScanResult.Complete)
                    MayInsert = true;
                var part = cursor.Rest[..taken];
                // If the beginning of a message was not for the client, its rest is not either.
                if (_collecting || !_passes)
                    cursor.Drop(taken);
                else
                    cursor.Pass(taken);
                if (!_collecting)
                    return RelayStep.NeedInput;
                return Collect(server, client, part);
        }
    }

    private RelayStep Collect(ServerConnection server, Connection client, ReadOnlySpan<byte> part)
    {
        var header = _scanner.Header;
        if (_assembler!.Add(part, out var body) != AssembleResult.Message)
            return RelayStep.NeedInput;
        _collecting = false;
        var step = Take(server, (BackendCode)_scanner.Type, body);
        if (_passes)
        {
            client.Write(header);
            client.Write(body);
        }
        else
        {
            Rewrite(server, client, (BackendCode)_scanner.Type, body);
        }

        _assembler!.Reset();
        return step;
    }

    private static bool MustBeWhole(ServerConnection server, BackendCode code, int length) =>
        code switch
        {
            BackendCode.ReadyForQuery or BackendCode.ParameterStatus => true,
            BackendCode.CommandComplete => length <= CommandTag.Longest,
            BackendCode.ErrorResponse => IsRewritten(server.Replies.FirstPending),
            BackendCode.NotificationResponse => true,
            BackendCode.RowDescription or BackendCode.ParameterDescription => server.Replies.HasReworded
                || server.Replies.First == Request.Describe,
            BackendCode.DataRow => server.Replies.HasReworded,
            _ => false,
        };

    /// <summary>An error for this request has to be rewritten.</summary>
    private static bool IsRewritten(in PendingRequest request) =>
        request is { Named: not null, Statement: not null } or { Rewording: not null };

    private RelayStep Take(ServerConnection server, BackendCode code, ReadOnlySpan<byte> body)
    {
        _passes = true;
        switch (code)
        {
            case BackendCode.ReadyForQuery:
                return Ready(server, body);
            case BackendCode.ParameterStatus:
                Follow(server, body);
                return RelayStep.NeedInput;
            case BackendCode.NotificationResponse when !body.IsEmpty:
                _passes = false;
                return RelayStep.NeedInput;
            case BackendCode.CommandComplete when body.Length is > 0 and <= CommandTag.Longest:
                Complete(server, body);
                goto default;
            default:
                return TakeAnswer(server, code, body);
        }
    }

    private RelayStep TakeAnswer(ServerConnection server, BackendCode code, ReadOnlySpan<byte> body)
    {
        EndedWithError = code == BackendCode.ErrorResponse;
        if (EndedWithError)
        {
            _news |= RelayEvents.Failed;
            Watch?.Failed(body);
            _failed = server.Replies.FirstPending;
            server.HasSentShutdown = ShutdownError.Is(body);
            IsMisled |= server.InRecovery == true && !IsReportedStandby && Demotion.Is(server, body);
        }
        else if (_failed.Request != Request.None)
        {
            _failed = default;
        }

        if (server.Replies.First == Request.Describe)
            server.Replies.Described(code, body, _statements?.Mine);
        if (!server.Replies.Received(code))
        {
            Violation = code is >= (BackendCode)'!' and <= (BackendCode)'~'
                ? $"unexpected message '{(char)code}' from server"
                : $"unexpected message of type {(byte)code} from server";
            return RelayStep.OutOfStep;
        }

        _passes = !server.Replies.WasHidden && (!EndedWithError || !IsRewritten(_failed) || body.IsEmpty);
        if (server.Replies.HasReworded && _passes && server.Replies.FirstRewording is { } rewording)
            _passes = !rewording.Hides(code, body);
        return RelayStep.NeedInput;
    }

    private void Complete(ServerConnection server, ReadOnlySpan<byte> tag)
    {
        if (CommandTag.CountsRows(tag))
        {
            Watch?.Returned(tag);
            return;
        }

        if (CommandTag.Deallocates(tag))
            server.Replies.DeallocatedOne();
        if (CommandTag.DiscardsAll(tag))
            _news |= RelayEvents.Discarded;
        else if (CommandTag.Resets(tag))
            _news |= RelayEvents.Reset;
        else if (CommandTag.Sets(tag))
            _news |= RelayEvents.Set;
        else if (CommandTag.Commits(tag))
            _news |= RelayEvents.Committed;
        else if (CommandTag.RollsBack(tag))
            _news |= RelayEvents.RolledBack;
        else if (tag.SequenceEqual("LOAD\0"u8))
            _news |= RelayEvents.Loaded;
        // Where settings are tracked, they are settled before another client gets the server.
        if (session.FollowedState is null && CommandTag.ResetsSettings(tag))
            server.DoubtUnreported();
        if (CommandTag.TakesAllStatements(tag))
        {
            server.Replies.Deallocated(_statements?.Mine);
            _statements?.Loans?.Deallocated(server);
        }

        if (CommandTag.ChangesSchema(tag))
        {
            _news |= RelayEvents.ChangedSchema;

            _hasChangedSchema = true;
        }

        // Statements prepared since then may refer to a table or type that was rolled back.
        if (CommandTag.ChangesResults(tag) || (_hasChangedSchema && CommandTag.RollsBack(tag)))
            _statements?.SchemaChanged();
    }

    /// <summary>
    /// Sends the answers that dcp gives itself, when their turn has come, before the server's next reply.
    /// </summary>
    private void AnswerMade(ServerConnection server, Connection client, ref RelayCursor cursor)
    {
        while (_scanner.HeaderFilled < MessageScanner.HeaderSize && server.Replies.TryTakeMade(out var reply))
        {
            cursor.Flush();
            client.Write([(byte)reply, 0, 0, 0, 4]);
            EndedWithError = false;
        }
    }

    /// <summary>
    /// Replaces the server's name for a statement in an error with the client's own. Answers to dcp's own questions are
    /// dropped.
    /// </summary>
    private void Rewrite(ServerConnection server, Connection client, BackendCode code, ReadOnlySpan<byte> body)
    {
        if (code == BackendCode.NotificationResponse)
        {
            EndedWithError = false;
            if (server.Notified is { } reader)
                reader(body);
            else
                Notify(server, client, body);
            return;
        }

        if (_reconciles)
        {
            _reconciles = false;
            ReportedParameters.Tell(session, server.Reported, server.Superuser);
            BackendMessages.WriteReadyForQuery(client, server.Replies.Status);
        }

        if (code != BackendCode.ErrorResponse)
            return;

        if (_failed is { Rewording: { } rewording, Request: var request })
        {
            _failed = default;
            EndedWithError = rewording.WriteError(client, request, body);
            return;
        }

        if (_failed is not { Named: { } named, Statement: { } statement })
            return;
        var text = StatementErrors.Rename(body, statement.ServerName, named.Name);
        if (_failed.Request is Request.Bind or Request.Describe && StatementErrors.IsStale(body))
            statement.IsRetired = true;
        // Others are probably gone too. Each is prepared again when it is next used.
        if (_failed.Request is Request.Bind or Request.Describe && StatementErrors.IsMissing(body))
            server.Statements.Doubt();
        _failed = default;
        Span<byte> header = stackalloc byte[MessageScanner.HeaderSize];
        header[0] = (byte)BackendCode.ErrorResponse;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], 4 + text.Length);
        client.Write(header);
        client.Write(text);
    }

    private RelayStep Ready(ServerConnection server, ReadOnlySpan<byte> body)
    {
        if (body.Length != 1 || !server.Replies.Ready((TransactionStatus)body[0]))
        {
            Violation = "unexpected ReadyForQuery from server";
            return RelayStep.OutOfStep;
        }

        var isIdle = server.Replies.Status == TransactionStatus.Idle;
        _hasChangedSchema &= !isIdle;
        var isLast = !server.Replies.IsBusy;
        _passes = !server.Replies.WasHidden;
        if (_passes)
        {
            EndedWithError = false;
            Queries++;
            if (isIdle)
                Transactions++;
            _passes = !_isExchange || !isLast;

            // An exchange that has joined a pipeline holds back the reports of earlier requests too.
            if (server.OwesReports || _isExchange)
                (server.OwesReports, _reconciles, _passes) = (false, _passes, false);
        }

        if (!isLast)
            return RelayStep.NeedInput;
        if (_isExchange)
            return RelayStep.Answered;
        return isIdle ? RelayStep.InSync : RelayStep.InTransaction;
    }

    /// <summary>Notes a parameter that the server reports.</summary>
    private void Follow(ServerConnection server, ReadOnlySpan<byte> body)
    {
        _passes = !_isExchange && !server.OwesReports;
        if (!ParameterStatusMessage.TryParse(body, out var status))
            return;
        var name = Encoding.UTF8.GetString(status.Name);
        var value = Encoding.UTF8.GetString(status.Value);
        var isSame = ReferenceEquals(session.Reported, server.Reported);
        server.Follow(name, value);
        if (_passes && name == ParameterValues.Superuser)
            ReportedSuperuser = value;
        if (_passes && name == TargetRole.Recovery)
            IsReportedStandby = value == "on";
        if (!_passes && ParameterValues.IsFact(name))
            (_facts ??= []).Add(new(name, value));
        if (_passes && !ParameterValues.IsFact(name))
            session.Reported = isSame ? server.Reported : session.Reported.With(name, value);
    }
}
