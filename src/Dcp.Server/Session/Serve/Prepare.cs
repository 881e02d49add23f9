using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a newly linked server the state of its client's session: settings and role, statements prepared by SQL, and
/// channels. The client's request waits meanwhile, because otherwise it could run with the wrong settings. This takes a
/// round trip, so it is only for the cases that a <see cref="Prelude"/> cannot handle.
/// </summary>
internal static class Prepare
{
    private const int MaxRejected = 100;

    /// <summary>
    /// Client and server already have the same state. Equal sets are replaced by one object, which makes the next
    /// comparison fast.
    /// </summary>
    internal static bool IsDone(ClientSession session, ServerConnection server)
    {
        if (server.Dirt != Dirt.None || server.Pool.Database.SignsIdentity || session.IsBetweenHosts)
            return false;
        if (session.RoleChosenAt > server.RoleSetAt || LacksNames(session, server))
            return false;
        if (
            ReferenceEquals(session.Overrides, server.Overrides)
            && ReferenceEquals(session.Prepared, server.Prepared)
            && ReferenceEquals(session.Channels, server.Channels)
        )
            return true;
        if (
            !session.Overrides.Matches(server.Overrides)
            || !server.Prepared.Serves(session.Prepared)
            || !session.Channels.Matches(server.Channels)
        )
            return false;
        session.Overrides = server.Overrides = ParameterValues.Common(session.Overrides, server.Overrides);
        server.Channels = session.Channels;
        return true;
    }

    /// <summary>The client has used custom settings that may not be defined on this server.</summary>
    internal static bool LacksNames(ClientSession session, ServerConnection server) =>
        (session.DefinedNames & ~server.DefinedNames) != 0;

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
        var (error, failed) = await RestoreSettingsAsync(session, server);
        if (error is null && SignedIdentity.Of(session, server) is { } identity)
            error = await identity.SendAsync(server);

        if (error is not null || !server.IsQuiet)
            return GiveUp(session, server, error, failed);
        session.Lease.Lost = 0;
        if (!server.Prepared.Serves(session.Prepared))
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

    /// <summary>
    /// Removes other clients' statements. Unlike DEALLOCATE, a Close cannot fail if one is already gone.
    /// </summary>
    internal static async Task<ErrorFields?> RemoveTextsAsync(ServerConnection server, PreparedTexts wanted)
    {
        foreach (var name in server.Prepared.Unwanted(wanted))
            StatementLoans.Close(server, Encoding.UTF8.GetBytes(name));

        return server.Replies.IsBusy ? await ServerQuery.SyncAsync(server) : null;
    }

    private static async Task<(ErrorFields? Error, RestoreStep? Failed)> RestoreSettingsAsync(
        ClientSession session,
        ServerConnection server
    )
    {
        var rechecks = session.Waiter.InLogin || session.RoleChosenAt > server.RoleSetAt;
        session.Counters.Restores += session.Overrides.Matches(server.Overrides) ? 0 : 1;
        var (error, failed) = await SettingsRestore.RunAsync(server, session.Overrides, rechecks);
        while (error is not null && failed is { Sql: null, Name: { } name } && IsRejectedByLibrary(server, name, error))
        {
            Drop(session, server.Pool, name, error);
            (error, failed) = await SettingsRestore.RunAsync(server, session.Overrides, rechecks);
        }

        if (error is not null)
            return (error, failed);

        session.Overrides = server.Overrides;
        if (LacksNames(session, server) && server.Replies.Status == TransactionStatus.Idle)
        {
            foreach (
                var name in session.Pool!.Database.Effects.Custom.NamesOf(session.DefinedNames & ~server.DefinedNames)
            )
                await server.Defaults.DefineAsync(name);

            server.DefinedNames |= session.DefinedNames;
        }

        server.OwesReports |= !ReferenceEquals(session.Reported, server.Reported);
        return (null, null);
    }

    /// <summary>
    /// A library that another client has loaded rejects a value that a new session accepts. When PostgreSQL loads that
    /// library in a session, it drops the value with a warning.
    /// </summary>
    private static bool IsRejectedByLibrary(ServerConnection server, string name, ErrorFields error) =>
        server is { IsUsable: true, Dialect.HasLoadableModules: true }
        && server.Pool.Database.Effects.Names.IsPlaceholder(name)
        && error.SqlState
            is SqlState.InvalidName
                or SqlState.CannotChangeParameter
                or SqlState.InvalidParameterValue
                or SqlState.InsufficientPrivilege
        && server.HasServed;

    private static void Drop(ClientSession session, Pool pool, string name, ErrorFields error)
    {
        if (pool.Rejected.Count < MaxRejected)
            pool.Rejected = pool.Rejected.With(name, session.Overrides[name]!);

        if (session.AtLogin.Overrides[name] == session.Overrides[name])
            session.AtLogin = session.AtLogin with { Overrides = session.AtLogin.Overrides.Without(name) };

        session.Overrides = session.Overrides.Without(name);
        session.DefinedNames &= ~pool.Database.Effects.Custom.BitOf(name);
        if (!session.Waiter.InLogin)
            BackendMessages.WriteNoticeResponse(
                session.Connection,
                ErrorFields.Create("WARNING", error.SqlState, error.Message, error.Detail, error.Hint)
            );
    }

    /// <summary>Removes the server's dirt. Null if it is clean now; otherwise as <see cref="RunAsync"/>.</summary>
    private static async Task<bool?> CleanAsync(ClientSession session, ServerConnection server)
    {
        var keepsSequences = (server.Dirt & Dirt.Sequences) == 0;
        if (await Cleaning.RunAsync(server, keepsSequences) is not { } error)
        {
            server.Link(session.Id, session.RequestedAt);
            return null;
        }

        return TryAnotherServer(session, $"session could not be reset: {error.Message}", server.Connection!.IsAlive)
            || session.Lease.Break("session could not be reset", error);
    }

    /// <summary>Handles a refused setting or a lost server, whose state is now uncertain.</summary>
    private static bool GiveUp(ClientSession session, ServerConnection server, ErrorFields? error, RestoreStep? failed)
    {
        const string reason = "invalid server parameter";
        var lease = session.Lease;
        var isFree = server.Replies.Status == TransactionStatus.Idle && (lease.IsUnused || !session.KeepsServer);
        if (error?.SqlState == SqlState.QueryCanceled && isFree && !session.Waiter.InLogin)
        {
            // The cancel request was meant for the client's own request, which no server has begun.
            lease.Discard(reason);
            Serve.Refuse(session);
            return true;
        }

        // Only the client's own values are its own fault. The other steps remove those of earlier clients.
        var isLost = !server.Connection!.IsAlive || error?.SqlState == SqlState.AdminShutdown;
        var isOthers =
            failed is { Sql: not null }
            || (failed?.Name is { } name && server.HasUsedTemporary && SettingNames.Is(name, SettingNames.TempBuffers));
        return (
                isFree
                && (isLost || isOthers)
                && TryAnotherServer(session, error?.Message ?? ServerConnection.Crashed, !isLost)
            ) || lease.Break(reason, error);
    }

    /// <summary>Closes a server that has received nothing of the client's request. False after too many.</summary>
    /// <param name="isSpoiled">The server is alive, but earlier clients have made it useless for this one.</param>
    internal static bool TryAnotherServer(ClientSession session, string reason, bool isSpoiled)
    {
        if (++session.Lease.Lost >= (isSpoiled ? Lease.MaxSpoiled : Lease.MostLost))
            return false;

        if (session.Waiter.InLogin)
            session.Lease.Discard(reason);
        else
            Serve.LeaveServer(session, reason);

        return true;
    }

    /// <summary>
    /// Makes the server prepare the statements that the client has prepared by SQL, each with the settings that it had
    /// then, and remove any others. A statement that cannot be prepared now is tried again with the next lease.
    /// </summary>
    private static async Task<ErrorFields?> PrepareTextsAsync(ClientSession session, ServerConnection server)
    {
        if (await RemoveTextsAsync(server, session.Prepared) is { } error)
            return error;

        List<PreparedText> prepared = [];
        foreach (var text in session.Prepared.All)
        {
            if (server.Prepared.Find(text.Name) is { } present && present.Serves(text))
            {
                prepared.Add(present);
                continue;
            }

            var scope = session
                .Overrides.Where(name => !PreparedText.DependsOn(name))
                .WithAll(ParameterValues.Of(text.Scope));
            var refusal = (await SettingsRestore.RunAsync(server, scope)).Error
                ?? await ServerQuery.RunAsync(server, text.Sql);
            if (refusal is null)
                prepared.Add(text with { PreparedAt = LogicalClock.Next() });
            else if (!server.IsUsable)
                return refusal;
            else
                text.Error = ErrorFields.Create(
                    "ERROR",
                    refusal.SqlState,
                    refusal.Message,
                    refusal.Detail,
                    refusal.Hint
                );
        }

        server.Prepared = PreparedTexts.Of(prepared);
        server.OwesReports = true;
        return (await SettingsRestore.RunAsync(server, session.Overrides)).Error;
    }
}
