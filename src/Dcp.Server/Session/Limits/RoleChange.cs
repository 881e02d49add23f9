using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Finds the clients that a change of an entry's user has not reached, because a client keeps the pool of its login. A
/// reload only counts them, so that a mistyped name disconnects no client.
/// </summary>
internal static class RoleChange
{
    /// <summary>On the session's reactor.</summary>
    internal static bool HasOldRole(ClientSession session) =>
        session.Pool is { } pool && pool.User.Name != (pool.Database.Config.User ?? session.UserName);

    /// <summary>Counts these clients for the operator; null if there is none. Any thread.</summary>
    internal static async Task<string?> DescribeAsync(SessionHost host) =>
        (await host.CollectAsync(HasOldRole)).Count(hasOldRole => hasOldRole) is > 0 and var count
            ? $"an entry's user has changed, but the old role still applies to {Plural.Format(count, "client")}; "
                + "RECONNECT disconnects such clients between transactions"
            : null;

    /// <summary>Disconnects each of these clients between two calls. Any thread.</summary>
    internal static Task DisconnectAsync(SessionHost host, IReadOnlySet<Pool> pools) =>
        PlannedDisconnect.OrderAllAsync(host, StopRequest.RoleChanged, session =>
            HasOldRole(session) && pools.Contains(session.Pool!)
        );
}
