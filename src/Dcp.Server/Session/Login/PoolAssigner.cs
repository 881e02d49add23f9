using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a client its pool after its login, and the settings that the configuration has for it. On the client's
/// reactor.
/// </summary>
internal static class PoolAssigner
{
    /// <summary>
    /// Also replaces the client's names with the strings that all clients of its database and user share.
    /// </summary>
    internal static void Assign(ClientSession session, Database database)
    {
        var registry = session.Host.Registry;
        var entry = database.Config;
        var account = registry.GetAccount(entry.User ?? session.UserName);
        var pool = session.Host.Pools.Join(database, account);
        pool.RefreshCredentials(entry.User is null ? session.Identity.ScramKeys : null);
        var user = account.Name == session.UserName ? account.Name : session.UserName;
        session.SetIdentity(session.Identity with { Database = database.Name, User = user });
        session.AssignPool(pool, registry.Config.GetSettings(entry, user));
        StatementTimer.Configure(session);
    }
}
