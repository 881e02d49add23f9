using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Finds the clients that a change of pool_mode or transaction_state has not reached. They keep the modes of their
/// login, because their sessions may have state that dcp has not tracked.
/// </summary>
internal static class ModeChange
{
    /// <summary>On the session's reactor.</summary>
    internal static bool HasOldMode(ClientSession session) =>
        session is { Pool.Settings.PoolMode: var mode, Settings.SessionStateMode: var stateMode }
        && !session.Identity.Replication.IsEnabled
        && (session.Mode != mode || (mode != PoolMode.Session && session.Assignment.StateMode != stateMode));

    /// <summary>
    /// Switches a client in session pooling that has had no server yet. It has no state, and would otherwise keep one
    /// of the new pool's few servers. On the session's reactor.
    /// </summary>
    internal static void ApplyIfUnused(ClientSession session, PoolerSettings settings)
    {
        if (session is not { CanChangeMode: true, Pool: { } pool } || !HasOldMode(session))
            return;
        session.ChangeModes(pool.Settings.PoolMode, settings.SessionStateMode);
        session.InvalidateRequest();
        InitialSettings.Register(session);
    }

    /// <summary>Tells the operator how many clients keep an old mode, role or connect_query. Any thread.</summary>
    internal static async Task<List<string>> DescribeAsync(SessionHost host)
    {
        List<string> notices = [];
        if ((await host.CollectAsync(HasOldMode)).Count(hasOldMode => hasOldMode) is > 0 and var count)
            notices.Add(
                $"the old pool_mode or transaction_state still applies to {Plural.Format(count, "client")}; "
                    + "RECONNECT_CLIENTS makes clients connect again"
            );
        if (await RoleChange.DescribeAsync(host) is { } roleNotice)
            notices.Add(roleNotice);
        if (await ConnectQueryChange.DescribeAsync(host) is { } queryNotice)
            notices.Add(queryNotice);
        return notices;
    }

    internal static async Task LogAsync(SessionHost host)
    {
        foreach (var text in await DescribeAsync(host))
            host.Log.Note(text);
    }
}
