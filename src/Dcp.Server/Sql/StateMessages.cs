using Dcp.Wire;

namespace Dcp.Server.Sql;

/// <summary>
/// The errors for rejected statements, and the words in SHOW CLIENTS for state that keeps a client on its server.
/// </summary>
internal static class StateMessages
{
    private static readonly (StateEffects Effect, string Label, string Feature, string Alternative)[] s_kinds =
    [
        (StateEffects.Settings, "settings", "session-level SET", "SET LOCAL or set_config(..., true) in a transaction"),
        (
            StateEffects.UnknownSettingName,
            "custom setting",
            "session-level set_config",
            "set_config(..., true) in a transaction"
        ),
        (StateEffects.PreparedTransaction, "prepared transaction", "PREPARE TRANSACTION", "a direct connection"),
        (StateEffects.Listens, "listen", "LISTEN", "a direct connection"),
        (StateEffects.Prepares, "prepared", "PREPARE", "the driver's prepared statements"),
        (StateEffects.TempObjects, "temporary table", "a temporary table", "a regular table"),
        (StateEffects.AdvisoryLocks, "advisory lock", "a session-level advisory lock", "pg_advisory_xact_lock"),
        (StateEffects.HeldCursors, "cursor with hold", "a cursor WITH HOLD", "a cursor WITHOUT HOLD in a transaction"),
        (
            StateEffects.NotRestorable,
            "function",
            "a function that changes the session permanently",
            "a direct connection"
        ),
    ];

    internal static ErrorFields CreateRejection(StateEffects effects)
    {
        var (_, _, feature, alternative) = Array.Find(s_kinds, kind => (kind.Effect & effects) != 0);
        return ErrorFields.Create(
            "ERROR",
            SqlState.FeatureNotSupported,
            $"{feature} is not allowed on a shared server connection (transaction_state = refuse)",
            "It would affect the next clients that use the server connection instead of this one.",
            $"Use {alternative}, or set transaction_state = follow or pin for this database or user "
                + "in dcp's configuration."
        );
    }

    /// <summary>The words, separated by commas; empty if there are none.</summary>
    internal static string Describe(StateEffects effects) =>
        string.Join(", ", s_kinds.Where(kind => (kind.Effect & effects) != 0).Select(kind => kind.Label));
}
