using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Predicts from its statements which state a client has, where <see cref="SessionStateCapture"/> would ask the server.
/// It sees no results, so it assumes that every statement succeeds and gets its lock. On the client's reactor.
/// </summary>
internal sealed class StatePredictor(ClientSession session, ObservedApplication application)
{
    /// <summary>The number of objects of each kind that pin the client.</summary>
    private readonly Dictionary<SessionStateKind, long> _held = [];

    internal ObservedApplication Application { get; set; } = application;

    /// <summary>The last value that the client has given application_name; null if there was none.</summary>
    internal string? ApplicationName { get; private set; }

    internal bool IsPinned => _held.Count > 0;

    /// <summary>Records the effects of a text's own statements, which do not depend on the catalog.</summary>
    /// <param name="bind">The body of its Bind; empty if there is none.</param>
    internal void RecordText(in SqlAnalysis analysis, ReadOnlySpan<byte> sql, ReadOnlySpan<byte> bind)
    {
        var effects = analysis.Effects;
        SqlLexer firstWord = new(sql, session.LexerRules);
        firstWord.Read();
        if ((effects & StateEffects.ReleasesState) != 0 && !analysis.HasAny(SqlTraits.LocallyAnswerable))
            RecordRelease(analysis, firstWord);

        if ((effects & StateEffects.Deallocates) != 0)
            _held.Remove(SessionStateKind.ClockPrepare);
        foreach (ref readonly var step in analysis.Steps)
            RecordStep(step, sql, bind);

        if ((effects & StateEffects.TempObjects) != 0 && EndsWithTransaction(firstWord))
            effects &= ~StateEffects.TempObjects;

        // The steps have shown the settings, with the values of their parameters.
        if (!analysis.Steps.IsEmpty)
            effects &= ~StateEffects.UnknownSettingName;

        Record(effects, sql, (effects & StateEffects.Unknown) != 0 ? analysis.Details?.StateCause?.Reason : null);
    }

    /// <summary>Records the effects of the functions, triggers and other code that a text may run.</summary>
    /// <param name="analysis">An analysis with this catalog.</param>
    internal void RecordCalledCode(in SqlAnalysis analysis, ReadOnlySpan<byte> sql, SchemaEffects catalog)
    {
        var (effects, cause) = (analysis.IndirectEffects, analysis.Details?.StateCause?.Reason);
        if ((effects & StateEffects.ReleasesState) != 0 && analysis.HasAny(SqlTraits.UsesAdvisoryLock))
            Release(SessionStateKind.AdvisoryLock);

        // Any CREATE has this effect, but it rarely creates a temporary object.
        if (!analysis.HasAny(SqlTraits.NamesTempObject) || (analysis.Effects & StateEffects.TempObjects) != 0)
            effects &= ~StateEffects.TempObjects;

        foreach (var name in analysis.Details?.SettingsChangedByCode ?? [])
        {
            if (catalog.NeedsPrivilege(name) && session.ToClient.ReportedSuperuser != "on")
                Record(SessionStateKind.PrivilegedSetting, sql, cause, name);
            else
                RecordSetting(name, sql, cause);
        }

        Record(effects, sql, cause);
    }

    private void RecordStep(in SessionStep step, ReadOnlySpan<byte> sql, ReadOnlySpan<byte> bind)
    {
        switch (step.Kind)
        {
            case StepKind.DiscardAll:
                foreach (var kind in StateKinds.Find(StateEffects.AllSessionState))
                    _held.Remove(kind);
                break;
            case StepKind.UnlockAll:
                _held.Remove(SessionStateKind.AdvisoryLock);
                break;
            case StepKind.UnlistenAll:
                _held.Remove(SessionStateKind.UnsharedListen);
                break;
            case StepKind.ReleaseObjects when step.Tag == "CLOSE CURSOR ALL":
                _held.Remove(SessionStateKind.HeldCursor);
                break;
            case StepKind.ReleaseObjects:
                _held.Remove(SessionStateKind.TempObject);
                break;
            case StepKind.Set
                when SettingChange.From(step, bind, session.LexerRules)
                    is { IsLocal: not true, Kind: StepKind.Set } set:
                RecordSet(set, sql);
                break;
        }
    }

    private void RecordSet(in SettingChange set, ReadOnlySpan<byte> sql)
    {
        if (set.Name is null)
            Record(StateEffects.UnknownSettingName, sql, null);
        else if (set.Is(SettingNames.Tracing) && session.Lease.Server is { Dialect.HasSessionTracing: true })
            Record(StateEffects.NotRestorable, sql, null);
        else if (!set.Is(SettingNames.Seed))
            RecordSetting(set.Name, sql, null);

        if (set.Is("application_name"))
            ApplicationName = set.Value;
    }

    private void RecordSetting(string name, ReadOnlySpan<byte> sql, string? cause) =>
        Record(
            session.Reported[name] is null ? SessionStateKind.Setting : SessionStateKind.ReportedSetting,
            sql,
            cause,
            name.Length <= SettingReader.MaxNameLength ? name.ToLowerInvariant() : ""
        );

    /// <summary>A release counts before what the same text creates, as in DROP IF EXISTS and CREATE.</summary>
    private void RecordRelease(in SqlAnalysis analysis, scoped in SqlLexer firstWord)
    {
        if (analysis.HasAny(SqlTraits.UsesAdvisoryLock))
            Release(SessionStateKind.AdvisoryLock);
        else if (firstWord.Is("close"u8))
            Release(SessionStateKind.HeldCursor);
        else if (firstWord.Is("drop"u8))
            Release(SessionStateKind.TempObject);
    }

    private void Record(StateEffects effects, ReadOnlySpan<byte> sql, string? cause)
    {
        const StateEffects certainPins = StateKinds.Immovable | StateEffects.UnknownSettingName | StateKinds.Permanent;
        const StateEffects anySetting = StateEffects.AnySetting | StateEffects.Settings;
        foreach (var kind in (effects & certainPins) == 0 ? [] : StateKinds.Find(effects & certainPins))
            Record(kind, sql, cause);
        if ((effects & StateEffects.ReadsCurrval) != 0)
            Record(SessionStateKind.SequenceValue, sql, cause);
        if ((effects & StateEffects.NotObservable) != 0)
            Record(SessionStateKind.Seed, sql, cause);

        if ((effects & (anySetting | StateEffects.UnknownSettingName)) == anySetting)
            Record(SessionStateKind.Setting, sql, cause);

        if ((effects & StateEffects.Listens) != 0)
        {
            var isShared = NotificationRelay.CanShareListens(session.Pool!.Database.Config);
            Record(isShared ? SessionStateKind.Listen : SessionStateKind.UnsharedListen, sql, cause);
        }

        if ((effects & StateEffects.Prepares) != 0)
        {
            var usesClock = (ParseDependencyScan.Find(sql, session.LexerRules) & ParseDependencies.Clock) != 0;
            Record(usesClock ? SessionStateKind.ClockPrepare : SessionStateKind.SqlPrepare, sql, cause);
        }

        if ((effects & StateKinds.Permanent) != 0)
            return;
        if ((effects & (StateEffects.NotResettable | StateEffects.ExtensionState)) != 0)
            Record(SessionStateKind.Extension, sql, cause);
        else if ((effects & StateEffects.Unknown) != 0)
            Record(SessionStateKind.Unknown, sql, cause, cause ?? "");
    }

    private void Record(SessionStateKind kind, ReadOnlySpan<byte> sql, string? cause, string name = "")
    {
        if (StateKinds.Get(kind).Outcome == StateOutcome.Pin)
            _held[kind] = _held.GetValueOrDefault(kind) + 1;
        Application.Record(kind, sql, cause, name);
    }

    private void Release(SessionStateKind kind)
    {
        if (_held.Remove(kind, out var count) && count > 1)
            _held[kind] = count - 1;
    }

    /// <summary>The text is one statement, and has ON COMMIT DROP.</summary>
    private static bool EndsWithTransaction(SqlLexer lexer)
    {
        var isDropped = false;
        for (; !lexer.IsStatementEnd; lexer.Read())
            isDropped |= lexer.Is("commit"u8) && lexer.IsFollowedBy("drop"u8);
        return isDropped && !lexer.Read();
    }
}
