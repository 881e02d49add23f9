using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Server.Diagnostics;

/// <summary>The treatment of session state with <c>transaction_state = follow</c>.</summary>
internal enum StateOutcome
{
    /// <summary>The state meets one of the limits in docs/transaction-pooling.md.</summary>
    Limit,
    Pin,

    /// <summary>Only the server can tell, so dcp asks it after each use.</summary>
    Query,
    Follow,
}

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
    private const string Restored = "dcp restores it on each server connection.";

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
        var (label, outcome, detail) = Describe(use.Kind);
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

    private static (string Label, StateOutcome Outcome, string Detail) Describe(SessionStateKind kind) =>
        kind switch
        {
            SessionStateKind.Setting or SessionStateKind.ReportedSetting => ("setting", StateOutcome.Follow, Restored),
            SessionStateKind.NamedStatement => ("prepared statement", StateOutcome.Follow, Restored),
            SessionStateKind.SqlPrepare => ("PREPARE", StateOutcome.Follow, Restored),
            SessionStateKind.Listen => ("LISTEN", StateOutcome.Follow, "Listeners share one more server connection."),
            SessionStateKind.Unknown => (
                "unknown code",
                StateOutcome.Query,
                "Each call costs a state query and a reset, and pins the client if it leaves a lock or a temporary "
                    + "table. If it leaves nothing, add the function to harmless_functions."
            ),
            SessionStateKind.Extension => (
                "extension state",
                StateOutcome.Limit,
                "The state ends with its transaction."
            ),
            SessionStateKind.Seed => ("random seed", StateOutcome.Limit, "The seed ends with its transaction."),
            SessionStateKind.SequenceValue => (
                "sequence value",
                StateOutcome.Limit,
                "currval and lastval can fail in a later transaction than the write. Use RETURNING."
            ),
            SessionStateKind.TempObject => Pin("temporary table", "it drops the table. ON COMMIT DROP avoids that"),
            SessionStateKind.AdvisoryLock => Pin("advisory lock", "it unlocks. pg_advisory_xact_lock avoids that"),
            SessionStateKind.HeldCursor => Pin("cursor with hold", "it closes the cursor"),
            SessionStateKind.PrivilegedSetting => Pin("privileged setting", "the setting is back at its default"),
            SessionStateKind.ComputedSetting => Pin("setting with a computed name", "DISCARD ALL"),
            SessionStateKind.ClockPrepare => Pin("PREPARE with the time", "DEALLOCATE"),
            SessionStateKind.UnsharedListen => Pin("LISTEN", "UNLISTEN. target_session_attrs=read-write avoids that"),
            _ => Pin("permanent change", "it disconnects"),
        };

    private static (string, StateOutcome, string) Pin(string label, string until) =>
        (label, StateOutcome.Pin, $"The client keeps its server connection until {until}.");
}
