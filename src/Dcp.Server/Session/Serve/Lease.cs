using System.Diagnostics;
using System.Runtime.CompilerServices;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's time with a server. It begins with a server from the pool and ends in one of two ways:
/// <see cref="Return"/> or <see cref="RollBack"/>, after which the server is clean for another client, or
/// <see cref="Discard"/>. Nothing else takes a server from a session. One object for each client, reused for every
/// lease. On the client's reactor.
/// </summary>
internal sealed class Lease(ClientSession session)
{
    /// <summary>
    /// A client gets an error after it has lost this many servers in a row. None of them had received anything of the
    /// client.
    /// </summary>
    internal const int MostLost = 5;

    /// <summary>
    /// The same for servers that earlier clients have made useless for it, which a whole pool may be.
    /// </summary>
    internal const int MaxSpoiled = 100;

    /// <summary>
    /// A server that was idle for this part of a second may have ended unnoticed. A server in steady use is not
    /// checked, because that needs one more answer.
    /// </summary>
    private const int RestsPerSecond = 100;

    /// <summary>
    /// The same for a server that comes straight from its last client. Its time since the last request is mostly the
    /// round trip, and in a full pool the check would cost a remote database's clients another one.
    /// </summary>
    private const int HandoverRestsPerSecond = 4;

    private long _queryStartedAt;
    private long _queryAskedAt;
    private bool _hasRested;
    private bool _runs;
    private Prelude? _prelude;

    /// <summary>The place of the client's latest numbers from sequences.</summary>
    internal SequenceMemory Sequences;

    /// <summary>Decides whether the running statements may be canceled if the client disconnects.</summary>
    internal PendingCommit Commit;

    /// <summary>The client's server; null between leases.</summary>
    internal ServerConnection? Server { get; private set; }

    /// <summary>The beginning of the present transaction, or of the lease.</summary>
    internal long StartedAt { get; private set; }

    /// <summary>
    /// A transaction of the client is running, even if it is a single statement. The server itself reports this only
    /// after the statement.
    /// </summary>
    internal bool IsInTransaction => _runs || Server is { Replies.Status: not TransactionStatus.Idle };

    /// <summary>
    /// The time of the request for the present transaction, before any wait for a server; null between transactions.
    /// </summary>
    internal long? AskedAt { get; set; }

    /// <summary>
    /// The server is in sync, but has sent only part of a notification. The lease continues until the rest has arrived.
    /// </summary>
    internal bool AwaitsNotification { get; set; }

    /// <summary>The server runs one request, with steps of dcp's own around it.</summary>
    internal bool IsInExchange { get; set; }

    /// <summary>The server has come from the pool, and has received nothing since.</summary>
    internal bool IsUnused { get; private set; }

    /// <summary>
    /// The server is unused and was idle before, so it may have ended unnoticed (idle_session_timeout, a restart).
    /// </summary>
    internal bool IsUntried => IsUnused && _hasRested;

    /// <summary>
    /// The server has received a <see cref="PlainQuery"/> and nothing else, and its answer was not read yet.
    /// </summary>
    internal bool IsPlain { get; set; }

    /// <summary>
    /// The statements in front of the lease's first request, until they are answered; otherwise null.
    /// </summary>
    internal Prelude? Prelude { get; set; }

    /// <summary>
    /// The server's overrides before a prelude that shares the transaction of the present request; otherwise null.
    /// </summary>
    internal ParameterValues? Joined { get; set; }

    /// <summary>A request has failed since that prelude.</summary>
    internal bool HasFailed { get; set; }

    /// <summary>The client's next request has to wait until the present one is answered, with all around it.</summary>
    internal bool HoldsInput =>
        Prelude is { IsSent: true, Taken: > 0 }
        || AskedAhead is not null
        || AskedWithin is not null
        || Joined is not null
        || Server!.Replies.IsResynchronizing;

    /// <summary>The question that was sent behind the present request; null if there is none.</summary>
    internal Question? AskedAhead { get; set; }

    /// <summary>The question that was sent within the present request; null if there is none.</summary>
    internal Question? AskedWithin { get; set; }

    /// <summary>Its answer, if that has arrived in one piece with the client's. Otherwise it is asked again.</summary>
    internal StateAnswer? AnswerWithin { get; set; }

    /// <summary>Times the client's statements; null unless that is wanted.</summary>
    internal StatementWatch? Watch { get; set; }

    /// <summary>The number of servers lost in a row before they received anything of the client.</summary>
    internal int Lost { get; set; }

    /// <summary>A number that changes with each answer, in all leases of the client.</summary>
    internal int Answers { get; private set; }

    /// <summary>Begins a lease with this server.</summary>
    internal void Begin(ServerConnection server)
    {
        Debug.Assert(Server is null, "a client has one server at a time");
        Server = server;
        Commit = default;
        StartedAt = session.Reactor.Now;
        server.Owner = session.Signal;
        if (server.SequencesOf == session.Id)
            Sequences.Link(server);

        server.Link(session.Id, session.RequestedAt);
    }

    /// <summary>Lets the lease's first request bring the client's settings to the server.</summary>
    internal void NeedsPrelude() => Prelude = _prelude ??= new Prelude(session);

    /// <summary>
    /// Begins a lease with a server from the pool, not with one that came with the client from another process.
    /// </summary>
    internal void BeginAfterRest(ServerConnection server)
    {
        Begin(server);
        if (session.ToClient.IsReportedStandby && server.InRecovery == false)
            ReportedParameters.ReportPromotion(session);
        IsUnused = true;
        var perSecond =
            server.HasServed && server.IdleSince < server.QuietSince ? HandoverRestsPerSecond : RestsPerSecond;
        _hasRested = (StartedAt - server.QuietSince) * perSecond >= session.Reactor.Clock.TimestampFrequency;
    }

    /// <summary>Ends the question within the last request. Returns its answer if it is one to this question.</summary>
    internal StateAnswer? TakeAnswerTo(Question? question)
    {
        var answer = ReferenceEquals(question, AskedWithin) ? AnswerWithin : null;
        (AskedWithin, AnswerWithin) = (null, null);
        return answer;
    }

    /// <summary>Notes that the server has answered one of dcp's own questions.</summary>
    internal void Tried() => IsUnused = false;

    /// <summary>
    /// Gives the server back. If the client may have left state there, the server is cleaned before its next client. A
    /// server that still owes replies is closed.
    /// </summary>
    /// <param name="isLeaving">The client disconnects.</param>
    internal void Return(bool isLeaving = false)
    {
        var server = Server!;
        if (isLeaving && _runs)
            Watch?.Abandoned(_queryStartedAt - _queryAskedAt, session.Reactor.Now - _queryStartedAt);
        // With part of a message missing, the server would take the next client's query for its rest, for example for
        // data of a failed COPY.
        var isHalf = session.ToServer.IsMidMessage;
        if (isHalf)
        {
            session.ToServer.DropRest();
            session.Gears.Free();
        }

        if (AskedAhead is not null)
            EndEscorts(server);

        if (server.Startup is not null)
            Discard("client left");
        else if (isHalf || !server.IsUsable || session.Rerun is { AwaitsLife: true })
            AbandonedServer.Close(session, End(), isHalf, isLeaving);
        else
            Pass(server, isLeaving);
    }

    /// <summary>Gives the server back as soon as it has rolled back its transaction, and has been cleaned.</summary>
    internal void RollBack()
    {
        var server = End();
        _ = session.Host.Log.WatchAsync(Cleaning.RollBackAsync(server), server.LogName);
    }

    /// <summary>Closes the server, which cannot be used any more.</summary>
    internal void Discard(string reason)
    {
        var server = End();
        server.Pool.Discard(server, reason);
    }

    /// <summary>
    /// Ends the session with the server's error, because the server was lost or has refused one of dcp's statements.
    /// The client's state there is unknown. Always returns false, for callers that pass it on.
    /// </summary>
    internal bool Break(string reason, ErrorFields? error)
    {
        var loss = Server!.Loss;
        Discard(error is null ? reason : $"{reason}: {error.Message}");
        session.Fail(
            error is null ? loss : ErrorFields.Create("FATAL", error.SqlState, error.Message, error.Detail, error.Hint)
        );
        return false;
    }

    /// <summary>Ends the lease because the client moves to another process and takes its server along.</summary>
    internal ServerConnection? Depart() => Server is null ? null : End();

    /// <summary>
    /// Notes the end of a request that shared its transaction with the prelude. If it has failed, the server has the
    /// last client's settings again, and nothing of this one's.
    /// </summary>
    internal void EndJoined(ParameterValues before)
    {
        if (HasFailed)
        {
            Server!.Overrides = before;
            session.FollowedState?.TakeSeen();
        }

        (Joined, HasFailed) = (null, false);
    }

    /// <summary>Notes a request to a server that owed nothing.</summary>
    internal void QueryStarted()
    {
        IsUnused = false;
        _runs = true;
        _queryStartedAt = _queryAskedAt = Server!.AskedAt = session.Reactor.Now;
        if (Server.Replies.Status == TransactionStatus.Idle)
        {
            StartedAt = _queryStartedAt;
            _queryAskedAt = AskedAt ??= StartedAt;
        }

        session.Begin(Activity.Query);
    }

    /// <summary>Counts the queries that the server has answered, and the transactions that ended with them.</summary>
    internal void Answered(int queries, int transactions)
    {
        Lost = 0;
        Answers++;
        var counters = session.Counters;
        var now = session.Reactor.Now;
        var isBusy = _runs = Server!.Replies.IsBusy;
        var took = now - _queryStartedAt;
        counters.Queries += queries;
        counters.QueryTime += took;
        counters.ClientQueryTime += now - _queryAskedAt;
        Watch?.Answered(queries, _queryStartedAt - _queryAskedAt, took);
        _queryStartedAt = _queryAskedAt = now;
        session.Begin(isBusy ? Activity.Query : Activity.None);
        if (transactions == 0)
        {
            counters.Latencies.Record(LatencyKind.Server, took, queries);
            return;
        }

        if (!isBusy)
        {
            session.UsedStatements?.TransactionOver();
            Commit = default;
        }

        counters.Transactions += transactions;
        counters.TransactionTime += now - StartedAt;
        var total = now - (AskedAt ?? StartedAt);
        counters.ClientTransactionTime += total;
        if (queries == transactions && total == took)
        {
            counters.Latencies.RecordSingle(took, queries);
        }
        else
        {
            counters.Latencies.Record(LatencyKind.Server, took, queries);
            counters.Latencies.Record(LatencyKind.Total, total, transactions);
        }

        AskedAt = isBusy ? now : null;
        StartedAt = now;
    }

    private ServerConnection End()
    {
        var server = Server!;
        if (Prelude is not null || AskedAhead is not null)
            EndEscorts(server);

        session.FollowedState?.TransactionOver();
        Sequences.EndLease(session);
        (Joined, HasFailed, AskedWithin, AnswerWithin) = (null, false, null, null);
        Server = null;
        AwaitsNotification = IsInExchange = IsUnused = IsPlain = _runs = false;
        session.ToClient.CollectEvents();
        server.LinkedTo = 0;
        server.Notified = null;
        session.UsedStatements?.Loans?.Forget();
        return server;
    }

    /// <summary>Lets the queue of replies expect the answer to a question that is not needed any more.</summary>
    private void EndEscorts(ServerConnection server)
    {
        Prelude?.End();
        if (AskedAhead is not null)
            ServerQuery.Expect(server);

        AskedAhead = null;
    }

    private void Pass(ServerConnection server, bool isLeaving)
    {
        if (server.HasNewReports && !server.IsExplained(server.Overrides))
            server.Dirt |= Dirt.Settings;

        var hasDrawn = session.FollowedState is { HasDrawn: true };
        var need = session.FollowedState?.EndLease(isLeaving) ?? CleaningNeed.None;

        // The client has left before a question could show whether its code has deallocated all statements.
        if (need == CleaningNeed.Clean && server.Dialect.FunctionsCanDeallocate)
            server.Statements.Doubt();

        if (need == CleaningNeed.Later && !server.Dialect.CanPipelineReset)
            need = CleaningNeed.Clean;
        else if (need == CleaningNeed.Later)
            server.Dirt |= Dirt.Settings;

        if (need == CleaningNeed.Close)
        {
            Discard("session may have state that cannot be reset");
            return;
        }

        End();
        var resets = server.Pool.IsAlwaysReset || (isLeaving && session.Mode == PoolMode.Session);
        Task? returning = null;
        if (resets || need == CleaningNeed.Clean || IsLookDue(server) || IsAuditDue(server))
            returning = ReturnLater(server, resets, need == CleaningNeed.Clean, isLeaving);
        else
            server.Pool.Return(server);

        if (hasDrawn)
            Sequences.Drew(session, server, returning);
    }

    /// <summary>Returns a server that has to run something first. Most transactions do not pay for its frame.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Task ReturnLater(ServerConnection server, bool resets, bool cleans, bool isLeaving) =>
        session.Host.Log.WatchAsync(
            resets
                ? Cleaning.ReturnAsync(
                    server,
                    session.Host.Settings.ServerResetQuery,
                    cleans || session.Mode == PoolMode.Session,
                    IsLookDue(server)
                )
                : Cleaning.ReturnAsync(server, cleans, keepsSequences: !isLeaving, IsAuditDue(server)),
            server.LogName
        );

    private bool IsAuditDue(ServerConnection server) =>
        session.Reactor.Now >= server.Pool.AuditAt && session.FollowedState is not null && Audit.MayRun(server);

    private bool IsLookDue(ServerConnection server) =>
        (session.FollowedState is not null || session.Reads is not null)
        && server.Pool.Database.Effects.IsDue(server.Pool, session.Reactor.Now);
}
