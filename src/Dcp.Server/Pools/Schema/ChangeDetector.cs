using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Knows whether one server may run code that the catalog's copy lacks, from its <see cref="ChangeCounters"/>. A
/// backend reports each change only once, so the doubt lasts until a later refresh has ended. On the server's reactor.
/// </summary>
internal sealed class ChangeDetector(ServerConnection server)
{
    private static readonly ErrorFields s_notCounting = ErrorFields.Error(
        SqlState.FeatureNotSupported,
        "the scan counters do not count, as with track_counts = off"
    );

    private ServerOrigin? _loginOrigin;
    private HostCode? _host;
    private ChangeCounters? _last;

    /// <summary>The <see cref="LogicalClock"/> at the last report of a change that the server may have run.</summary>
    private long _changedAt = LogicalClock.Next();

    /// <summary>The same for a changed relation, which matters only once the server loads one; 0 for none.</summary>
    private long _relationChangedAt;

    /// <summary>Names the last report of a changed function that the copy may lack; 0 if there is none.</summary>
    private long _functionsVersion;
    private int _unansweredCount;
    private bool _hasFailedProof;

    /// <summary>The first reading, which shares the round trip of the <see cref="HostQuery"/>.</summary>
    internal static QueryPart LoginPart { get; } =
        new(
            "change check",
            "Each write, call and read of a view counts as unreadable code, and costs two more queries.",
            ChangeCounters.SqlWithProof
        );

    internal LeaseTexts Texts => field ??= new();

    /// <summary>The server's own origin is recorded only after the catalog's first read.</summary>
    internal ServerOrigin? Origin => server.Origin ?? _loginOrigin;

    internal HostCode Host => Origin is null ? Refresh.FindHost(server) : _host ??= Refresh.FindHost(server);

    /// <summary>The copy has the server's code. On a standby, a newer copy can end that.</summary>
    internal bool IsCurrent
    {
        get
        {
            var isCurrent = Refresh.Covers(server, _changedAt);
            if (isCurrent)
                (_functionsVersion, HasReportedChange) = (0, false);
            return isCurrent;
        }
    }

    /// <summary>The doubt is due to a change, and not only to a reading that is missing.</summary>
    internal bool HasReportedChange { get; private set; }

    /// <summary>The server has reported a changed relation that the copy may lack.</summary>
    internal bool HasRelationDoubt => _relationChangedAt != 0;

    /// <summary>The server cannot report changes now.</summary>
    internal bool IsBlind => _hasFailedProof || HasRefusal;

    /// <summary>Stands for the functions that the copy may lack, so that their callers share a scan.</summary>
    internal UnknownCall[] UnknownCalls => _functionsVersion != 0 || IsBlind ? [new(0, "", _functionsVersion)] : [];

    private LeaseRefresh Refresh => server.Pool.Database.Schema.LeaseRefresh;

    private bool HasRefusal =>
        server.Pool.Database.Refusals.Find(LoginPart, server.Pool.User.Name, server.Reactor.Now, server.Target)
            is not null;

    /// <summary>A new backend reports no earlier change, so only a later refresh counts for it.</summary>
    internal void OnLogin(string?[]? row, HostFacts? facts)
    {
        _loginOrigin = facts is null ? null : ServerOrigin.From(facts.StartTime, facts.DatabaseId, facts.SystemId);
        if (row is not { Length: 2 * ChangeCounters.ColumnCount })
            return;

        var (proof, first) = (
            ChangeCounters.Parse(row[..ChangeCounters.ColumnCount]),
            ChangeCounters.Parse(row[ChangeCounters.ColumnCount..])
        );
        _hasFailedProof =
            first is { IsCounting: true } && proof is not { HasRelationChanged: true, HasFunctionChanged: true };
        Record(first, followsClient: false);
    }

    internal void OnSent() => _unansweredCount++;

    /// <summary>Records that the database has not begun the query.</summary>
    internal void OnSkipped() => _unansweredCount--;

    /// <summary>True if the reading raises a new doubt.</summary>
    internal bool OnRow(ChangeCounters? counters)
    {
        _unansweredCount--;
        return Record(counters, followsClient: true);
    }

    /// <summary>Ends a series of queries. A row that has not arrived may have had a report.</summary>
    internal void OnAnswered(ErrorFields? error)
    {
        if (error is { IsTransient: false, SqlState: ['4', '2', ..] or ['0', 'A', ..] })
            Refuse(error);
        if (_unansweredCount != 0)
            Record(null, followsClient: true);
        _unansweredCount = 0;
    }

    /// <summary>Refreshes the copy if the budget allows it, or if a scan finds an effect that no probe shows.</summary>
    /// <returns>The effects that the server's code may have beyond the copy's.</returns>
    internal async Task<StateEffects> CatchUpAsync(bool mayScan)
    {
        if (_hasFailedProof && !HasRefusal)
            Refuse(s_notCounting);
        if (IsBlind || IsCurrent)
            return IsBlind ? StateEffects.Unknown : StateEffects.None;

        var hasRun = await Refresh.TryRunAsync(server, _changedAt, ignoresBudget: false);
        var hiddenEffects =
            mayScan && !IsCurrent && UnknownCalls is [_, ..] calls
                ? await server.Pool.Database.Schema.Scanner.FindHiddenEffectsAsync(server, calls)
                : StateEffects.None;
        if (hiddenEffects != StateEffects.None && !hasRun)
            hasRun = await Refresh.TryRunAsync(server, _changedAt, ignoresBudget: true);
        var effects = IsCurrent ? StateEffects.None : StateEffects.Unknown | hiddenEffects;
        await ServerQuery.ReadNotificationsAsync(server);
        if (!hasRun || effects != StateEffects.None || !server.IsUsable)
            return effects;

        // The refresh's own scans would look like a loaded relation.
        var result = await ServerQuery.QueryAsync(server, OwnTransaction.Isolate(ChangeCounters.Sql));
        Record(ChangeCounters.Parse(result.Rows.FirstOrDefault()), followsClient: false);
        return StateEffects.None;
    }

    private bool Record(ChangeCounters? counters, bool followsClient)
    {
        var last = _last;
        _last = counters is { IsCounting: true } ? counters : null;
        if (counters is { IsCounting: false })
            Refuse(s_notCounting);

        if (last is null || _last is not { HasFunctionChanged: false } current)
        {
            _changedAt = _functionsVersion = LogicalClock.Next();
            HasReportedChange |= last is not null && _last is not null;
            return true;
        }

        if (current.HasRelationChanged)
            _relationChangedAt = LogicalClock.Next();
        else if (_relationChangedAt != 0 && Refresh.Covers(server, _relationChangedAt))
            _relationChangedAt = 0;
        if (_relationChangedAt <= _changedAt || !followsClient || !current.MayHaveLoadedSince(last.Value))
            return false;

        (_changedAt, HasReportedChange) = (_relationChangedAt, true);
        return true;
    }

    private void Refuse(ErrorFields error) =>
        server.Pool.Database.Refusals.Add(
            new(LoginPart, server.Pool.User.Name, server.Target, error.Message),
            server.Reactor.Clock
        );
}
