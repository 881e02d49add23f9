using System.Runtime.CompilerServices;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Asks the <see cref="ChangeDetector"/> after a transaction that may have run stored code. After a change, the lease's
/// texts are analyzed again before its server has another client. Without a current catalog, they count as unreadable
/// code. One for each client that has needed it.
/// </summary>
internal sealed class ChangeCheck(ClientSession session) : AppendedQuery
{
    /// <summary>The traits of a read that runs stored code.</summary>
    private const SqlTraits StoredCode = SqlTraits.RunsUserCode | SqlTraits.ReadsStoredQuery;

    private const SqlTraits CheckedTraits = StoredCode | SqlTraits.UsesSequence | SqlTraits.CalledCodeWrites;

    internal static readonly Statement Statement = OwnCall.Define("changes", ChangeCounters.Sql);

    /// <summary>The schema of the oldest analysis that is not verified; null if there is none.</summary>
    private SchemaEffects? _analyzedWith;
    private SqlTraits _traits;
    private bool _hasNewDoubt;

    /// <summary>False for a sample of plain reads, which is not worth a round trip or a state query.</summary>
    internal bool IsRequired { get; private set; }

    /// <summary>The lease has to wait for <see cref="ReviewAsync"/>.</summary>
    internal bool NeedsReview { get; private set; }

    /// <summary>The only reason for a state query is a check that was not possible, as on a new server.</summary>
    internal bool IsPrecaution { get; private set; }

    internal bool IsDue => _analyzedWith is not null && !IsSent && !NeedsReview;

    internal bool HasRunStoredCode => (_traits & StoredCode) != 0;

    private SchemaCache Schema => session.Pool!.Database.Schema;

    private ChangeDetector Detector => session.Lease.ActiveServer.Detector;

    /// <summary>The statement writes, calls a user's function, or reads a view or a table with a policy.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool IsRequiredFor(in SqlAnalysis analysis) =>
        analysis.HasAny(CheckedTraits) || (analysis.AllEffects & StateEffects.Unknown) != 0;

    /// <summary>A plain table may become a view or get a policy, so some of its reads are checked too.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool IsSample(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<byte> sql) =>
        session.Reactor.Now >= session.Pool!.Database.Schema.LeaseRefresh.NextSampleAt
        && TryTakeSample(session, analysis, sql);

    /// <summary>Records a statement that <see cref="IsRequiredFor"/> or <see cref="IsSample"/> has chosen.</summary>
    /// <param name="sql">Empty if the text is unknown.</param>
    internal void Record(in SqlAnalysis analysis, ReadOnlySpan<byte> sql)
    {
        var (server, schema, isRequired) = (session.Lease.ActiveServer, session.SchemaEffects, IsRequiredFor(analysis));
        if (_analyzedWith is null)
        {
            // Without a catalog, all statements are unreadable. Only a first one can show what a write's trigger does.
            var isWrite =
                (analysis.Traits & (SqlTraits.Dml | SqlTraits.Query)) == SqlTraits.Dml
                || analysis.HasAny(SqlTraits.CopiesIn);
            if (!PoolFreshness.AppliesTo(server) || !(schema.HasCatalog || (Schema.IsLoading && isWrite)))
                return;

            var canAsk = schema.HasCatalog && !server.Detector.IsBlind;
            if (!canAsk && !isRequired)
                return;

            (_analyzedWith, NeedsReview) = (schema, !canAsk);
            server.Detector.Texts.Clear();
        }
        else if (NeedsReview && schema.HasCatalog && !server.Detector.IsBlind)
        {
            NeedsReview = false;
        }

        (IsRequired, _traits) = (IsRequired || isRequired, _traits | analysis.Traits);
        server.Detector.Texts.Add(sql, session.LexerRules);
    }

    /// <param name="sharesBatch">The state probe follows, and its reader calls <see cref="CompleteWith"/>.</param>
    internal void Send(ServerConnection server, bool sharesBatch)
    {
        server.Detector.OnSent();
        Send(server, Statement, endsBatch: !sharesBatch);
    }

    /// <summary>Takes the check's row from the result of the batch that it shares with the state probe.</summary>
    internal void CompleteWith(ServerConnection server, ServerQueryResult result)
    {
        if (!IsSent)
            return;

        var counters = ChangeCounters.Parse(result.Rows.FirstOrDefault());
        if (counters is not null)
            _hasNewDoubt |= server.Detector.OnRow(counters);
        Complete(server, counters is null ? result.Error : null);
    }

    /// <summary>The row of an abandoned query counts too.</summary>
    internal override void OnInternalRow(ReadOnlySpan<byte> body) =>
        _hasNewDoubt |= Detector.OnRow(ChangeCounters.Parse(body));

    /// <summary>Records what the lease has really done. The server is in sync, and may be lost afterward.</summary>
    internal async Task ReviewAsync(ServerConnection server)
    {
        var (tracker, detector) = (session.StateTracker!, server.Detector);
        NotificationRelay.EnsureReader(session, server);

        // While reads of the catalog fail, a scan could cost a mere writer its connection.
        var hasCalled = (_traits & SqlTraits.RunsUserCode) != 0;
        var mayScan = hasCalled || !Schema.NeedsRetry;
        var effects = await detector.CatchUpAsync(mayScan);
        await ServerQuery.ReadNotificationsAsync(server);
        var (schema, neededCapture) = (Schema.Effects, tracker.NeedsCapture);
        if (IsRequired && effects != StateEffects.None)
        {
            // A hidden effect of some new function would otherwise pin every writer, and the function's author.
            tracker.OnCodeChanged(hasCalled ? effects : StateEffects.Unknown, mayScan ? detector.UnknownCalls : []);
        }

        if (schema != _analyzedWith)
            AnalyzeAgain(tracker, detector.Texts, schema);

        var isPrecaution = !neededCapture && !detector.HasReportedChange && schema == _analyzedWith;
        Clear();
        IsPrecaution = isPrecaution;
    }

    /// <summary>Forgets the lease's statements. True if they needed a check, and were not verified.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool Clear() => (_analyzedWith is not null || IsPrecaution) && Reset();

    protected override void OnSkipped(ServerConnection server) => server.Detector.OnSkipped();

    protected override void OnCompleted(ServerConnection server, ErrorFields? error)
    {
        server.Detector.OnAnswered(error);
        var hasDoubt = (IsRequired || _hasNewDoubt) && !server.Detector.IsCurrent;

        // The schema is read last, because the refresh that ends a doubt has replaced it before.
        NeedsReview = hasDoubt || Schema.Effects != _analyzedWith;
        if (!NeedsReview)
            Clear();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool TryTakeSample(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<byte> sql)
    {
        // A pipeline takes its sample behind all of its reads.
        if (
            session.Lease.ActiveServer.Pipeline is not null
            || !analysis.HasAny(SqlTraits.Query)
            || !(Contains(sql, "from"u8) || Contains(sql, "table"u8))
        )
            return false;

        session.Pool!.Database.Schema.LeaseRefresh.OnSampled(session.Reactor);
        return true;
    }

    private static bool Contains(ReadOnlySpan<byte> sql, ReadOnlySpan<byte> word)
    {
        for (var i = 0; i <= sql.Length - word.Length; i++)
        {
            if ((sql[i] | 0x20) == word[0] && Ascii.EqualsIgnoreCase(sql.Slice(i, word.Length), word))
                return true;
        }

        return false;
    }

    private bool Reset()
    {
        var isUnverified = IsRequired;
        (_analyzedWith, _traits) = (null, SqlTraits.None);
        IsRequired = NeedsReview = IsPrecaution = _hasNewDoubt = false;
        Abandon();
        return isUnverified;
    }

    private void AnalyzeAgain(SessionStateTracker tracker, LeaseTexts texts, SchemaEffects schema)
    {
        var effects = texts.IsIncomplete ? StateEffects.Unknown | schema.GetGainedEffects(_analyzedWith!) : default;
        var mayWrite = texts.IsIncomplete;
        foreach (var analysis in texts.Analyze(schema))
        {
            effects |= analysis.IndirectEffects | tracker.GetExecutedEffects(analysis);
            mayWrite |= analysis.MayAdvanceSequence;
            CompiledCode.Record(session, analysis, analysis.AllEffects);
            if (analysis.Details is not { } details)
                continue;

            TaintTracker.OnCodeRun(session, details);
            foreach (var name in details.SettingsChangedByCode)
                effects |= session.RecordSettingUse(name) ? default : StateEffects.UnknownSettingName;
        }

        // A client with a seed has it read after each transaction, which may have replaced the server's already.
        if (tracker.Seed is not null)
            effects &= ~StateEffects.NotObservable;

        // The transaction has ended, so its steps are lost, and only a full state query shows its effects.
        const StateEffects unobservable = SchemaCache.HiddenEffects | StateEffects.NotObservable;
        if ((effects & ~StateEffects.Transient) != 0)
            tracker.OnCodeChanged(StateEffects.Unknown | (effects & unobservable), []);
        else if (mayWrite)
            tracker.OnCodeChanged(StateEffects.None, []);
    }
}
