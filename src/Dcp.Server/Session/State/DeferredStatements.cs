using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The statements that a client runs without their texts: those that it has prepared by SQL, and by a Parse that is not
/// tracked. An EXECUTE or an Execute message counts as running all of them.
/// </summary>
internal struct DeferredStatements
{
    /// <summary>Those that were prepared by SQL in this lease, and are not captured yet.</summary>
    private (StateEffects Effects, CalledFunctions? Calls) _uncaptured;

    internal StateEffects UntrackedEffects { get; private set; }

    /// <summary>The functions of the untracked statements that this lease has parsed.</summary>
    internal CalledFunctions? UntrackedCalls { get; private set; }

    /// <summary>A statement that was prepared by SQL cannot prepare others.</summary>
    internal void OnPrepare(in SqlAnalysis analysis) =>
        _uncaptured = (
            _uncaptured.Effects | (GetEffects(analysis) & ~StateEffects.Prepares),
            CalledFunctions.Union(_uncaptured.Calls, analysis.Details?.Calls)
        );

    internal void OnUntrackedParse(in SqlAnalysis analysis)
    {
        UntrackedEffects |= GetEffects(analysis);
        UntrackedCalls = CalledFunctions.Union(UntrackedCalls, analysis.Details?.Calls);
    }

    internal void OnCaptured() => _uncaptured = default;

    internal void EndLease() => UntrackedCalls = null;

    /// <summary>The effects and calls of the statements that a text may execute by name.</summary>
    internal readonly (StateEffects Effects, CalledFunctions? Calls) GetExecuted(
        ClientSession session,
        in SqlAnalysis analysis
    )
    {
        var (effects, calls) = (analysis.AllEffects & StateEffects.Executes) == 0 ? default : GetPrepared(session);
        foreach (var (name, isPrepare) in analysis.StatementReferences)
        {
            if (!isPrepare && session.TrackedStatements?.GetAnalysis(name) is { } executed)
                (effects, calls) = (
                    effects | executed.AllEffects,
                    CalledFunctions.Union(calls, executed.Details?.Calls)
                );
        }

        return (effects, calls);
    }

    /// <summary>The effects and calls of all statements that the client has prepared by SQL.</summary>
    internal readonly (StateEffects Effects, CalledFunctions? Calls) GetPrepared(ClientSession session)
    {
        var schema = session.Pool!.Database.Schema.Effects;
        var (effects, calls) = session.SqlPrepared.Analyze(session.Reported.Rules, schema, GetEffects);
        return (
            StateEffects.Executes | _uncaptured.Effects | (effects & ~StateEffects.Prepares),
            CalledFunctions.Union(_uncaptured.Calls, calls)
        );
    }

    /// <summary>
    /// The effects of SQL that runs at an unknown time, so that its individual steps cannot be tracked.
    /// </summary>
    private static StateEffects GetEffects(SqlAnalysis analysis)
    {
        var changesSettings =
            (analysis.AllEffects & (StateEffects.Settings | StateEffects.Resets | StateEffects.Discards)) != 0;
        return changesSettings
            ? analysis.AllEffects | StateEffects.AnySetting | StateEffects.ChangesScope
            : analysis.AllEffects;
    }
}
