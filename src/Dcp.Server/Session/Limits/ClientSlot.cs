using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's slot under max_db_client_connections and max_user_client_connections, held until it disconnects.
/// </summary>
internal sealed class ClientSlot(ConnectionLimit database)
{
    /// <summary>Reserves a slot for a client that has logged in. If none is free, the session ends.</summary>
    /// <param name="isExempt">Administrators count, but are accepted whatever the limits are.</param>
    internal static StepOutcome Acquire(
        ClientSession session,
        ConnectionLimit databaseLimit,
        PoolerSettings settings,
        bool isExempt
    )
    {
        if (!databaseLimit.TryAcquire(isExempt ? 0 : settings.MaxDbClientConnections))
            return Reject(session, "max_db_client_connections");
        if (
            !session.Host.Registry.UserClients.TryAcquire(
                session.UserName,
                isExempt ? 0 : settings.MaxUserClientConnections
            )
        )
        {
            databaseLimit.Release();
            return Reject(session, "max_user_client_connections");
        }

        session.HoldSlot(new ClientSlot(databaseLimit));
        return StepOutcome.Done;
    }

    internal void Release(ClientSession session)
    {
        session.Host.Registry.UserClients.Release(session.UserName);
        database.Release();
    }

    private static StepOutcome Reject(ClientSession session, string settingName) =>
        session.Fail(SqlState.TooManyConnections, $"client connections exceeded ({settingName})");
}
