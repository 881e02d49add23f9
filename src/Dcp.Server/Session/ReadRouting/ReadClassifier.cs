using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Decides whether the next request may go to a standby. Used when a client needs a server, so the request is never in
/// the middle of a transaction. When in doubt, the request goes to the primary.
/// </summary>
internal ref struct ReadClassifier
{
    private readonly ClientSession _session;
    private readonly ReadsConfig _config;
    private readonly ReadRouter _router;
    private readonly ReadSettings _settings;
    private readonly bool _isSerializable;

    /// <summary>Reads go to CockroachDB, which only has serializable transactions by default.</summary>
    private readonly bool _usesFollowerReads;
    private TransactionStart? _undeclaredTransaction;
    private bool _beginsBlock;

    private ReadClassifier(ClientSession session, ReadRouter router)
    {
        _session = session;
        _router = router;
        _settings = router.Settings;
        _config = session.Pool!.Database.Config.Reads;
        _usesFollowerReads = session.Pool.Database.Config.Dialect.HasFollowerReads;
        _isSerializable = _settings.IsSerializable && !_usesFollowerReads;
    }

    /// <summary><see cref="RouteReason.Standby"/>, or the reason against it.</summary>
    /// <param name="undeclaredTransaction">The transaction that the request begins on the primary and that its next
    /// statement may still declare read-only. Null if it runs anything else, or cannot run on a standby.</param>
    /// <param name="beginsBlock">The request begins a transaction block. Its further statements are not
    /// checked.</param>
    internal static RouteReason Classify(
        ClientSession session,
        ReadRouter router,
        out TransactionStart? undeclaredTransaction,
        out bool beginsBlock
    )
    {
        (undeclaredTransaction, beginsBlock) = (null, false);
        ReadClassifier classifier = new(session, router);
        if (classifier._config.Mode == ReadsMode.Off)
            return RouteReason.Write;
        var route = classifier.Classify(session.PeekRequest().Messages);
        // A client that listens must see the changes that a notification is about, and no standby accepts its LISTEN.
        if (!session.Channels.IsEmpty)
            return route == RouteReason.Standby ? RouteReason.Hint : route;
        (undeclaredTransaction, beginsBlock) = (classifier._undeclaredTransaction, classifier._beginsBlock);
        return route;
    }

    /// <summary>
    /// Checks all statements of a batch, up to its Sync. Without the Sync, the rest of the batch is unknown.
    /// </summary>
    private RouteReason Classify(MessageCursor messages)
    {
        RouteReason? route = null;
        ReadOnlySpan<byte> parsedName = default;
        var hasParse = false;
        while (messages.TryRead(out var type, out var body))
        {
            switch (type)
            {
                case FrontendCode.Query:
                    return route is null ? ClassifySql(type, body, messages) : RouteReason.Write;
                case FrontendCode.Sync:
                    return route ?? RouteReason.Write;
                case FrontendCode.Bind
                    when hasParse
                        && StatementHeader.TryRead(type, body, out var bindHeader)
                        && bindHeader.Name.SequenceEqual(parsedName):
                case FrontendCode.Execute or FrontendCode.Close or FrontendCode.Describe or FrontendCode.Flush:
                    break;
                case FrontendCode.Parse or FrontendCode.Bind:
                    hasParse = type == FrontendCode.Parse && body.Contains((byte)0);
                    parsedName = hasParse ? body[..body.IndexOf((byte)0)] : default;
                    var statementRoute = ClassifySql(type, RequestSql.Get(_session, type, body), messages);
                    // The following statements are part of the transaction that begins here.
                    if (_beginsBlock || statementRoute != RouteReason.Standby)
                        return statementRoute;
                    route = statementRoute;
                    break;
                default:
                    return RouteReason.Write;
            }
        }

        return RouteReason.Write;
    }

    /// <summary>
    /// The next request declares its transaction read-only, by a SET TRANSACTION and nothing else, and in a way that
    /// standbys support.
    /// </summary>
    /// <param name="rest">A cursor at the start of the request.</param>
    internal static bool DeclaresReadOnly(ClientSession session, MessageCursor rest) =>
        rest.TryRead(out var type, out var body)
        && TransactionStart.ParseSet(RequestSql.Get(session, type, body)) is { IsReadOnly: true, IsSerializable: false }
        && TrySkipToExecute(type, ref rest);

    /// <summary>
    /// Skips the further messages for a statement of the extended protocol. False if the client does not run it now.
    /// </summary>
    private static bool TrySkipToExecute(FrontendCode type, ref MessageCursor rest)
    {
        while (type is FrontendCode.Parse or FrontendCode.Bind or FrontendCode.Describe)
        {
            if (!rest.TryRead(out type, out _))
                return false;
        }

        return type is FrontendCode.Query or FrontendCode.Execute;
    }

    /// <param name="rest">The input after the message that has the text.</param>
    private RouteReason ClassifySql(FrontendCode type, ReadOnlySpan<byte> sql, MessageCursor rest)
    {
        var wantsStandby = _settings.WantsStandby;
        // Most texts begin with SELECT. They have no hint, and begin no transaction.
        var isSelect = ReadRoutingScan.IsSelect(sql);
        if (!isSelect)
        {
            if (sql.IsEmpty || WalPositionRequest.Matches(sql))
                return RouteReason.Write;
            sql = ReadRoutingScan.SkipLeadingComments(sql, out var hint);
            wantsStandby = hint ?? wantsStandby;
        }

        if (wantsStandby == false)
            return RouteReason.Hint;
        if (!isSelect && TransactionStart.Parse(sql) is { } transactionStart)
        {
            _beginsBlock = true;
            return (transactionStart.IsSerializable && !_usesFollowerReads) || _isSerializable || _router.NeedsPrimary
                    ? RouteReason.Transaction
                : transactionStart.IsReadOnly ?? (_settings.IsReadOnly || wantsStandby == true) ? RouteReason.Standby
                : ClassifyUndeclared(type, transactionStart, rest);
        }

        if (_isSerializable)
            return RouteReason.Transaction;
        // If the client declares that it only reads, the standby enforces that.
        var analysis = _session.PeekRequest().Analyze(sql);
        if (_settings.IsReadOnly || wantsStandby == true)
            return analysis.IsPlain && !analysis.NeedsPrimary(includeHostDependent: wantsStandby != true)
                ? RouteReason.Standby
                : RouteReason.Function;

        if (_config.Mode != ReadsMode.Statement || !(isSelect || analysis.HasAny(SqlTraits.Query)))
            return RouteReason.Write;

        if (!analysis.IsStandbyRead)
            return RouteReason.Function;

        return _router.Standbys.RejectedReads.Contains(sql) ? RouteReason.Rejected : RouteReason.Standby;
    }

    /// <summary>
    /// The route of a transaction that its next statement may declare read-only. That statement may have arrived too.
    /// </summary>
    private RouteReason ClassifyUndeclared(FrontendCode type, TransactionStart transactionStart, MessageCursor rest)
    {
        if (!TrySkipToExecute(type, ref rest))
            return RouteReason.Transaction;
        var isWholeRequest = type == FrontendCode.Query;
        var afterSync = rest;
        if (!isWholeRequest && afterSync.TryRead(out var nextType, out _) && nextType == FrontendCode.Sync)
        {
            isWholeRequest = true;
            rest = afterSync;
        }

        if (DeclaresReadOnly(_session, rest))
            return RouteReason.Standby;
        _undeclaredTransaction = isWholeRequest ? transactionStart : null;
        return RouteReason.Transaction;
    }
}
