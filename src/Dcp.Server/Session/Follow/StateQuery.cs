using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Settles the state of a session at the end of a transaction, if its statements may have changed it. Most changes are
/// known (<see cref="SettingLedger"/>). The server is asked for the rest, and its answer is then the state of both
/// client and server. The client already has its own answer; only its next request waits.
/// </summary>
internal static class StateQuery
{
    private const StateEffects Pinning = StateEffects.Temporary | StateEffects.Locks | StateEffects.Cursors;

    /// <summary>The effects that certainly are changes of settings.</summary>
    private const StateEffects OfSettings =
        StateEffects.Settings
        | StateEffects.Resets
        | StateEffects.Discards
        | StateEffects.HiddenName
        | StateEffects.AnySetting;

    /// <summary>The effects that a DISCARD ALL by itself is noted with.</summary>
    private const StateEffects OfDiscard = StateEffects.Discards | StateEffects.Resets | StateEffects.Rescopes;

    /// <summary>
    /// Sends the question behind a request that is about to be flushed, which saves its round trip. The request has to
    /// end outside of a transaction block.
    /// </summary>
    internal static void AskAhead(ClientSession session, ServerConnection server)
    {
        var plan = PlanOf(session, server);
        if (plan is { Question: { } question, IsPrepared: true } && server.Statements.Use(question.Statement))
        {
            ServerQuery.Write(server, question.Statement);
            session.Lease.AskedAhead = question;
        }
    }

    /// <summary>Settles the state. False if the session has ended; the server is then closed.</summary>
    internal static async ValueTask<bool> RunAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        var state = session.FollowedState!;
        var plan = PlanOf(session, server);
        var about = plan.About;
        var (answer, error) = (new StateAnswer([]), (ErrorFields?)null);
        if (plan.Question is not null || session.Lease.AskedAhead is not null || session.Subscription is not null)
        {
            server.Notified = Listening.Reader(session, isNew: true);
            (answer, error) = await AskAsync(session, server, plan);
        }

        if (error is null && state.TakeUnseenCall() && server is { IsUsable: true, IsCockroach: false })
            (plan, answer, error) = await WithNewNamesAsync(session, server, plan, answer);

        var hash = answer.Fingerprint;
        if (error is null && hash is not null && server.Pool.Listings.IsUnchanged(state.Cause, hash, server.Parameters))
            about &= ~StateEffects.Settings;
        else if (error is null && (about & StateEffects.Settings) != 0)
            error = await CompleteAsync(session, server, plan, answer);

        var isReset = plan.Asked is not null && state.Ledger is { IsReset: true };
        var seen = state.TakeSeen();
        var listens = StateEffects.None;
        if (
            error is null
            && server.IsUsable
            && state.Mode == TransactionState.Follow
            && (about & StateEffects.Listens) != 0
        )
            (listens, error) = await Listening.FollowAsync(session, server, ChannelSet.Of(answer.Channels));
        else
            session.Subscription?.Abort();

        // Without an answer, the state of the server is unknown, and the client's too.
        if (error is not null || !server.Replies.IsInSync || !server.Connection!.IsAlive)
            return GiveUp(session, server, error);

        // A client cannot keep what it has set there.
        if (server.Pool.Database.Config.Identity.Setting is { } signed)
            answer.Settings.Remove(signed);

        Listening.Attend(session, server);
        Apply(session, server, about, answer);
        if (hash is not null && (about & StateEffects.Settings) != 0)
            server.Pool.Listings.AddHash(state.Cause, hash, server.Parameters);

        session.StartupValues?.Given();
        var kept = state.Pins & ~about & ~(isReset ? StateEffects.HiddenName : StateEffects.None);
        var found = answer.Found | (seen & StateEffects.Keeps) | Hidden(session, seen, answer);
        state.Settle(seen, kept | found | Kept(session, about, answer) | listens);
        if (state is { IsPinned: true, Mode: TransactionState.Refuse })
            return await DropAsync(session, server);

        return !state.IsPinned || IsPrepared(session, server) || await Prepare.RunAsync(session);
    }

    /// <summary>Asks again if functions that dcp has not read name further custom settings.</summary>
    private static async Task<(Plan, StateAnswer, ErrorFields?)> WithNewNamesAsync(
        ClientSession session,
        ServerConnection server,
        Plan plan,
        StateAnswer answer
    )
    {
        await server.Pool.Database.Effects.GuessSettingsAsync(server);
        var again = PlanOf(session, server);
        if (!server.IsUsable || ReferenceEquals(again.Question, plan.Question))
            return (plan, answer, null);

        var (second, error) = await AskAsync(session, server, again);
        return (again, second, error);
    }

    /// <summary>Gives the answer all settings: from the ledger, or from a list if the answer leaves a doubt.</summary>
    private static async ValueTask<ErrorFields?> CompleteAsync(
        ClientSession session,
        ServerConnection server,
        Plan plan,
        StateAnswer answer
    )
    {
        if (plan.Asked is null && answer.Fingerprint is null)
            return null;

        var listings = server.Pool.Listings;
        List<(string Name, string Value)>? doubted = null;
        foreach (var name in server.IsCockroach ? [] : plan.Asked ?? [])
        {
            if (session.Parameters[name] is not null || !answer.Settings.TryGetValue(name, out var value))
                continue;

            var isSet = listings.IsSet(name, value);
            if (isSet is null)
                (doubted ??= []).Add((name, value));
            else if (isSet == false)
                answer.Settings.Remove(name);
        }

        if (plan.Asked is { } asked && doubted is null)
        {
            session.FollowedState!.Ledger!.Complete(answer, asked, server, session.Parameters);
            return null;
        }

        var (listed, error) = await AskSettingsAsync(session, server);
        answer.Settings.Clear();
        foreach (var (name, value) in listed.Settings)
            answer.Set(name, value);

        foreach (var (name, value) in error is null ? doubted ?? [] : [])
            listings.AddValue(name, value, listed.Settings.ContainsKey(name));

        return error;
    }

    private static Plan PlanOf(ClientSession session, ServerConnection server)
    {
        var state = session.FollowedState!;
        var seen = state.Seen;
        var about = About(seen, state.Pins);
        var isKnown =
            (seen & (StateEffects.Unknown | StateEffects.AnySetting)) == 0
            && state.Mode == TransactionState.Follow
            && state.Ledger is not null;
        var asked =
            (about & StateEffects.Settings) == 0 ? []
            : isKnown ? state.Ledger!.Unknown(server)
            : null;
        var parts = asked is null ? about : about & ~StateEffects.Settings;
        if (asked is [] && (seen & ~OfDiscard) == 0 && state.Ledger is { IsDiscarded: true })
            parts = StateEffects.None;

        if (parts == StateEffects.None && asked is [])
            return new Plan(about, asked, null, IsPrepared: false);

        // A client that can prepare any statement could replace the question, and hide what it leaves to another user.
        var mayBeReplaced =
            (seen & (StateEffects.Unknown | StateEffects.Prepares | StateEffects.Deallocates)) != 0
            && (session.UserName != server.Pool.User.Name || server.Pool.Database.SignsIdentity);
        var isPrepared = !mayBeReplaced && !server.IsCockroach && session.Host.Settings.MaxPreparedStatements > 0;
        var effects = server.Pool.Database.Effects;

        // Code that dcp cannot read rarely changes a setting, and a hash shows that.
        var isQuiet = asked is null && isPrepared && state.Mode == TransactionState.Follow && (seen & OfSettings) == 0;
        var hashed = isQuiet ? effects.Names.Settings : null;
        parts &= hashed is null ? parts : ~StateEffects.Settings;
        var names = asked ?? UnlistedSettings.Of(session, server);
        if (hashed is not null)
            names = [.. names.Union(server.Pool.Listings.OfModules)];

        return new Plan(about, asked, session.Host.Questions.Of(parts, names, server.IsCockroach, hashed), isPrepared);
    }

    /// <summary>
    /// Handles a question without an answer. If the database only refuses it, the client keeps its server, and nothing
    /// has to be known. Otherwise the session ends, and the result is false.
    /// </summary>
    private static bool GiveUp(ClientSession session, ServerConnection server, ErrorFields? error)
    {
        if (error is null || error.IsFatal || !server.IsUsable || session.Subscription is not null)
            return session.Lease.Break("session state unknown", error);

        if (!server.Pool.Database.RefusesQuestions)
            session.Host.Log.QuestionRefused(server.LogName, error.Message);

        server.Pool.Database.RefusesQuestions = true;
        session.FollowedState!.GoBlind();
        session.StartupValues?.Given();
        Listening.Attend(session, server);
        return true;
    }

    /// <summary>The parts of the question that the statements make necessary.</summary>
    private static StateEffects About(StateEffects seen, StateEffects holds)
    {
        var about = seen & (StateEffects.Settings | StateEffects.Prepares | StateEffects.Listens | Pinning);
        if ((seen & (StateEffects.Resets | StateEffects.HiddenName | StateEffects.AnySetting)) != 0)
            about |= StateEffects.Settings;
        if ((seen & StateEffects.Deallocates) != 0)
            about |= StateEffects.Prepares;
        if ((seen & StateEffects.Unlistens) != 0)
            about |= StateEffects.Listens;
        if ((seen & (StateEffects.Unknown | StateEffects.Discards)) != 0)
            about |= StateEffects.Settings | StateEffects.Prepares | StateEffects.Listens | Pinning;
        if ((seen & StateEffects.Ends) != 0)
            about |= holds & Pinning;
        return about;
    }

    /// <summary>Asks the server for all settings that its session has set, also within a transaction block.</summary>
    internal static Task<(StateAnswer Answer, ErrorFields? Error)> AskSettingsAsync(
        ClientSession session,
        ServerConnection server
    )
    {
        var question = session.Host.Questions.Of(
            StateEffects.Settings,
            UnlistedSettings.Of(session, server),
            server.IsCockroach
        );
        return AskAsync(session, server, new Plan(StateEffects.Settings, null, question, IsPrepared: false));
    }

    private static async Task<(StateAnswer Answer, ErrorFields? Error)> AskAsync(
        ClientSession session,
        ServerConnection server,
        Plan plan
    )
    {
        // The request may have failed, which changes the question.
        var early = session.Lease.AskedAhead;
        session.Lease.AskedAhead = null;
        var answer = early is null ? null : await ServerQuery.AskAsync(server, early.Statement, isSent: true);
        if (plan.Question is not { } question || (answer is not null && !server.IsQuiet))
            return (new StateAnswer([]), server.IsQuiet ? null : answer?.Error);

        session.Counters.StateQuestions++;
        session.FollowedState?.Cost?.Asked();
        if (!ReferenceEquals(early, question))
            answer = plan.IsPrepared ? await ServerQuery.AskAsync(server, question.Statement, isSent: false) : null;

        // A function may have deallocated it.
        if (answer?.Error?.SqlState == SqlState.InvalidStatementName && server.IsQuiet)
        {
            server.Statements.Remove(question.Statement);
            answer = null;
        }

        answer ??= await ServerQuery.AskAsync(server, question.Sql);
        if (answer.Error is { IsFatal: false } && server.IsUsable)
        {
            // No hash then: it would have another statement_timeout in it, and a role may not be allowed to read all.
            var lists = (plan.About & StateEffects.Settings) != 0 && plan.Asked is null;
            var sql = lists
                ? StateQuestion.Of(plan.About, UnlistedSettings.Of(session, server), server.IsCockroach)
                : question.Sql;
            answer = await ServerQuery.AskAsync(server, StateQuestion.InTime(sql, lists, server.InRecovery == true));
            if (server is { IsQuiet: true, Replies.Status: TransactionStatus.Failed })
                await ServerQuery.RunAsync(server, "ROLLBACK");
        }

        if (plan.Asked is null && answer.Rows.Count > 1)
            server.Pool.Listings.AddModules(
                from row in answer.Rows
                where row is ["s", { } name, _] && SettingNames.IsCustom(name)
                select row[1]!
            );

        return (new StateAnswer(answer.Rows), answer.Error);
    }

    /// <summary>
    /// Applies the answer to client and server. After a RESET the client's startup parameters hold again for the
    /// client, but not for the server.
    /// </summary>
    private static void Apply(ClientSession session, ServerConnection server, StateEffects about, StateAnswer answer)
    {
        if ((about & StateEffects.Prepares) != 0)
            session.Prepared = server.Prepared = PreparedTexts.Of(answer.Prepared);
        if ((about & StateEffects.Settings) == 0)
            return;
        var present = server.Parameters.Where(server.IsReported);
        foreach (var (name, value) in answer.Settings)
        {
            if (!server.IsReported(name) && !server.IsOwnUser(name, value))
                present = present.With(name, value);
        }

        server.Parameters = present;
        var wanted = present;
        var superuser = server.Superuser;
        foreach (var (name, value) in session.StartupValues?.Items ?? [])
        {
            if (answer.Settings.ContainsKey(name) || !session.StartupValues!.MayBeLost(name))
                continue;
            wanted = wanted.With(name, session.AtLogin.Parameters[name] ?? value);
            if (ParameterValues.IsRole(name))
                superuser = session.AtLogin.Superuser;
        }

        ReportedParameters.Take(session, server, wanted, superuser);
        session.Connection.Flush();
    }

    /// <summary>State that cannot be seen, or that cannot be restored exactly.</summary>
    private static StateEffects Hidden(ClientSession session, StateEffects seen, StateAnswer answer)
    {
        var foreign =
            answer.HasOtherLetters
            && session.Parameters["client_encoding"] is { } encoding
            && !encoding.Equals("UTF8", StringComparison.OrdinalIgnoreCase);
        var byFunction =
            session.Pool!.Database.Effects.Custom.LacksThoseOfFunctions && (seen & StateEffects.Unknown) != 0;
        return (seen & StateEffects.HiddenName) != 0 || foreign || byFunction
            ? StateEffects.HiddenName
            : StateEffects.None;
    }

    /// <summary>State that could follow the client, but keeps it on its server because it is configured so.</summary>
    private static StateEffects Kept(ClientSession session, StateEffects about, StateAnswer answer)
    {
        if (session.FollowedState!.Mode == TransactionState.Follow)
            return StateEffects.None;
        var kept = answer.Channels.Count > 0 ? StateEffects.Listens : StateEffects.None;
        if ((about & StateEffects.Settings) != 0 && !session.Parameters.Matches(session.AtLogin.Parameters))
            kept |= StateEffects.Settings;
        if (answer.Prepared.Count > 0)
            kept |= StateEffects.Prepares;
        return kept;
    }

    private static bool IsPrepared(ClientSession session, ServerConnection server) =>
        server.Pool.Database.Config.Identity.Setting is null
        && session.Parameters.Matches(server.Parameters)
        && session.Prepared.Matches(server.Prepared)
        && Prepare.IsListening(session, server);

    /// <summary>Removes state that should have been refused, and warns the client.</summary>
    private static async Task<bool> DropAsync(ClientSession session, ServerConnection server)
    {
        var state = session.FollowedState!;
        var words = StateRefusal.Words(state.Pins);
        state.Pins = StateEffects.None;
        if (await Cleaning.RunAsync(server) is { } error)
            return session.Lease.Break("session state could not be dropped", error);
        session.Parameters = session.AtLogin.Parameters;
        session.Prepared = PreparedTexts.Empty;
        BackendMessages.WriteNoticeResponse(
            session.Connection,
            ErrorFields.Create(
                "WARNING",
                SqlState.FeatureNotSupported,
                $"discarded session state: {words} (transaction_state = refuse)"
            )
        );
        session.Connection.Flush();
        return true;
    }

    /// <summary>The way to settle a session's state.</summary>
    /// <param name="About">The kinds of state that may have changed.</param>
    /// <param name="Asked">The settings that are asked for by name; null if the server lists all.</param>
    /// <param name="Question">Null if everything is known.</param>
    private readonly record struct Plan(StateEffects About, string[]? Asked, Question? Question, bool IsPrepared);
}
