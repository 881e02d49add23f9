using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Decides whether the next request may go to a standby. Used when a client needs a server, so the request is never in
/// the middle of a transaction. In doubt it may not.
/// </summary>
internal ref struct ReadRequest
{
    private readonly ClientSession _session;
    private readonly ReadsConfig _config;
    private readonly ReadRoute _route;
    private readonly ReadSettings _settings;
    private readonly bool _isSerializable;

    /// <summary>Reads go to CockroachDB, which only has serializable transactions by default.</summary>
    private readonly bool _isFollowing;
    private TransactionStart? _undeclared;
    private bool _begins;

    private ReadRequest(ClientSession session, ReadRoute route)
    {
        _session = session;
        _route = route;
        _settings = route.Settings;
        _config = session.Pool!.Database.Config.Reads;
        _isFollowing = session.Pool.Database.Config.Dialect.HasFollowerReads;
        _isSerializable = _settings.IsSerializable && !_isFollowing;
    }

    /// <summary><see cref="ReadPlace.Standby"/>, or the reason against it.</summary>
    /// <param name="undeclared">The transaction that the request begins on the primary and that its next statement may
    /// still declare read-only. Null if it runs anything else, or cannot run on a standby.</param>
    /// <param name="begins">The request begins a transaction block. Its further statements are not checked.</param>
    internal static ReadPlace PlaceOf(
        ClientSession session,
        ReadRoute route,
        out TransactionStart? undeclared,
        out bool begins
    )
    {
        (undeclared, begins) = (null, false);
        ReadRequest request = new(session, route);
        if (!session.ToServer.IsBetweenMessages || request._config.Mode == ReadsMode.Off)
            return ReadPlace.Write;
        var place = request.PlaceOf(session.Connection.Input);
        // A client that listens must see the changes that a notification is about, and no standby accepts its LISTEN.
        if (!session.Channels.IsEmpty)
            return place == ReadPlace.Standby ? ReadPlace.Hint : place;
        (undeclared, begins) = (request._undeclared, request._begins);
        return place;
    }

    /// <summary>The first statement of the next request; empty if there is none, or if it is unknown.</summary>
    internal static ReadOnlySpan<byte> TextOf(ClientSession session, ReadOnlySpan<byte> input) =>
        RetryRequest.TryNext(input, out var type, out var body, out _) ? RequestText.Of(session, type, body) : default;

    /// <summary>
    /// Checks all statements of a batch, up to its Sync. Without the Sync, the rest of the batch is unknown.
    /// </summary>
    private ReadPlace PlaceOf(ReadOnlySpan<byte> input)
    {
        ReadPlace? place = null;
        ReadOnlySpan<byte> parsed = default;
        var isParsed = false;
        while (RetryRequest.TryNext(input, out var type, out var body, out var rest))
        {
            switch (type)
            {
                case FrontendCode.Query:
                    return place is null ? PlaceOfText(type, body, rest) : ReadPlace.Write;
                case FrontendCode.Sync:
                    return place ?? ReadPlace.Write;
                case FrontendCode.Bind
                    when isParsed
                        && StatementHead.TryRead(type, body, out var bound)
                        && bound.Name.SequenceEqual(parsed):
                case FrontendCode.Execute or FrontendCode.Close or FrontendCode.Describe or FrontendCode.Flush:
                    break;
                case FrontendCode.Parse or FrontendCode.Bind:
                    isParsed = type == FrontendCode.Parse && body.Contains((byte)0);
                    parsed = isParsed ? body[..body.IndexOf((byte)0)] : default;
                    var of = PlaceOfText(type, TextOf(_session, input), rest);
                    // The following statements are part of the transaction that begins here.
                    if (_begins || of != ReadPlace.Standby)
                        return of;
                    place = of;
                    break;
                default:
                    return ReadPlace.Write;
            }

            input = rest;
        }

        return ReadPlace.Write;
    }

    /// <summary>
    /// The next request declares its transaction read-only, by a SET TRANSACTION and nothing else, and in a way that
    /// standbys support.
    /// </summary>
    /// <param name="input">Begins with the request.</param>
    internal static bool Declares(ClientSession session, ReadOnlySpan<byte> input) =>
        RetryRequest.TryNext(input, out var type, out _, out var rest)
        && TransactionStart.OfSet(TextOf(session, input)) is { IsReadOnly: true, IsSerializable: false }
        && TrySkip(type, ref rest);

    /// <summary>
    /// Skips the further messages for a statement of the extended protocol. False if the client does not run it now.
    /// </summary>
    private static bool TrySkip(FrontendCode type, ref ReadOnlySpan<byte> rest)
    {
        while (type is FrontendCode.Parse or FrontendCode.Bind or FrontendCode.Describe)
        {
            if (!RetryRequest.TryNext(rest, out type, out _, out rest))
                return false;
        }

        return type is FrontendCode.Query or FrontendCode.Execute;
    }

    /// <param name="rest">The input after the message that has the text.</param>
    private ReadPlace PlaceOfText(FrontendCode type, ReadOnlySpan<byte> sql, ReadOnlySpan<byte> rest)
    {
        var wanted = _settings.WantsStandby;
        // Most texts begin with SELECT. They have no hint, and begin no transaction.
        var isSelect = ReadScan.IsSelect(sql);
        if (!isSelect)
        {
            if (sql.IsEmpty || PositionRequest.Is(sql))
                return ReadPlace.Write;
            sql = ReadScan.WithoutComments(sql, out var hint);
            wanted = hint ?? wanted;
        }

        if (wanted == false)
            return ReadPlace.Hint;
        if (!isSelect && TransactionStart.Of(sql) is { } start)
        {
            _begins = true;
            return (start.IsSerializable && !_isFollowing) || _isSerializable || _route.NeedsPrimary
                    ? ReadPlace.Transaction
                : start.IsReadOnly ?? (_settings.IsReadOnly || wanted == true) ? ReadPlace.Standby
                : PlaceOfUndeclared(type, start, rest);
        }

        if (_isSerializable)
            return ReadPlace.Transaction;
        // If the client declares that it only reads, the standby enforces that.
        var facts = _session.Gears.Read(sql);
        if (_settings.IsReadOnly || wanted == true)
            return facts.IsPlain && !facts.NeedsPrimary(orHost: wanted != true)
                ? ReadPlace.Standby
                : ReadPlace.Function;

        if (_config.Mode != ReadsMode.Statement || !(isSelect || facts.Has(TextTraits.Query)))
            return ReadPlace.Write;

        if (!facts.IsRead)
            return ReadPlace.Function;

        return _route.Reads.Refused.Has(sql) ? ReadPlace.Refused : ReadPlace.Standby;
    }

    /// <summary>
    /// The place of a transaction that its next statement may declare read-only. That statement may have arrived too.
    /// </summary>
    private ReadPlace PlaceOfUndeclared(FrontendCode type, TransactionStart start, ReadOnlySpan<byte> rest)
    {
        if (!TrySkip(type, ref rest))
            return ReadPlace.Transaction;
        var isAlone = type == FrontendCode.Query;
        if (!isAlone && RetryRequest.TryNext(rest, out var next, out _, out var behind) && next == FrontendCode.Sync)
        {
            isAlone = true;
            rest = behind;
        }

        if (Declares(_session, rest))
            return ReadPlace.Standby;
        _undeclared = isAlone ? start : null;
        return ReadPlace.Transaction;
    }
}
