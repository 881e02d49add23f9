using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The whole session of a client that keeps its server, in CockroachDB's own format: all settings, including hidden and
/// custom ones, and all prepared statements. dcp reads it when the server is to be closed because its node drains or
/// has too many connections, and gives it to the next server when the client sends a request. Meanwhile the client has
/// no server.
/// </summary>
/// <param name="State">The session, in hexadecimal.</param>
/// <param name="IsRestricted">The server only returned it after allow_unsafe_internals was set.</param>
internal sealed record SessionMove(string State, bool IsRestricted)
{
    /// <summary>
    /// Returns the session, or NULL if it is too long to be kept: half a megabyte, with its prepared statements.
    /// </summary>
    private const string Serialize =
        "SELECT CASE WHEN length(s)<500000 THEN encode(s,'hex') END FROM (SELECT crdb_internal.serialize_session() AS s) AS t";

    private const string AskForAccess = "SET allow_unsafe_internals = true";
    private const string GiveAccessBack = "RESET allow_unsafe_internals";

    /// <summary>The client can now leave its server, which is to be closed.</summary>
    internal static bool IsDue(ClientSession session, ServerConnection server) =>
        server.CloseNeeded is not null
        && session.Pool!.Settings.MovesSessions
        && session.KeepsServer
        && server is { Dialect.CanMigrateSessions: true, IsUsable: true, Startup: null }
        && !ReferenceEquals(session.UnmovableServer, server);

    /// <summary>
    /// Reads the session and leaves the server. If the session cannot be read (a temporary table, an open cursor), the
    /// client keeps its server. False if the server was lost and the session has ended.
    /// </summary>
    internal static async Task<bool> LeaveAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        var reason = server.CloseNeeded!;
        // dcp's own prepared statements are not part of the session, and may already exist on the next server.
        server.CloseOldestStatements(limit: 0);
        var answer = await ServerQuery.SyncAsync(server) is { } lost
            ? new ServerAnswer { Error = lost }
            : await ServerQuery.AskAsync(server, Serialize);
        var isRestricted = answer.Error?.SqlState == SqlState.InsufficientPrivilege && server.IsUsable;
        if (isRestricted && await ServerQuery.RunAsync(server, AskForAccess) is null)
        {
            answer = await ServerQuery.AskAsync(server, Serialize);
            if (answer.Value is null && server.IsUsable)
                await ServerQuery.RunAsync(server, GiveAccessBack);
        }

        if (!server.IsUsable)
            return session.Lease.Break("lost during session migration", answer.Error);
        if (answer.Value is { Length: > 0 } state)
        {
            session.Moving = new SessionMove(state, isRestricted);
            session.Counters.SessionsMoved++;
            Serve.LeaveServer(session, $"{reason}: migrating the client's session");
            return true;
        }

        // A late cancel request says nothing about the session.
        if (answer.Error?.SqlState != SqlState.QueryCanceled)
        {
            session.UnmovableServer = server;
            session.Counters.SessionsKept++;
            session.Host.Log.SessionCannotMove(session.LogName, answer.Error?.Message ?? "session is too large");
        }

        return true;
    }

    /// <summary>
    /// Gives the session to the client's new server. True also if that server was lost first: another one will get it.
    /// False if the session has ended.
    /// </summary>
    internal async Task<bool> ArriveAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        // Statements that other clients prepared there by SQL would be in the way.
        var error = await Prepare.RemoveTextsAsync(server, PreparedTexts.Empty);
        if (IsRestricted)
            error ??= await ServerQuery.RunAsync(server, AskForAccess);
        error ??= await ServerQuery.RunAsync(
            server,
            $"SELECT crdb_internal.deserialize_session(decode('{State}','hex'))"
        );
        if (IsRestricted)
            error ??= await ServerQuery.RunAsync(server, GiveAccessBack);
        if (error is null && server.IsUsable)
        {
            session.Moving = null;
            session.Lease.Tried();
            (server.Overrides, server.Prepared) = (session.Overrides, session.Prepared);
            (server.Reported, server.RoleSetAt) = (session.Reported, LogicalClock.Next());
            return true;
        }

        var isLost = !server.Connection!.IsAlive || error?.SqlState == SqlState.AdminShutdown;
        if (!isLost || ++session.Lease.Lost >= Lease.MostLost)
            return session.Lease.Break("could not restore a migrated session", error);
        Serve.LeaveServer(session, error?.Message ?? ServerConnection.Crashed);
        return true;
    }
}
