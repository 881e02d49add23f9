using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The stage in which a client runs its queries: idle without a server, in the queue, with a server, and idle again.
/// Each turn does everything that is possible without waiting.
/// </summary>
internal static partial class Serve
{
    private enum Next : byte
    {
        Turn,
        Wait,
        Prepare,
        Exchange,
        Settle,
        Move,
        Depart,
        End,
    }

    private static readonly Action<object?> s_resume = state =>
    {
        var session = (ClientSession)state!;
        session.Signal.Reset();
        Continue(session);
    };

    /// <summary>Begins the stage. It continues by itself until the session ends.</summary>
    internal static void Begin(ClientSession session) => Continue(session, isNew: true);

    /// <summary>Begins with the server that the client brought along from another process.</summary>
    internal static void BeginWith(ClientSession session, ServerConnection server)
    {
        session.State = ClientState.Active;
        session.Lease.Begin(server);
        session.Begin(Activity.Idle);
    }

    /// <summary>
    /// Does everything that is possible now, then waits for the next event. Not an async method: that would need memory
    /// for each idle client, and time for each request.
    /// </summary>
    private static void Continue(ClientSession session, bool isNew = false)
    {
        var next = Next.End;
        Exception? failure = null;
        try
        {
            if (isNew)
                session.Reads ??= ReadRoute.For(session, isNew: true);
            if (isNew && session.Lease.Server is null)
                BecomeIdle(session);
            next = TakeTurns(session);
        }
        catch (Exception exception)
        {
            failure = exception;
        }

        if (next == Next.Wait)
            session.Signal.Wait(s_resume, session);
        else
            _ = TakeStepsAsync(session, next, failure);
    }

    /// <summary>Takes turns until the session has to wait, or to await a step.</summary>
    private static Next TakeTurns(ClientSession session)
    {
        while (true)
        {
            if (session.Host.Departure is not null && session.IsReadyToLeave)
                return Next.Depart;
            var next = Turn(session);
            if (next != Next.Turn)
                return next;
        }
    }

    /// <summary>Takes the steps that have to be awaited, with the turns between them, and ends the session.</summary>
    private static async Task TakeStepsAsync(ClientSession session, Next next, Exception? failure)
    {
        try
        {
            if (failure is not null)
                session.FailInternally(failure);
            while (next is not (Next.Wait or Next.End))
            {
                next = next switch
                {
                    Next.Prepare => await Prepare.RunAsync(session) ? Next.Turn : Next.End,
                    Next.Exchange => After(session, await Exchange.RunAsync(session)),
                    Next.Settle => await SettleAsync(session) ? Next.Turn : Next.End,
                    Next.Move => await SessionMove.LeaveAsync(session) ? Next.Turn : Next.End,
                    Next.Depart => await DepartAsync(session),
                    _ => TakeTurns(session),
                };
            }
        }
        catch (Exception exception)
        {
            session.FailInternally(exception);
            next = Next.End;
        }

        if (next == Next.Wait)
            session.Signal.Wait(s_resume, session);
        else
            session.End();
    }

    private static async Task<Next> DepartAsync(ClientSession session)
    {
        if (session.Host.Departure is not { } departure)
            return Next.Turn;
        await departure.TakeAsync(session);
        return Next.End;
    }

    private static Next Turn(ClientSession session)
    {
        if (session.Subscription is not null)
            Listening.DeliverWaiting(session);
        return session.State switch
        {
            ClientState.Idle => Idle(session),
            ClientState.Waiting => Waiting(session),
            _ => Active(session),
        };
    }

    private static Next Idle(ClientSession session)
    {
        if (session.Host.IsSuspended || session.HasNoInput)
            return session.IsOver() ? Next.End : Next.Wait;
        if (OwnAnswer.TryGive(session))
        {
            BecomeIdle(session);
            return session.IsOver() ? Next.End : Next.Turn;
        }

        if (PlainQuery.IsInFront(session))
            return AskForServer(session);
        switch (session.ToServer.Run(session.Connection, null, session.FollowedStatements, session.Gears))
        {
            case RelayStep.NeedInput:
                return session.IsOver() ? Next.End : Next.Wait;
            case RelayStep.NeedServer:
                return AskForServer(session);
            case RelayStep.Terminated:
                session.Finish("client close request");
                return Next.End;
            case RelayStep.Refused:
                BackendMessages.WriteReadyForQuery(session.Connection, TransactionStatus.Idle);
                session.Connection.Flush();
                return Next.Turn;
            case RelayStep.BadLength:
                session.Finish("invalid message length");
                return Next.End;
            default:
                session.Fail(SqlState.ProtocolViolation, session.ToServer.Violation!);
                return Next.End;
        }
    }

    private static Next AskForServer(ClientSession session)
    {
        if (session.Host.RefusingServers is { } request)
            session.Stop(request);
        if (session.IsOver())
            return Next.End;
        if (session.Reads is { } reads && !reads.TryChoose())
            return Next.Wait;
        session.RequestedAt = session.Reactor.Now;
        session.Lease.AskedAt = session.RequestedAt;
        if (!ReferenceEquals(session.Waiter.Parameters, session.Overrides))
            session.Waiter.Parameters = session.Overrides;

        if (session.ServerPool.Rent(session.Waiter) is { } server)
            return Link(session, server);
        session.State = ClientState.Waiting;
        QueueLimit.Begin(session);
        return Next.Turn;
    }

    private static Next Link(ClientSession session, ServerConnection server)
    {
        session.State = ClientState.Active;
        session.Begin(Activity.None);
        session.Lease.BeginAfterRest(server);
        server.HasServed = true;
        if (session.FollowedState is not null)
            Strangers.Separate(session, server);

        if (!ReferenceEquals(session.Reported, server.Reported))
            ReportedParameters.Compare(session, server);

        if (server.Pool.SequenceReaders is { } readers)
            SequenceMemory.Isolate(session, server, readers);

        var counters = session.Counters;
        counters.ServerAssignments++;
        var waited = session.Reactor.Now - session.Waiter.Since;
        counters.WaitTime += waited;
        counters.Latencies.Record(LatencyKind.Wait, waited);
        if (session.Moving is not null || !Prepare.IsDone(session, server))
        {
            if (!Prelude.Fits(session, server))
                return Next.Prepare;

            session.Lease.NeedsPrelude();
        }

        if (session.Subscription is not null)
            Listening.Attend(session, server);
        return Next.Turn;
    }

    /// <summary>Does one turn for a client with a server: passes on data both ways.</summary>
    private static Next Active(ClientSession session)
    {
        var server = session.Lease.Server!;
        if (session.Lease.IsUnused && !server.Connection!.IsAlive && ++session.Lease.Lost < Lease.MostLost)
        {
            LeaveServer(session, ServerConnection.Crashed);
            return Next.Turn;
        }

        if (session.Lease.Prelude is { IsSent: true } prelude && prelude.Receive(server) is { } unfinished)
            return After(session, unfinished);

        if (session.Lease.Sequences.IsHolding && IsHoldOver(session, server))
        {
            GiveBack(session);
            return Next.Turn;
        }

        if (server.Replies is { Doubtful: true, IsBusy: false } && IsBetweenMessages(session))
            server.Resynchronize();

        if (server.CloseNeeded is not null && SessionMove.IsDue(session, server) && IsBetweenMessages(session))
            return Next.Move;
        if (PlainQuery.Run(session, server) is { } done)
            return After(session, done);
        var step = session.HasNoInput ? RelayStep.NeedInput : Relay.ToServer(session, isExchange: false);
        if (step == RelayStep.Over)
            return Next.End;
        if ((step == RelayStep.Exchange && server.IsQuiet) || Exchange.MustJoin(session, server))
            return Next.Exchange;
        if (MustSettle(session) && server.IsUsable && IsBetweenMessages(session))
            return Next.Settle;
        var owed = server.Replies.Count;
        var answered = HasAnswer(session, server) ? Relay.ToClient(session, isExchange: false) : RelayStep.NeedInput;
        var next = After(session, answered);
        // Each answer may let a waiting message continue.
        var waits = step is RelayStep.NeedAnswers or RelayStep.Exchange;
        return next == Next.Wait && waits && (server.Replies.Count != owed || server.Replies.IsIgnoring)
            ? Next.Turn
            : next;
    }

    /// <summary>A client that is idle after a write has kept its server long enough, or the server has ended.</summary>
    private static bool IsHoldOver(ClientSession session, ServerConnection server) =>
        server.Replies.IsInSync
        && !session.KeepsServer
        && !session.Lease.AwaitsNotification
        && IsBetweenMessages(session)
        && (!server.IsUsable || (session.Lease.Sequences.HasExpired && session.HasNoInput));

    /// <summary>There is something for the client, or the server is lost.</summary>
    private static bool HasAnswer(ClientSession session, ServerConnection server) =>
        !server.Connection!.Input.IsEmpty
        || !server.Connection.IsAlive
        || server.Replies.HasMade
        || session.Lease.AwaitsNotification;

    /// <summary>Decides what follows after the server's input was handled.</summary>
    private static Next After(ClientSession session, RelayStep step)
    {
        switch (step)
        {
            case RelayStep.Over:
                return Next.End;
            case RelayStep.InSync:
                return InSync(session);
            case RelayStep.InTransaction when session.Mode == PoolMode.Statement:
                session.Fail(SqlState.FeatureNotSupported, "transaction blocks not allowed in statement pooling mode");
                return Next.End;
            case RelayStep.InTransaction:
                session.Begin(Activity.InTransaction);
                return Next.Turn;
            case RelayStep.NeedServer or RelayStep.Exchange:
                return Next.Turn;
            default:
                return session.IsOver() ? Next.End : Next.Wait;
        }
    }

    /// <summary>
    /// Ends the lease, because the server owes nothing and is in no transaction, unless the client keeps it.
    /// </summary>
    private static Next InSync(ClientSession session)
    {
        var server = session.Lease.Server!;
        if (session.Lease.Joined is { } before)
            session.Lease.EndJoined(before);

        if (session.Lease is { AskedWithin: not null, AnswerWithin: null })
            session.Lease.AskedWithin = null;

        if (server.HasNewReports)
            ReportedParameters.Explain(session, server);

        if (session.Lease.AskedAhead is not null)
            return Next.Settle;

        // The next turn finds out where the answers to a failed COPY end.
        if (server.Replies.Doubtful)
            return Next.Turn;

        if (MustSettle(session))
        {
            if (!server.IsUsable)
            {
                session.Fail(SqlState.ConnectionFailure, "server not in sync, so the session state is unknown");
                return Next.End;
            }

            // In the middle of a message, such as data of a failed COPY, the server would take dcp's question for its
            // rest. So the client has to complete its message first.
            return IsBetweenMessages(session) ? Next.Settle : Next.Turn;
        }

        KeepOrGiveBack(session, mayHold: true);
        return Next.Turn;
    }

    private static bool IsBetweenMessages(ClientSession session) =>
        !session.ToServer.IsMidMessage && session.ToClient.IsBetweenMessages;

    /// <summary>
    /// The server has lent names or unknown session state, which must be settled before another client gets it.
    /// </summary>
    private static bool MustSettle(ClientSession session) =>
        session.UsedStatements?.Loans is { IsOpen: true } || session.FollowedState is { MustLook: true };

    /// <summary>
    /// Runs the steps at the end of a lease. Lent names are removed first, because the question for the session state
    /// would find them. The cleaning comes last, when the server is given back, because it removes that state.
    /// </summary>
    private static async ValueTask<bool> SettleAsync(ClientSession session)
    {
        if (session.Statements?.Loans is { IsOpen: true } loans && !await loans.ReturnAsync())
            return false;
        var mustLook = session.FollowedState is { MustLook: true } || session.Lease.AskedAhead is not null;
        if (mustLook && !await StateQuery.RunAsync(session))
            return false;
        if (session.Lease.Server is null)
            return true;

        // Only a new lease sends the signed identity, which the client may have reset.
        KeepOrGiveBack(session, mayHold: !session.Pool!.Database.SignsIdentity);
        return true;
    }

    private static void KeepOrGiveBack(ClientSession session, bool mayHold)
    {
        if (!session.KeepsServer && !(mayHold && session.Lease.Sequences.TryHold(session, session.Lease.Server!)))
        {
            GiveBack(session);
            return;
        }

        session.FollowedState?.TransactionOver();
        session.Begin(Activity.Idle);
    }

    /// <summary>The lease is over, and the client idle.</summary>
    internal static void GiveBack(ClientSession session)
    {
        BecomeIdle(session);
        session.Reads?.Left(session.Lease.Server!);
        session.Lease.Return();
    }

    /// <summary>
    /// Closes an unusable server that has nothing of the client's. The next request, which may have arrived already,
    /// gets another one.
    /// </summary>
    internal static void LeaveServer(ClientSession session, string reason)
    {
        session.FollowedState?.TakeSeen();
        session.Reads?.Left(session.Lease.Server!);
        session.Lease.Discard(reason);
        BecomeIdle(session);
    }

    /// <summary>
    /// Ends the lease of a server that owes nothing and has nothing of the client's but a transaction. The next request
    /// gets another server, and does not wait for the rollback.
    /// </summary>
    internal static void RollBack(ClientSession session)
    {
        if (session.Lease.Server!.Replies.IsInSync)
        {
            GiveBack(session);
            return;
        }

        session.FollowedState?.TakeSeen();
        session.Reads?.Left(session.Lease.Server!);
        session.Lease.RollBack();
        BecomeIdle(session);
    }

    private static void BecomeIdle(ClientSession session)
    {
        session.State = ClientState.Idle;
        if (session.MayBeSentAway && !session.IsBetweenHosts && session.Host.SendingAwayOf(session) is { } request)
            session.Stop(request);
        session.Begin(Activity.Idle);
    }
}
