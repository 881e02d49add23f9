using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a newly linked server the state of its client's session: settings and role, statements prepared by SQL, and
/// channels. The client's request waits meanwhile, because otherwise it could run with the wrong settings. This takes a
/// round trip, so it is only for the cases that a <see cref="Prelude"/> cannot handle.
/// </summary>
internal static class Prepare
{
    /// <summary>
    /// Client and server already have the same state. Equal sets are replaced by one object, which makes the next
    /// comparison fast.
    /// </summary>
    internal static bool IsDone(ClientSession session, ServerConnection server)
    {
        if (server.Dirt != Dirt.None || server.Pool.Database.SignsIdentity || session.IsBetweenHosts)
            return false;
        if (session.StartupValues?.IsHidden(server, session.Parameters) == true)
            return false;
        if (
            ReferenceEquals(session.Parameters, server.Parameters)
            && ReferenceEquals(session.Prepared, server.Prepared)
            && ReferenceEquals(session.Channels, server.Channels)
        )
            return true;
        if (
            !session.Parameters.Matches(server.Parameters)
            || !session.Prepared.Matches(server.Prepared)
            || !session.Channels.Matches(server.Channels)
        )
            return false;
        session.Parameters = server.Parameters = ParameterValues.Common(session.Parameters, server.Parameters);
        session.Prepared = server.Prepared;
        server.Channels = session.Channels;
        return true;
    }

    /// <summary>
    /// Prepares the server. True also if the server was given up before it received anything of the client. False if
    /// the session has ended.
    /// </summary>
    internal static async Task<bool> RunAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        session.Lease.Prelude?.End();
        if (server.Dirt != Dirt.None && await CleanAsync(session, server) is { } isAlive)
            return isAlive;

        if (session.Moving is { } move)
            return await move.ArriveAsync(session);

        server.Notified = session.KeepsServer ? Listening.Reader(session, isNew: false) : null;
        var wanted = session.Parameters;
        // A value that the client has set to the database's default must look as if it had been set, whichever client
        // had the server before.
        var present = session.StartupValues is { } values
            ? values.WithoutHidden(server, wanted, server.Parameters)
            : server.Parameters;
        var changes = wanted.ChangesFrom(present);
        if (changes.Length > 0 && server is { InRecovery: true, Replies.Status: TransactionStatus.Idle })
            changes = TargetRole.ForStandby(changes);

        var error = changes.Length > 0 ? await ServerQuery.RunAsync(server, changes) : null;
        session.Counters.Restores += changes.Length > 0 ? 1 : 0;
        if (error is null && SignedIdentity.Of(session, server) is { } identity)
            error = await identity.SendAsync(server);

        if (error is not null || !server.IsQuiet)
            return GiveUp(session, server, error);
        session.Lease.Lost = 0;
        Apply(session, server, wanted);
        if (!session.Prepared.Matches(server.Prepared))
        {
            error = await PrepareTextsAsync(session, server);
            if (error is not null)
                return session.Lease.Break("could not prepare a client's statements", error);
        }

        if (!IsListening(session, server))
        {
            error = await ServerQuery.RunAsync(server, server.Channels.ChangeTo(session.Channels));
            if (error is not null)
                return session.Lease.Break("could not listen on a client's channels", error);
            server.Channels = session.Channels;
        }

        if (session.Reads is { Moved: { } moved })
        {
            if (!await moved.BeginAsync(session, server))
                return false;
            if (session.Lease.Server is null)
                return true;
        }

        Listening.Attend(session, server);
        return true;
    }

    /// <summary>The server listens to the client's channels, or the client keeps the server because of them.</summary>
    internal static bool IsListening(ClientSession session, ServerConnection server) =>
        ReferenceEquals(session.Channels, server.Channels)
        || session.Channels.Matches(server.Channels)
        || (session.FollowedState is { Pins: var holds } && (holds & StateEffects.Listens) != 0);

    /// <summary>Removes the server's dirt. Null if it is clean now; otherwise as <see cref="RunAsync"/>.</summary>
    private static async Task<bool?> CleanAsync(ClientSession session, ServerConnection server)
    {
        var keepsSequences = (server.Dirt & Dirt.Sequences) == 0;
        if (await Cleaning.RunAsync(server, keepsSequences) is not { } error)
        {
            server.Link(session.Id, session.RequestedAt);
            return null;
        }

        if (session.Waiter.InLogin || ++session.Lease.Lost >= Lease.MostLost)
            return session.Lease.Break("session could not be reset", error);

        Serve.LeaveServer(session, $"session could not be reset: {error.Message}");
        return true;
    }

    /// <summary>Handles a refused setting or a lost server, whose state is now uncertain.</summary>
    private static bool GiveUp(ClientSession session, ServerConnection server, ErrorFields? error)
    {
        const string reason = "invalid server parameter";
        var isFree = server.Replies.Status == TransactionStatus.Idle && !session.Waiter.InLogin;
        var isLost = !server.Connection!.IsAlive || error?.SqlState == SqlState.AdminShutdown;
        if (isFree && isLost && !session.KeepsServer && ++session.Lease.Lost < Lease.MostLost)
        {
            // Nothing of the client's request has been sent, so another server can run it.
            Serve.LeaveServer(session, error?.Message ?? ServerConnection.Crashed);
            return true;
        }

        if (error?.SqlState != SqlState.QueryCanceled || !isFree || session.FollowedState is { IsPinned: true })
            return session.Lease.Break(reason, error);
        // The cancel request was meant for the client's own request, which no server has begun.
        session.Lease.Discard(reason);
        Serve.Refuse(session);
        return true;
    }

    /// <summary>
    /// Takes over the settings. The server reports some in its own spelling; the others are known only from the
    /// statement that set them.
    /// </summary>
    private static void Apply(ClientSession session, ServerConnection server, ParameterValues wanted)
    {
        foreach (var (name, _) in server.Parameters.Items)
        {
            if (wanted[name] is null)
                server.Parameters = server.Parameters.Without(name);
        }

        foreach (var (name, value) in wanted.Items)
        {
            if (!server.IsReported(name))
                server.Parameters = server.Parameters.With(name, value);
        }

        session.Parameters = server.Parameters;
    }

    /// <summary>
    /// Makes the server prepare the statements that the client has prepared by SQL, and remove any others. A statement
    /// that can no longer be prepared is left out. EXECUTE then fails, as it would without a pooler for another reason.
    /// </summary>
    private static async Task<ErrorFields?> PrepareTextsAsync(ClientSession session, ServerConnection server)
    {
        var wanted = session.Prepared;
        HashSet<string> missing = [];
        var removal = server.Prepared.Removal(wanted);
        if (removal.Length > 0 && await ServerQuery.RunAsync(server, removal) is { } error)
            return error;
        foreach (var (name, text) in wanted.Items)
        {
            if (server.Prepared[name] == text || await ServerQuery.RunAsync(server, text) is not { } refusal)
                continue;
            if (!server.IsUsable)
                return refusal;
            missing.Add(name);
        }

        server.Prepared = missing.Count == 0 ? wanted : wanted.Without(missing.Contains);
        return null;
    }
}
