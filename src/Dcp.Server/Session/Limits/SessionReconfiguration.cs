using Dcp.Server.Config;

namespace Dcp.Server.Session;

/// <summary>
/// Applies a changed configuration to connected clients, as PgBouncer does. On the session's reactor.
/// </summary>
internal static class SessionReconfiguration
{
    internal static void Apply(ClientSession session)
    {
        if (session.Pool is not { } pool)
            return;
        session.Reconfigure(session.Host.Registry.Config.GetSettings(pool.Database.Config, session.UserName));
        StatementTimer.Configure(session);
        if (session.State != ClientState.Login && !session.Waiter.IsInLogin)
            session.EnsureReadRouter(isNewClient: false);
    }
}
