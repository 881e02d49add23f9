using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>One kind of state that an application uses, and its fate today and in transaction pooling.</summary>
/// <param name="CanLeak">The state can reach other clients today.</param>
/// <param name="Detail">The outcome in a sentence, and the way to a better one.</param>
internal sealed record StateAdvice(
    ObservedApplication Application,
    StateUse Use,
    string Label,
    bool CanLeak,
    StateOutcome Outcome,
    string Detail
)
{
    internal string OutcomeLabel =>
        Outcome switch
        {
            StateOutcome.Limit => "limit",
            StateOutcome.Pin => "pin",
            StateOutcome.Query => "query",
            _ => "follow",
        };

    /// <param name="pool">The settings of the application's pool.</param>
    /// <param name="isUntracked">The pool has, or can get, shared servers with state that dcp does not track.</param>
    internal static StateAdvice For(
        ObservedApplication application,
        StateUse use,
        PoolerSettings pool,
        bool isUntracked
    )
    {
        var (label, outcome, detail, _) = StateKinds.Get(use.Kind);
        if (use is { Kind: not SessionStateKind.Unknown, Name.Length: > 0 })
            label += $" {Printable.Sanitize(use.Name)}";
        return new(application, use, label, CanReachOthers(use.Kind, pool, isUntracked), outcome, detail);
    }

    private static bool CanReachOthers(SessionStateKind kind, PoolerSettings pool, bool isUntracked)
    {
        var isSession = pool.PoolMode == PoolMode.Session && !isUntracked;
        if (kind == SessionStateKind.NamedStatement && !isSession && pool.MaxPreparedStatements > 0)
            return false;

        if (!isSession && !isUntracked)
            return kind is SessionStateKind.NamedStatement;

        var isReset = pool.ServerResetQuery.Length > 0 && (isSession || pool.ServerResetQueryAlways);
        return kind switch
        {
            SessionStateKind.ReportedSetting => false,
            // Not even DISCARD ALL removes these.
            SessionStateKind.Permanent or SessionStateKind.Extension or SessionStateKind.Seed => true,
            _ => !isReset,
        };
    }
}
