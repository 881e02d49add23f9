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
        // Lent names are removed before the question.
        if (session.UsedStatements?.Loans is { IsOpen: true })
            return;

        var plan = PlanOf(session, server);
        if (plan is { Question: { } question, IsPrepared: true } && server.Statements.Use(question.Statement))
        {
            ServerQuery.Write(server, question.Statement);
            session.Lease.AskedAhead = question;
        }
    }

    /// <summary>
    /// Sends the question before the Sync of a request, which saves the database a transaction and a packet. That is
    /// only for values that the commit cannot change: no code sets one locally, and none writes and so fires a trigger.
    /// </summary>
    internal static void AskWithin(ClientSession session, ServerConnection server, in TextFacts facts)
    {
        const TextTraits changesLate = TextTraits.CodeWrites | TextTraits.CodeSetsLocally;
        if (
            (facts.Traits & (TextTraits.Query | changesLate)) != TextTraits.Query
            || (facts.Indirect & ~StateEffects.Rescopes) != StateEffects.Settings
            || facts.Effects != StateEffects.None
            || !facts.Steps.IsEmpty
            || server.Replies.Status != TransactionStatus.Idle
            || PlanOf(session, server) is not { Asked: not null, Question: { } question, IsPrepared: true }
            || !server.Statements.Use(question.Statement)
        )
            return;

        FrontendMessages.WriteBind(server.Connection!, ""u8, question.Statement.ServerName, [0, 0, 0, 0, 0, 0]);
        FrontendMessages.WriteExecute(server.Connection!, ""u8);
        server.Replies.Sent(new PendingRequest { Request = Request.Bind, IsHidden = true });
        server.Replies.Sent(new PendingRequest { Request = Request.Execute, IsHidden = true });
        session.Lease.AskedWithin = question;
    }

    /// <summary>Settles the state. False if the session has ended; the server is then closed.</summary>
    internal static async ValueTask<bool> RunAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        var state = session.FollowedState!;
        var (plan, answer, error) = await QueryAsync(session, server);
        var about = plan.About;
        if (
            error is null
            && answer.Fingerprint is { } hash
            && server.Pool.Listings.IsUnchanged(state.Cause, hash, server.Overrides)
        )
            about &= ~StateEffects.Settings;

        var before = session.Overrides;
        if (error is null && server.IsUsable && (about & StateEffects.Settings) != 0)
            error = await SettleSettingsAsync(session, server, plan, answer);

        if (error is null && (about & StateEffects.Prepares) != 0)
            state.Prepares.Apply(session, server, answer, state.Seen, before);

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

        Listening.Attend(session, server);
        session.StartupValues?.Given();
        var kept = state.Pins & ~about & ~(isReset ? StateEffects.HiddenName : StateEffects.None);
        var found = answer.Found | (seen & StateEffects.Keeps) | Hidden(session, seen, answer);
        state.Settle(seen, kept | found | Kept(session, about, answer) | listens);
        if (state is { IsPinned: true, Mode: TransactionState.Refuse })
            return await DropAsync(session, server);

        return !state.IsPinned || IsPrepared(session, server) || await Prepare.RunAsync(session);
    }

    /// <summary>Asks the server what is not known, unless it has answered that with the client's request.</summary>
    private static async ValueTask<(Plan, StateAnswer, ErrorFields?)> QueryAsync(
        ClientSession session,
        ServerConnection server
    )
    {
        var state = session.FollowedState!;
        var plan = PlanOf(session, server);

        // Unknown code may have deallocated all statements. Only a question that was prepared before would show that.
        var witness =
            (state.Seen & StateEffects.Unknown) != 0
            && plan is { IsPrepared: true, Question: { } question }
            && !server.Statements.Has(question.Statement)
                ? server.Statements.Oldest
                : null;

        if (session.Lease.TakeAnswerTo(plan.Question) is { } early)
        {
            session.Counters.StateQuestions++;
            state.Cost?.Asked();
            return (plan, early, null);
        }

        if (plan.Question is null && session.Lease.AskedAhead is null && session.Subscription is null)
            return (plan, new StateAnswer([]), null);

        server.Notified = Listening.Reader(session, isNew: true);
        var (answer, error) = await AskAsync(session, server, plan);
        if (witness is not null && server.IsUsable)
            await StatementProbe.RunAsync(server, witness);

        return error is null && state.TakeUnseenCall() && server is { IsUsable: true, Dialect.HasNativeCatalog: true }
            ? await WithNewNamesAsync(session, server, plan, answer)
            : (plan, answer, error);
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

    /// <summary>Finds the server's overrides: from the ledger, or from a list if that leaves a doubt.</summary>
    private static async ValueTask<ErrorFields?> SettleSettingsAsync(
        ClientSession session,
        ServerConnection server,
        Plan plan,
        StateAnswer answer
    )
    {
        var present = plan.Asked is null ? null : await SessionOverrides.OfLedgerAsync(session, server, answer);
        if (present is null || (server.HasNewReports && !server.IsExplained(present)))
        {
            var (listed, error) =
                plan.Asked is null && answer.Fingerprint is null
                    ? (answer, null)
                    : await AskSettingsAsync(session, server);
            if (error is not null)
                return error;

            present = await SessionOverrides.OfListingAsync(session, server, listed);
        }

        // A client cannot keep what it has set there.
        if (server.Pool.Database.Config.Identity.Setting is { } signed)
            present = present.Without(signed);

        server.Overrides = present;
        if (server.HasNewReports)
            server.ReportsAreExplained();

        if (answer.Fingerprint is { } hash)
            server.Pool.Listings.AddHash(session.FollowedState!.Cause, hash, present);

        session.FollowedState!.Unrestorable = await SessionOverrides.UnrestorableAsync(session, server);
        Adopt(session, server);
        return null;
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
            : isKnown ? state.Ledger!.Unknown(server, server.Pool.Database.Effects.Names)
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
        var isPrepared =
            !mayBeReplaced && !server.Dialect.EvictsStatements && session.Host.Settings.MaxPreparedStatements > 0;
        var effects = server.Pool.Database.Effects;

        // Code that dcp cannot read rarely changes a setting, and a hash shows that.
        var isQuiet = asked is null && isPrepared && state.Mode == TransactionState.Follow && (seen & OfSettings) == 0;
        var hashed = isQuiet ? effects.Names.Settings : null;
        parts &= hashed is null ? parts : ~StateEffects.Settings;
        var names = asked ?? UnlistedSettings.Of(session, server);
        if (hashed is not null)
            names = [.. names.Union(server.Pool.Listings.OfModules)];

        return new Plan(about, asked, session.Host.Questions.Of(parts, names, server.Dialect, hashed), isPrepared);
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
            server.Dialect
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

        // A function may have deallocated it, and then probably all others too.
        if (answer?.Error?.SqlState == SqlState.InvalidStatementName && server.IsQuiet)
        {
            server.Statements.Doubt();
            answer = null;
        }

        answer ??= await ServerQuery.AskAsync(server, question.Sql);
        if (answer.Error is { IsFatal: false } && server.IsUsable)
        {
            // No hash then: it would have another statement_timeout in it, and a role may not be allowed to read all.
            var lists = (plan.About & StateEffects.Settings) != 0 && plan.Asked is null;
            var sql = lists
                ? StateQuestion.Of(plan.About, UnlistedSettings.Of(session, server), server.Dialect)
                : question.Sql;
            answer = await ServerQuery.AskAsync(server, StateQuestion.InTime(sql, lists, server.InRecovery == true));
            if (server is { IsQuiet: true, Replies.Status: TransactionStatus.Failed })
                await ServerQuery.RunAsync(server, "ROLLBACK");
        }

        if (plan.Asked is null && answer.Rows.Count > 1)
            server.Pool.Listings.AddModules(
                from row in answer.Rows
                where row is ["s" or "d", { } name, _] && SettingNames.IsCustom(name)
                select row[1]!
            );

        return (new StateAnswer(answer.Rows), answer.Error);
    }

    /// <summary>
    /// Gives the client the overrides of its server. After a RESET the client's startup parameters hold again for the
    /// client, but not for the server.
    /// </summary>
    private static void Adopt(ClientSession session, ServerConnection server)
    {
        var (state, wanted, reported, superuser) = (
            session.FollowedState!,
            server.Overrides,
            server.Reported,
            server.Superuser
        );
        foreach (var (name, value) in session.AtLogin.Overrides.Items)
        {
            if (wanted[name] is not null)
                continue;

            wanted = wanted.With(name, value);
            reported = server.IsReported(name) ? reported.With(name, value) : reported;
            superuser = ParameterValues.IsRole(name) ? session.AtLogin.Superuser : superuser;
        }

        var isNewRole = !wanted.Where(ParameterValues.IsRole).Matches(session.Overrides.Where(ParameterValues.IsRole));
        if (isNewRole || state.Ledger is { ChangesRole: true })
            session.RoleChosenAt = wanted.HasRole ? LogicalClock.Next() : 0;

        if (isNewRole || state.Ledger is { HasSetRole: true })
            server.RoleSetAt = LogicalClock.Next();

        session.Overrides = wanted;
        ReportedParameters.Tell(session, reported, superuser);
        session.Connection.Flush();
    }

    /// <summary>State that cannot be seen, or that cannot be restored exactly.</summary>
    private static StateEffects Hidden(ClientSession session, StateEffects seen, StateAnswer answer)
    {
        var foreign =
            (session.Reported.Rules & SqlRules.OtherEncoding) != 0
            && (answer.HasOtherLetters || !session.Overrides.IsAscii);
        var byFunction =
            session.Pool!.Database.Effects.Custom.LacksThoseOfFunctions && (seen & StateEffects.Unknown) != 0;
        return (seen & StateEffects.HiddenName) != 0 || foreign || byFunction
            ? StateEffects.HiddenName
            : StateEffects.None;
    }

    /// <summary>Settings and statements that keep the client on its server, and what is configured to do so.</summary>
    private static StateEffects Kept(ClientSession session, StateEffects about, StateAnswer answer)
    {
        var state = session.FollowedState!;
        var pinsAll = state.Mode != TransactionState.Follow;
        var kept = pinsAll && answer.Channels.Count > 0 ? StateEffects.Listens : StateEffects.None;
        if (
            state.Unrestorable.Length > 0
            || (
                pinsAll && (about & StateEffects.Settings) != 0 && !session.Overrides.Matches(session.AtLogin.Overrides)
            )
        )
            kept |= StateEffects.Settings;
        if (answer.Prepared.Count > 0 && (pinsAll || session.Prepared.All.Any(text => !text.IsPortable)))
            kept |= StateEffects.Prepares;
        return kept;
    }

    private static bool IsPrepared(ClientSession session, ServerConnection server) =>
        server.Pool.Database.Config.Identity.Setting is null
        && session.Overrides.Matches(server.Overrides)
        && server.Prepared.Serves(session.Prepared)
        && Prepare.IsListening(session, server);

    /// <summary>Removes state that should have been refused, and warns the client.</summary>
    private static async Task<bool> DropAsync(ClientSession session, ServerConnection server)
    {
        var state = session.FollowedState!;
        var words = StateRefusal.Words(state.Pins);
        state.Pins = StateEffects.None;
        if (await Cleaning.RunAsync(server) is { } error)
            return session.Lease.Break("session state could not be dropped", error);
        (session.Overrides, state.Unrestorable) = (session.AtLogin.Overrides, []);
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
