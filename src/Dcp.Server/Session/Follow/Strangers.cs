using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// Clients of different logins that share servers may be hostile to each other. A server that passes between them is
/// always cleaned, whatever their texts said. With server_clean_always, that holds for all clients.
/// </summary>
internal static class Strangers
{
    /// <summary>Notes the next client of a server, and marks the server if its last one was a stranger.</summary>
    internal static void Separate(ClientSession session, ServerConnection server)
    {
        var identity = session.Identity;
        var login = (server.Pool.Database.SignsIdentity ? SignedIdentity.Of(session, server)?.Name : null)
            ?? identity.User;
        var isOther = server.LastLogin != login;
        if (
            server.LastLogin is not null
            && (isOther || (server.Pool.IsAlwaysCleaned && server.LastClient != session.Id))
        )
            server.Dirt = Dirt.All;

        server.LastClient = session.Id;
        if (isOther)
            server.LastLogin = login;
    }
}
