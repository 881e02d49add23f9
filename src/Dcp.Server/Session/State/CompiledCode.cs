using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Keeps the plans and function bodies that a backend has compiled for one client from clients for which they would
/// differ. DISCARD PLANS removes the plans. Nothing removes a compiled PL/pgSQL function, so its server is replaced.
/// </summary>
internal static class CompiledCode
{
    /// <summary>Records a statement that is about to be sent.</summary>
    /// <param name="effects">Its effects, with those of the client's temporary objects.</param>
    internal static void Record(ClientSession session, in SqlAnalysis analysis, StateEffects effects)
    {
        var server = session.Lease.Server!;
        var mayCallAnything = (effects & (StateEffects.Unknown | StateEffects.Executes)) != 0;
        var traits = analysis.Traits | (mayCallAnything ? session.Pool!.Database.Schema.Effects.CompiledTraits : 0);
        if ((traits & SqlTraits.PutsSessionInPlan) != 0)
            server.Residue.OnSessionInPlans();

        if ((traits & SqlTraits.PutsTimeInPlan) != 0)
        {
            server.Residue.OnTimeInPlans(session.Parameters);
            CheckPlanSettings(session, server);
        }

        if ((traits & SqlTraits.ResolvesTypesOnce) == 0)
            return;

        var transactionValues = session.SettingLog.ScopeValues;
        var scope = GetScope(session.Overrides.WithAll(transactionValues));
        var isKnown =
            (effects & StateEffects.ChangesScope) == 0
            && analysis.Details?.Steps.Any(MayChangeScope) != true
            && (
                (session.StateTracker!.PendingEffects & StateEffects.ChangesScope) == 0
                || transactionValues[SettingNames.SearchPath] is not null
            );
        server.Residue.OnTypesResolved(
            isKnown && (server.Residue.TypeScope ?? scope) == scope ? scope : new(null, null, session.Id)
        );
    }

    /// <summary>Marks the server's plans for discarding if this client may read their dates differently.</summary>
    internal static void CheckPlanSettings(ClientSession session, ServerConnection server)
    {
        var (planSettings, own) = (server.Residue.PlanSettings!, session.Parameters);
        var differs = session.StateTracker!.MayChangeLiteralSettings;
        foreach (var name in ReferenceEquals(planSettings, own) ? [] : SettingNames.LiteralSettings)
            differs |= planSettings[name] != own[name];

        if (differs)
            server.Residue.OnSessionInPlans();
    }

    /// <summary>The client would have resolved the types as a server has.</summary>
    internal static bool CanUse(ClientSession session, TypeScope scope)
    {
        // A client that has chosen its path for one transaction probably does so for the next.
        var localPath = session.StateTracker!.LastLocalSearchPath;
        var values = localPath is null ? session.Overrides : session.Overrides.With(SettingNames.SearchPath, localPath);
        return scope.ClientId == session.Id || scope == GetScope(values);
    }

    /// <summary>Closes a server that has received nothing of the client. False if the session has ended.</summary>
    internal static bool ReplaceServer(ClientSession session) =>
        SessionSync.TryAnotherServer(session, CloseReason.NotResettable, isTainted: true)
        || session.Lease.Fail(CloseReason.NotResettable, null);

    private static bool MayChangeScope(SessionStep step) =>
        step.Kind is StepKind.Set or StepKind.Reset or StepKind.ResetAll
        && (step.Name.Text is not { } name || SettingNames.AffectsNameLookup(name));

    private static TypeScope GetScope(ParameterValues values)
    {
        var path = values[SettingNames.SearchPath];
        var role = values[SettingNames.Role] ?? values[SettingNames.SessionAuthorization];
        return new(path, path?.Contains("$user", StringComparison.Ordinal) == false ? null : role);
    }
}
