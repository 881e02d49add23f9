using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Finds the clients that a change of pool_mode or transaction_state has not reached. They keep the modes of their login,
/// because their sessions may have state that dcp has not tracked.
/// </summary>
internal static class ModeChange
{
    /// <summary>On the session's reactor.</summary>
    internal static bool HasOldMode(ClientSession session) =>
        session
            is {
                Pool.Settings.PoolMode: var mode,
                Settings.SessionStateMode: var stateMode,
                Identity.Replication.IsEnabled: false
            }
        && (session.Mode != mode || (mode != PoolMode.Session && session.Assignment.StateMode != stateMode));

    /// <summary>Counts them for the operator; null if there is none. Any thread.</summary>
    internal static async Task<string?> DescribeAsync(SessionHost host) =>
        (await host.CollectAsync(HasOldMode)).Count(hasOldMode => hasOldMode) is > 0 and var count
            ? $"the old pool_mode or transaction_state still applies to {Plural.Format(count, "client")}; "
                + "RECONNECT_CLIENTS makes clients connect again"
            : null;

    internal static async Task LogAsync(SessionHost host)
    {
        if (await DescribeAsync(host) is { } text)
            host.Log.Note(text);
    }
}
