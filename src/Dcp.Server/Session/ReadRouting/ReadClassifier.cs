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
        var route = classifier.Classify(session.PeekRequest().Statements);
        // A client that listens must see the changes that a notification is about, and no standby accepts its LISTEN.
        if (!session.Channels.IsEmpty)
            return route == RouteReason.Standby ? RouteReason.Hint : route;
        (undeclaredTransaction, beginsBlock) = (classifier._undeclaredTransaction, classifier._beginsBlock);
        return route;
    }

    /// <summary>
    /// Checks all statements of a batch, up to its Sync. Without the Sync, the rest of the batch is unknown.
    /// </summary>
    private RouteReason Classify(StatementCursor statement)
    {
        var route = RouteReason.Write;
        while (statement.Read())
        {
            if (statement.Type == FrontendCode.Query && route == RouteReason.Standby)
                return RouteReason.Write;
            route = statement.BindsListed ? route : ClassifySql(statement);

            // The following statements are part of the transaction that begins here.
            if (_beginsBlock || route != RouteReason.Standby)
                return route;
        }

        return statement.HasEnded ? route : RouteReason.Write;
    }

    /// <summary>
    /// The next request declares its transaction read-only, by a SET TRANSACTION and nothing else, and in a way that
    /// standbys support.
    /// </summary>
    /// <param name="statement">A cursor at the start of the request.</param>
    internal static bool DeclaresReadOnly(StatementCursor statement) =>
        statement.Read()
        && TransactionStart.ParseSet(statement.Sql) is { IsReadOnly: true, IsSerializable: false }
        && statement.TrySkipExecution();

    private RouteReason ClassifySql(StatementCursor statement)
    {
        var sql = statement.Sql;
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
                : ClassifyUndeclared(transactionStart, statement);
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
    private RouteReason ClassifyUndeclared(TransactionStart transactionStart, StatementCursor statement)
    {
        if (!statement.TrySkipExecution())
            return RouteReason.Transaction;
        if (DeclaresReadOnly(new(_session, statement.Remaining)))
            return RouteReason.Standby;
        _undeclaredTransaction = statement.HasEnded ? transactionStart : null;
        return RouteReason.Transaction;
    }
}
