using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The path from a client to its server. Reads message headers, forwards in bulk, keeps the queue of replies that the
/// server owes, and stops in front of a message that needs more. Does no IO of its own: it takes bytes from one buffer
/// and puts them in another. Bodies are streamed, whatever their length.
/// </summary>
/// <remarks>
/// Of all features, it knows only the reply queue and the names of prepared statements. The <see cref="Gearbox"/> stops
/// a request that needs more, and an <see cref="Exchange"/> runs it.
/// </remarks>
internal partial struct ClientRelay(int maxLength, bool refusesQueries = false)
{
    private enum Refusing : byte
    {
        Nothing,
        One,
        UpToSync,
    }

    private MessageScanner _scanner = new(maxLength);

    /// <summary>A header that arrived in pieces has been read, but nothing of its message was sent yet.</summary>
    private bool _headerHeld;

    /// <summary>The rest of the present message goes to the server. Otherwise it is dropped.</summary>
    private bool _forwarding;
    private Refusing _refusing;

    /// <summary>The request of the present exchange has been sent, at least in part.</summary>
    private bool _hasBegun;

    /// <summary>The part of a Parse or Bind that has arrived, if it is longer than the input holds.</summary>
    private LongMessage? _long;

    /// <summary>The client's error, after <see cref="RelayStep.Violation"/>.</summary>
    internal string? Violation { get; private set; }

    /// <summary>
    /// The server has received part of a message. A header is only sent when it is complete and the message is allowed.
    /// </summary>
    internal readonly bool IsMidMessage =>
        _forwarding && !_headerHeld && _scanner.HeaderFilled == MessageScanner.HeaderSize;

    /// <summary>Nothing was taken from the input except complete messages, all of which were sent on.</summary>
    internal readonly bool IsBetweenMessages =>
        _long is null && !_headerHeld && _refusing == Refusing.Nothing && _scanner.AtBoundary;

    /// <summary>Maximum length of a query, as in its header; 0 if queries are refused.</summary>
    internal readonly int LongestQuery => refusesQueries ? 0 : maxLength;

    internal readonly int Longest => maxLength;

    /// <summary>Frees the memory of a partly collected message.</summary>
    internal readonly void Free() => _long?.Free();

    /// <summary>Drops the rest of a message, because its server is gone.</summary>
    internal void DropRest() => _forwarding = false;

    /// <summary>Begins an exchange with the request in front, or with one that was sent in another form.</summary>
    internal void BeginExchange(bool isSent) => _hasBegun = isSent;

    /// <summary>
    /// Refuses the request in front, which has no server yet. True if ReadyForQuery answers it at once. Otherwise its
    /// messages are dropped up to its Sync, which <see cref="RelayStep.Refused"/> reports.
    /// </summary>
    internal bool Refuse(Connection client)
    {
        var type = (FrontendCode)(
            _headerHeld ? _scanner.Type
            : _long is not null ? (byte)_long.Type
            : client.Input[0]
        );
        _long?.Free();
        _long = null;
        var isQuery = type is FrontendCode.Query or FrontendCode.FunctionCall;
        _refusing = isQuery ? Refusing.One : Refusing.UpToSync;
        return isQuery;
    }

    /// <summary>The input begins with a request that can be cancelled.</summary>
    internal readonly bool HasRequest(Connection client) =>
        _long is not null || _headerHeld || (client.Input.Length > 0 && client.Input[0] != (byte)FrontendCode.Sync);

    /// <summary>
    /// Handles as much of the client's input as possible. Without a server, it stops in front of the first request.
    /// </summary>
    /// <param name="statements">The client's prepared statements; null if their names are not replaced.</param>
    /// <param name="gears">Chooses the gear of each request; null to relay all of them.</param>
    /// <param name="isExchange">Only one request is sent, with all its messages.</param>
    internal RelayStep Run(
        Connection client,
        ServerConnection? server,
        StatementRelay? statements,
        Gearbox? gears,
        bool isExchange = false
    )
    {
        if (_long?.Continue(client, server, statements, gears) is { } unsent)
            return unsent == RelayStep.Violation ? Refuse(StatementLimits.TooMuch) : unsent;

        _long = null;
        if (_headerHeld)
        {
            var step = Decide(_scanner.Type, default, server, statements, gears);
            if (step is not (RelayStep.NeedInput or RelayStep.Refused))
                return step;
            if (_forwarding)
                server!.Connection!.Write(_scanner.Header);
            _headerHeld = false;
            if (step == RelayStep.Refused)
                return step;
        }

        RelayCursor cursor = new(client.Input, server?.Connection);
        var result = RelayStep.NeedInput;
        while (cursor.HasMore || InBodyless)
        {
            var rest = cursor.Rest;
            if (_scanner.AtBoundary && _refusing == Refusing.Nothing)
            {
                if (gears is not null && StatementHead.IsIncomplete(rest, maxLength))
                    break;
                result = isExchange
                    ? MayFollow(server!, gears, rest[0], isAlone: cursor.Position == 0)
                    : GearOf(server, gears, rest, isAlone: cursor.Position == 0);
                if (result != RelayStep.NeedInput || gears is { NeedsMore: true })
                    break;
                if (statements is not null && IsAboutStatements(rest[0]))
                {
                    var taken = Take(server, statements, gears, ref cursor, out result);
                    if (taken == Taken.Not || result != RelayStep.NeedInput)
                        break;
                    if (taken == Taken.Whole)
                        continue;
                }
            }

            if (_scanner.TryWhole(rest, out var total))
            {
                var body = rest.Slice(MessageScanner.HeaderSize, _scanner.BodyLength);
                result = Decide(_scanner.Type, body, server, statements, gears);
                if (result is not (RelayStep.NeedInput or RelayStep.Refused))
                    break;
                Advance(ref cursor, total);
                if (result == RelayStep.Refused)
                    break;
                continue;
            }

            result = Split(server, statements, gears, ref cursor);
            if (result != RelayStep.NeedInput)
                break;
        }

        _hasBegun |= cursor.Position > 0;
        cursor.Flush();
        client.Consume(cursor.Position);
        return result;
    }

    /// <summary>The header of a message without a body was read, so the message is complete.</summary>
    private readonly bool InBodyless =>
        !_scanner.AtBoundary && _scanner.HeaderFilled == MessageScanner.HeaderSize && _scanner.BodyLeft == 0;

    /// <summary>Chooses the gear at the beginning of a request. It stays the same until the end.</summary>
    private readonly RelayStep GearOf(ServerConnection? server, Gearbox? gears, ReadOnlySpan<byte> input, bool isAlone)
    {
        // Within a batch, only messages with SQL still have to be read.
        var isBegun = server is { Replies.IsBatchOpen: true } && !Gearbox.Reads(input[0]);
        if (gears is null || (isBegun && !gears.NeedsMore) || !gears.Begin(input, maxLength))
            return RelayStep.NeedInput;
        var isOpen = server is null || server.Replies is { IsIgnoring: true } or { IsBatchOpen: true };
        return !isOpen && gears.WantsExchange(server!, input, isAlone) ? RelayStep.Exchange : RelayStep.NeedInput;
    }

    /// <summary>
    /// Decides whether a message belongs to the request of an exchange, including the data of its COPY. Other requests
    /// wait.
    /// </summary>
    private readonly RelayStep MayFollow(ServerConnection server, Gearbox? gears, byte type, bool isAlone)
    {
        if (!_hasBegun && isAlone)
            return RelayStep.NeedInput;

        gears?.Unread();
        var isPart =
            (FrontendCode)type
                is FrontendCode.CopyData
                    or FrontendCode.CopyDone
                    or FrontendCode.CopyFail
                    or FrontendCode.Flush
                    or FrontendCode.Terminate
            || server.Replies is { IsBatchOpen: true } or { IsIgnoring: true };
        return isPart ? RelayStep.NeedInput : RelayStep.NeedAnswers;
    }

    private readonly void Advance(ref RelayCursor cursor, int count)
    {
        if (_forwarding)
            cursor.Pass(count);
        else
            cursor.Drop(count);
    }

    /// <summary>Handles the next part of a message that is not complete in the input.</summary>
    private RelayStep Split(
        ServerConnection? server,
        StatementRelay? statements,
        Gearbox? gears,
        ref RelayCursor cursor
    )
    {
        switch (_scanner.Next(cursor.Rest, out var taken))
        {
            case ScanResult.BadLength:
                // Closed without an error message, as in PostgreSQL: such a client could not read one either.
                return RelayStep.BadLength;
            case ScanResult.NeedHeader:
                // The scanner keeps this part of a header, which is sent only when the whole header is known.
                cursor.Drop(taken);
                return RelayStep.NeedInput;
            case ScanResult.Header:
                cursor.Drop(taken);
                var step = Decide(_scanner.Type, default, server, statements, gears);
                if (step is not (RelayStep.NeedInput or RelayStep.Refused))
                    _headerHeld = true;
                else if (_forwarding)
                    server!.Connection!.Write(_scanner.Header);
                return step;
            default:
                if (_forwarding)
                    gears?.PassesPart(cursor.Rest[..taken]);
                Advance(ref cursor, taken);
                return RelayStep.NeedInput;
        }
    }

    private RelayStep Drop(FrontendCode type)
    {
        _forwarding = false;
        var isLast = _refusing == Refusing.One || type == FrontendCode.Sync;
        if (isLast)
            _refusing = Refusing.Nothing;
        return isLast && type == FrontendCode.Sync ? RelayStep.Refused : RelayStep.NeedInput;
    }

    /// <summary>
    /// Decides about a message of this type. NeedInput: take the message; <see cref="_forwarding"/> says whether the
    /// server receives it.
    /// </summary>
    /// <param name="body">Empty if it has not arrived whole.</param>
    private RelayStep Decide(
        byte type,
        ReadOnlySpan<byte> body,
        ServerConnection? server,
        StatementRelay? statements,
        Gearbox? gears
    )
    {
        if (_refusing != Refusing.Nothing && (FrontendCode)type != FrontendCode.Terminate)
            return Drop((FrontendCode)type);
        _forwarding = true;
        Request request;
        switch ((FrontendCode)type)
        {
            case FrontendCode.Query when refusesQueries:
                return Refuse("PQexec disallowed");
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
                _forwarding = server is not null;
                return RelayStep.NeedInput;
            case FrontendCode.Terminate:
                return RelayStep.Terminated;
            default:
                return Refuse($"invalid frontend message type {type}");
        }

        if (server is null)
        {
            // The client still sends data for a COPY that has failed. PostgreSQL ignores it too. Behind a Sync that
            // waits, the request that a client wants to cancel would not be found; one with a body is an error.
            var needsNone = request == Request.CopyEnd || (request == Request.Sync && _scanner.BodyLength == 0);
            return needsNone ? Drop((FrontendCode)type) : RelayStep.NeedServer;
        }

        gears?.Passes(request, body, _scanner.BodyLength, isFollowed: statements is not null);
        var facts = request == Request.Query && !body.IsEmpty && gears is not null ? gears.InFront(body) : default;
        // A query that is too long to be read may deallocate statements without a command tag.
        if (request == Request.Query && _scanner.BodyLength > Gearbox.LongestQuery)
            server.Statements.Doubt();
        if (!facts.IsPlain && (request == Request.Query || statements is null))
            DatabaseCommand.See(server, request, body);
        Note(request, facts, server, statements);
        return RelayStep.NeedInput;
    }

    /// <summary>Notes the server's reply for the request, and its possible effect on prepared statements.</summary>
    private static void Note(Request request, in TextFacts facts, ServerConnection server, StatementRelay? statements)
    {
        var takesAll = false;
        if (statements is not null && request is Request.Query or Request.Execute && !server.Replies.IsIgnoring)
        {
            if (request == Request.Query)
            {
                takesAll = facts.Has(TextTraits.TakesAll);
                statements.Ran(facts);
            }
            else if (statements!.BoundDeallocates is { } named)
            {
                server.Replies.Sent(
                    new PendingRequest
                    {
                        Request = request,
                        TakesAll = true,
                        IsDeallocation = true,
                        Named = named,
                        Statement = Statement.Duplicate,
                    }
                );
                return;
            }
            else
            {
                takesAll = statements.BoundTakesAll;
            }
        }

        if (takesAll)
            server.Replies.Sent(new PendingRequest { Request = request, TakesAll = true });
        else
            server.Replies.Sent(request);
    }

    private RelayStep Refuse(string violation)
    {
        Violation = violation;
        return RelayStep.Violation;
    }
}
