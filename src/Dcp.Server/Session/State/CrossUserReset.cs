using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// Clients of different logins that share servers may be hostile to each other. A server that passes between them is
/// always reset, whatever their texts said. With server_clean_always, that holds for all clients.
/// </summary>
internal static class CrossUserReset
{
    /// <summary>Records the next client of a server, and marks the server if its last one had another login.</summary>
    internal static void OnServerLinked(ClientSession session, ServerConnection server)
    {
        var identity = session.Identity;
        var login = (server.Pool.Database.SignsIdentity ? SignedIdentity.GetOrCreate(session, server)?.Name : null)
            ?? identity.User;
        var isOtherLogin = server.LastLogin != login;
        if (
            server.LastLogin is not null
            && (isOtherLogin || (server.Pool.ResetsBetweenClients && server.LastClientId != session.Id))
        )
            server.DirtyState = DirtyState.All;

        server.LastClientId = session.Id;
        if (isOtherLogin)
            server.LastLogin = login;
    }
}
