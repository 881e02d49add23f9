using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Reads each of a client's texts, and chooses one of two gears for each request. Most requests are relayed, which is
/// fast. A request that needs more gets a quiet server for itself, in an <see cref="Exchange"/>. The choice is made
/// once, at the beginning of the request, from the facts of its text or its prepared statement. One for each client.
/// </summary>
internal sealed class Gearbox(ClientSession session)
{
    /// <summary>Limit of a query that is collected as it passes, in bytes. A longer one is not read.</summary>
    internal const int LongestQuery = 1024 * 1024;

    private TextFacts _facts;
    private bool _isRead;
    private HashSet<byte[]>? _naming;

    /// <summary>The part of a query that has passed, if it did not arrive whole.</summary>
    private LongText? _long;

    /// <summary>The message in front has to arrive whole before its gear can be chosen.</summary>
    internal bool NeedsMore { get; private set; }

    /// <summary>The request in front asks for a sequence value (<see cref="SequenceMemory"/>).</summary>
    internal bool RecallsNumber { get; private set; }

    /// <summary>The request in front sets temp_buffers, which this server would refuse.</summary>
    internal bool NeedsNewServer { get; private set; }

    /// <summary>The request in front reads the list of prepared statements (<see cref="StatementView"/>).</summary>
    internal bool ListsStatements { get; private set; }

    /// <summary>The request in front may contain process ids of clients (<see cref="NamedClients"/>).</summary>
    internal bool NamesClients { get; private set; }

    /// <summary>The rules by which the database reads the client's next text.</summary>
    internal SqlRules Rules =>
        session.FollowedState is { MayChangeRules: true } && session.Lease.Server is { Replies.IsBusy: true }
            ? session.Reported.Rules | SqlRules.Unsure
            : session.Reported.Rules;

    /// <summary>The names of the database, as far as they matter for this client.</summary>
    internal KnownNames Names =>
        session.FollowedState is null && session.Reads is null ? KnownNames.Bare : session.Pool!.Database.Effects.Names;

    /// <summary>Messages of this type have their effect in their body.</summary>
    internal static bool Reads(byte type) =>
        (FrontendCode)type is FrontendCode.Query or FrontendCode.Parse or FrontendCode.FunctionCall;

    /// <summary>The facts of any text of the client.</summary>
    internal TextFacts Read(ReadOnlySpan<byte> sql)
    {
        var facts = TextFacts.Of(sql, Rules, Names);
        if (facts.Has(TextTraits.Draws))
            session.Lease.Sequences.Sees(session, sql);

        return facts;
    }

    internal TextFacts FactsOf(ClientStatement named)
    {
        var facts = named.FactsFor(Rules, Names);
        if (facts.Has(TextTraits.Draws))
            session.Lease.Sequences.Sees(session, named.Statement.Body);

        return facts;
    }

    /// <summary>The facts of the message in front, which is read only once.</summary>
    /// <param name="sql">The text; empty if it has not arrived whole.</param>
    internal ref readonly TextFacts InFront(ReadOnlySpan<byte> sql)
    {
        if (!_isRead)
            _facts = sql.IsEmpty ? TextFacts.Unread : Read(sql);

        _isRead = true;
        return ref _facts;
    }

    /// <summary>Forgets the message that was in front.</summary>
    internal void Unread() => _isRead = NeedsMore = false;

    /// <summary>
    /// Checks whether the message in front may begin a request. False also if too little has arrived.
    /// </summary>
    internal bool Begin(ReadOnlySpan<byte> input, int maxLength)
    {
        _isRead = NeedsMore = NeedsNewServer = RecallsNumber = ListsStatements = false;
        var type = (FrontendCode)input[0];
        if (type is FrontendCode.CopyData or FrontendCode.CopyDone or FrontendCode.CopyFail or FrontendCode.Terminate)
            return false;

        if (input.Length < MessageScanner.HeaderSize)
        {
            NeedsMore = true;
            return false;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        if (length < 4 || length > maxLength)
            return false;

        NeedsMore = length >= input.Length && length <= StatementHead.Longest && Reads(input[0]);
        return !NeedsMore && type != FrontendCode.Flush;
    }

    /// <summary>The request in front needs an exchange. Otherwise the relay sends it now.</summary>
    /// <param name="server">A server that is not in a batch, and does not skip messages.</param>
    /// <param name="input">The client's input, beginning with the request.</param>
    /// <param name="isAlone">No earlier message waits to be sent.</param>
    internal bool WantsExchange(ServerConnection server, ReadOnlySpan<byte> input, bool isAlone)
    {
        // After a failed COPY it is unknown which reply belongs to which request.
        if (server.Replies.Doubtful)
            return false;

        var type = (FrontendCode)input[0];
        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        var body = length < input.Length ? input[MessageScanner.HeaderSize..(length + 1)] : default;

        // A Bind names its statement at the beginning, however long it is.
        var facts = FactsOf(
            type,
            body.IsEmpty && type == FrontendCode.Bind ? input[MessageScanner.HeaderSize..] : body
        );
        NamesClients = false;
        var isPlainQuery = facts.IsPlain && type == FrontendCode.Query && !facts.Has(TextTraits.Advisory);
        var isOfReads = session.Reads?.Wants(server, input, isPlainQuery, isAlone) == true;

        // Most requests are such: no feature is asked about them.
        var isWanted =
            isOfReads
                | (
                    (!isPlainQuery || isOfReads || session.AwaitsRequest)
                    && IsWanted(server, input, body, facts, isAlone)
                )
            || LacksIdentity(server);

        // Then the exchange looks at the standby's answer, and not the relay.
        if (isWanted && !isOfReads)
            session.Reads?.ForgetRelayed();

        if (!isWanted)
            session.Lease.Prelude?.Send(server);

        return isWanted;
    }

    /// <summary>Notes a message that goes to the server.</summary>
    /// <param name="body">Empty if it has not arrived whole.</param>
    /// <param name="length">The length of the whole body.</param>
    /// <param name="isFollowed"><see cref="StatementRelay"/> follows the client's prepared statements.</param>
    internal void Passes(Request request, ReadOnlySpan<byte> body, int length, bool isFollowed)
    {
        switch (request)
        {
            case Request.Query when body.IsEmpty && length is > 0 and <= LongestQuery:
                _long = new LongText(length);
                break;
            case Request.Query:
                Runs(InFront(body));
                break;
            case Request.FunctionCall when !LargeObjects.IsCalled(body):
                session.FollowedState?.Ran(TextFacts.OfFunctionCall);
                break;
            case Request.Parse when !isFollowed:
                var facts = InFront(TextOf(body));
                session.StartupValues?.Parses(body, facts);
                session.FollowedState?.NoteUnfollowed(facts);
                break;
            case Request.Bind when !isFollowed:
                session.StartupValues?.Binds(session.Lease.Server!, body);
                break;
            case Request.Execute when !isFollowed:
                session.FollowedState?.RunUnfollowed();
                break;
            case Request.Execute:
                session.FollowedState?.Executed(isUnnamed: body is [0, ..]);
                break;
        }
    }

    /// <summary>
    /// Notes a part of a message's body that goes to the server. A query is read when it is complete.
    /// </summary>
    internal void PassesPart(ReadOnlySpan<byte> part)
    {
        if (_long is not { } text)
            return;

        text.Add(part);
        if (!text.IsWhole)
            return;

        var facts = Read(text.Body);
        Runs(facts);
        session.FollowedStatements?.Ran(facts);
        Free();
    }

    /// <summary>Frees the memory of a query that has passed in part.</summary>
    internal void Free()
    {
        _long?.Free();
        _long = null;
    }

    /// <summary>Notes a Parse or Bind for the server whose statement <see cref="StatementRelay"/> follows.</summary>
    internal void Prepares(FrontendCode type, ReadOnlySpan<byte> body)
    {
        if (type == FrontendCode.Parse)
            session.StartupValues?.Parses(body, _facts);
        else if (type == FrontendCode.Bind)
            session.StartupValues?.Binds(session.Lease.Server!, body);
    }

    private static ReadOnlySpan<byte> TextOf(ReadOnlySpan<byte> parse) => parse[(parse.IndexOf((byte)0) + 1)..];

    private static bool SetsTempBuffers(in TextFacts facts) =>
        facts.Details is { } details
        && Array.Exists(details.Steps, step =>
            step.Name.Text is { } name && SettingNames.Is(name, SettingNames.TempBuffers)
        );

    private void Runs(in TextFacts facts)
    {
        session.StartupValues?.Runs(facts, session.Lease.IsInExchange, session.Lease.Server!.Dialect);
        session.FollowedState?.Ran(facts);
    }

    private TextFacts FactsOf(FrontendCode type, ReadOnlySpan<byte> body) =>
        body.IsEmpty ? default
        : type == FrontendCode.Query ? InFront(body)
        : type == FrontendCode.Parse ? InFront(TextOf(body))
        : type == FrontendCode.Bind
        && session.Statements is { } statements
        && StatementHead.TryRead(type, body, out var head)
            ? statements.FactsOf(head.Name)
        : default;

    private bool IsWanted(
        ServerConnection server,
        ReadOnlySpan<byte> input,
        ReadOnlySpan<byte> body,
        in TextFacts facts,
        bool isAlone
    )
    {
        var type = (FrontendCode)input[0];
        var effects = session.FollowedState is null ? StateEffects.None : facts.All;
        RecallsNumber = session.Lease.Sequences.Wants(session, server, effects);
        ListsStatements = StatementView.Wants(session, server, effects);
        if ((effects & StateEffects.Lists) != 0)
            session.Lease.Prelude?.LeavesNoStatement = true;

        NamesClients = NamedClients.Wants(server, type, body, facts.Has(TextTraits.Signals), ref _naming);
        NeedsNewServer =
            server.HasUsedTemporary
            && session.Lease.IsUnused
            && SetsTempBuffers(facts)
            && server.Replies.IsInSync
            && isAlone;
        return RecallsNumber
            || NeedsNewServer
            || ListsStatements
            || NamesClients
            || session.StartupValues?.Wants(server, type, body, facts) == true
            || session.Subscription is not null
            // Reads have just looked after what a standby refuses.
            || (isAlone && (RetryRequest.ReasonsFor(session, server, input) & ~RerunReasons.Refused) != 0)
            || (
                type == FrontendCode.Query
                && !body.IsEmpty
                && !facts.IsPlain
                && Rewriting.Wants(session, server, body, facts)
            );
    }

    /// <summary>
    /// An earlier request of a pipeline may have removed the signed identity, which only a new lease sends.
    /// </summary>
    private bool LacksIdentity(ServerConnection server) =>
        server.Replies.IsBusy && server.Pool.Database.SignsIdentity && session.FollowedState is { MustLook: true };
}
