namespace Dcp.Server.Sql;

/// <summary>
/// Everything that dcp knows about a text. Sessions, prepared statements, reads and retries use this analysis, and do
/// not search texts themselves. A text is harmless only if that is proven: whatever cannot be read is
/// <see cref="StateEffects.Unknown"/>. The analysis of a harmless text needs no memory.
/// </summary>
/// <param name="Effects">The effects of the text's own statements.</param>
/// <param name="IndirectEffects">The effects of the code that they may run: functions, triggers, views, DO
/// blocks.</param>
internal readonly record struct SqlAnalysis(
    StateEffects Effects,
    StateEffects IndirectEffects,
    SqlTraits Traits,
    SqlDetails? Details = null
)
{
    /// <summary>The analysis of a text that is too long to be read.</summary>
    internal static SqlAnalysis TooLong { get; } = CreateUnknown("is too long to analyze");

    /// <summary>The analysis of a function call message.</summary>
    internal static SqlAnalysis FunctionCall { get; } = CreateUnknown("calls a function by OID");

    internal StateEffects AllEffects => Effects | IndirectEffects;

    internal bool IsTooLong => ReferenceEquals(Details, TooLong.Details);

    /// <summary>One everyday statement that leaves nothing in its session, and needs no feature of dcp.</summary>
    internal bool IsPlain =>
        (Traits & (SqlTraits.Ordinary | SqlTraits.SignalsBackend)) == SqlTraits.Ordinary && AllEffects == 0;

    /// <summary>A plain statement that any standby can answer.</summary>
    internal bool IsStandbyRead =>
        IsPlain && (Traits & (SqlTraits.Query | SqlTraits.RequiresPrimary)) == SqlTraits.Query;

    /// <summary>Settings may return to their defaults: RESET, DISCARD ALL, SET TO DEFAULT.</summary>
    internal bool MayReset => Details is { MayReset: true };

    /// <summary>The code that the text runs may reset settings, which no command tag shows.</summary>
    internal bool CodeMayReset => (IndirectEffects & (StateEffects.Resets | StateEffects.AnySetting)) != 0;

    /// <summary>A statement begins or ends a transaction block or a savepoint. Drivers count those.</summary>
    internal bool ControlsTransaction =>
        HasAny(SqlTraits.UsesSavepoint)
        || (
            Details is { } details
            && Array.Exists(details.Steps, step =>
                step.Kind is StepKind.Begin or StepKind.End or StepKind.RollbackToSavepoint
            )
        );

    /// <summary>Each statement of the text only changes a setting, the session or the transaction.</summary>
    internal bool HasOnlySteps =>
        Details is { EndsWithStep: true, LateStepCount: 0, Steps: var steps }
        && !Array.Exists(steps, static step => step.IsUncertain || step.Kind == StepKind.Prepare);

    internal bool BeginsOrEndsTransaction => LeavesBlockOpen is not null;

    /// <summary>The text leaves a transaction block open; null if it neither begins nor ends one.</summary>
    internal bool? LeavesBlockOpen
    {
        get
        {
            bool? isOpen = null;
            foreach (ref readonly var step in Steps)
                isOpen = step.Kind is StepKind.Begin or StepKind.End ? step.Kind == StepKind.Begin : isOpen;
            return isOpen;
        }
    }

    /// <summary>A failed transaction accepts the text only if it begins with a rollback or a commit.</summary>
    internal bool MayLeaveFailure =>
        Details
            is { HasStatementBeforeSteps: false, Steps: [{ Kind: StepKind.End or StepKind.RollbackToSavepoint }, ..] };

    internal bool MayAdvanceSequence => HasAny(SqlTraits.CallsVolatile) || HasWritingCode;

    /// <summary>The text or the code that it reaches writes, or is unknown.</summary>
    internal bool HasWritingCode =>
        HasAny(SqlTraits.UsesSequence | SqlTraits.CalledCodeWrites) || (AllEffects & StateEffects.Unknown) != 0;

    internal ReadOnlySpan<SessionStep> Steps => Details is null ? default : Details.Steps;

    /// <summary>Names of prepared statements in the text.</summary>
    internal StatementReference[] StatementReferences => Details is null ? [] : Details.StatementReferences;

    /// <inheritdoc cref="SqlDetails.DeallocatedNames"/>
    internal byte[][] DeallocatedNames => Details is null ? [] : Details.DeallocatedNames;

    /// <summary>Even in a read-only transaction, a standby may give the text another result than the primary.</summary>
    /// <param name="includeHostDependent">Also counts results that describe the host itself.</param>
    internal bool NeedsPrimary(bool includeHostDependent) =>
        HasAny(
            SqlTraits.UsesAdvisoryLock
                | SqlTraits.SignalsBackend
                | (includeHostDependent ? SqlTraits.HostDependent : SqlTraits.None)
        )
        || (AllEffects & ~StateEffects.StandbySafe) != 0;

    internal bool HasAny(SqlTraits traits) => (Traits & traits) != 0;

    /// <summary>The text or its code may pass a computed value for this setting to set_config.</summary>
    internal bool MayCompute(string name) =>
        HasAny(SqlTraits.SetsComputedValue)
        && (Computes(name) || (AllEffects & (StateEffects.AnySetting | StateEffects.UnknownSettingName)) != 0);

    /// <summary>As <see cref="MayCompute"/>, and the setting's name is not computed.</summary>
    internal bool Computes(string name)
    {
        foreach (ref readonly var step in Steps)
        {
            if (step.Value == default && step.Name.Text is { } stepName && SettingNames.AreEqual(stepName, name))
                return true;
        }

        return Details?.SettingsChangedByCode.Contains(name, StringComparer.OrdinalIgnoreCase) == true;
    }

    /// <summary>Reads a text.</summary>
    /// <param name="sql">The body of a Query, or the part of a Parse's body after the name.</param>
    /// <param name="schema">The functions, views and tables of the database.</param>
    internal static SqlAnalysis Analyze(ReadOnlySpan<byte> sql, LexerRules rules, SchemaEffects schema)
    {
        if (
            QuickScan.TryAnalyze(sql, rules, schema, out var analysis)
            || schema.AnalysisCache.TryFind(sql, rules, out analysis)
        )
            return analysis;

        analysis = SqlAnalyzer.Analyze(sql, rules, schema);
        if (schema.IsForObserving)
            analysis = ObservedAnalysis.From(analysis, sql, rules);
        schema.AnalysisCache.Add(sql, rules, analysis);
        return analysis;
    }

    private static SqlAnalysis CreateUnknown(string reason) =>
        new(
            StateEffects.Unknown,
            StateEffects.None,
            SqlTraits.RequiresPrimary | SqlTraits.UsesSequence,
            new SqlDetails
            {
                StateCause = new StateCause(StoredFingerprint.Unknown, reason),
                Libraries = LibraryNames.Unknown,
            }
        );
}
