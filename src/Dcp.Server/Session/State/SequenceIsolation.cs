using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sequence values that a server remembers for its session. Every INSERT may leave one, so the server is not
/// reset after each. Instead, a statement that asks for them (currval, lastval) finds the client's own value or none.
/// A query gets the <see cref="SequenceValues"/> that dcp has read. Any other statement returns to the server of the
/// client's last write, unless another client has written there since.
/// </summary>
internal struct SequenceIsolation
{
    private const string DiscardSql = "DISCARD SEQUENCES";

    /// <summary>A query waits this long for the server of its client's last write to become free.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(2);

    /// <summary>The server on which the client may last have called nextval; null if there is none.</summary>
    private ServerConnection? _lastWriteServer;

    /// <summary>That server's reset or catalog query after the write; null if it had none.</summary>
    private Task? _pendingReturn;

    /// <summary>The client has discarded its sequence values since, without a server.</summary>
    private bool _isDiscarded;

    /// <summary>The request whose write hides other clients' values in this lease; null if none.</summary>
    private int? _writeRequestNumber;

    /// <summary>Null until the client, or another one of its pool, asks for a value in a later transaction.</summary>
    internal SequenceValues? Values { get; private set; }

    /// <summary>Records a statement that may call nextval.</summary>
    internal void OnWrite(ClientSession session, ServerConnection server, in SqlAnalysis analysis)
    {
        // An UPDATE or DELETE probably leaves the server's values, which may be outdated or another client's.
        var leavesOwnValues =
            (analysis.Traits & (SqlTraits.UpdateOrDelete | SqlTraits.CalledCodeWrites)) != SqlTraits.UpdateOrDelete
            || server.Residue.SequenceOwnerId == session.Id
            || (
                server.Residue.LastSequenceUserId == session.Id
                && (_writeRequestNumber is not null || server == _lastWriteServer)
            );
        server.Residue.OnSequenceUsed(leavesOwnValues ? session.Id : 0);
        if (_writeRequestNumber is not null)
            return;

        _writeRequestNumber = session.Lease.RequestNumber;
        Values?.OnWrite();
    }

    /// <summary>Records an error. A write may have failed before its nextval, and left other clients' values.</summary>
    internal void OnRequestFailed(ClientSession session, ServerConnection server)
    {
        if (!IsWriteInDoubt(session, server))
            return;

        _writeRequestNumber = null;
        server.Residue.OnSequenceUsed(clientId: 0);
    }

    /// <summary>Records a statement that calls currval or lastval.</summary>
    /// <inheritdoc cref="StatementRecorder.OnStatementSent"/>
    internal void OnRead(
        ClientSession session,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> sql,
        ReadOnlySpan<byte> bind
    )
    {
        if (_writeRequestNumber is null && _lastWriteServer is not null && SequenceValues.CanSupply(analysis))
            (Values ??= new(session)).OnCalls(SequenceCall.FindAll(sql, bind, session.LexerRules));
    }

    /// <summary>The rest of a long request may ask for a value, when it is too late to change the server.</summary>
    internal readonly void PreferLastServer(ClientSession session)
    {
        if (IsLastWriter(session) && session.PeekRequest().Length == 0)
            session.Waiter.PreferredServerId = _lastWriteServer!.Id;
    }

    internal void EndLease()
    {
        _writeRequestNumber = null;
        Values?.EndLease();
    }

    /// <summary>Records that the client may have called nextval on this server.</summary>
    /// <param name="pendingReturn">The work that the server does before it is idle.</param>
    internal void OnServerReleased(ClientSession session, ServerConnection server, Task? pendingReturn) =>
        (_lastWriteServer, _pendingReturn, _isDiscarded, session.Waiter.PreferredServerId) = (
            server,
            pendingReturn,
            false,
            0
        );

    internal void Discard()
    {
        _isDiscarded = _lastWriteServer is not null;
        Values?.Clear();
    }

    /// <summary>
    /// Checks a server that only this client has used: its sequence values may be discarded, or outdated.
    /// </summary>
    internal void OnServerLinked(ServerConnection server)
    {
        if (_lastWriteServer != server && _lastWriteServer is not null)
        {
            server.Residue.DisownSequences();
        }
        else if (_isDiscarded)
        {
            server.Residue.MarkDirty(DirtyState.Sequences);
            _isDiscarded = false;
        }
    }

    /// <summary>
    /// Discards other clients' values before a write that is followed by a read. Otherwise the read would return one of
    /// them if the write called no nextval.
    /// </summary>
    internal void BeginLease(ClientSession session, ServerConnection server, SequenceReadPredictor predictor)
    {
        var request = session.PeekRequest();
        var mayWrite = request.Analysis.HasAny(SqlTraits.UsesSequence);
        if (
            session.StateTracker is null
            || !(mayWrite || request.Analysis.ControlsTransaction)
            || !request.RunsFirstStatement
            // The transaction may ask for values that only this server has.
            || (!mayWrite && server == _lastWriteServer && IsLastWriter(session) && Values is not { HasAny: true })
            || !(Values ??= new(session)).BeginLease(predictor, request.Sql)
            || server.Residue.SequenceOwnerId == session.Id
            || !server.Dialect.CanDiscardSequences
        )
            return;

        server.Residue.MarkDirty(DirtyState.Sequences);
        server.Residue.OnSequencesDiscarded(session.Id);
        server.Residue.OnSequenceUsed(clientId: 0);
    }

    /// <summary>This statement reads a sequence value, and the server may not have the client's own.</summary>
    internal readonly bool NeedsStep(ClientSession session, ServerConnection server, in SqlAnalysis analysis) =>
        session.StateTracker is { } tracker
        && (tracker.AddPreparedEffects(analysis.AllEffects) & StateEffects.ReadsCurrval) != 0
        && (!server.Replies.IsTransactionFailed || analysis.MayLeaveFailure)
        && (
            _writeRequestNumber is null
                ? NeedsIsolation(session, server) || MaySupply(session, server, analysis)
                : server.Replies.HasEarlierBatch && IsWriteInDoubt(session, server)
        );

    /// <summary>
    /// Puts the client's values into its next statement, if that is possible. False if the statement has to find them
    /// on its server, and so <see cref="NeedsIsolation"/>.
    /// </summary>
    internal static async Task<bool> TrySupplyAsync(ClientSession session, ServerConnection server)
    {
        var (sequences, request) = (session.Lease.Sequences, session.PeekRequest());
        var type = request.FirstMessageType;
        var bind = type == FrontendCode.Bind ? request.FirstBody : default;
        if (
            !sequences.MaySupply(session, server, request.Analysis)
            || (type == FrontendCode.Query ? request.Shape != RequestShape.Query : session.TrackedStatements is null)
            || SequenceCall.FindAll(request.Sql, bind, session.LexerRules) is not [_, ..] calls
        )
            return false;

        // Its Bind is planned too, and has the parameters.
        if (type == FrontendCode.Parse)
            return true;

        var values = session.Lease.Sequences.Values ??= new(session);
        if (!values.HasAll(calls) && server != sequences._lastWriteServer)
            await sequences.FetchFromLastServerAsync(session, values, calls);
        if (!values.HasAll(calls))
            return false;

        session.Retry?.ForbidReplay();
        values.Supply(calls);
        return true;
    }

    /// <summary>The server may have other clients' values, or another one has this client's.</summary>
    internal readonly bool NeedsIsolation(ClientSession session, ServerConnection server) =>
        !(server == _lastWriteServer && IsLastWriter(session))
        && (server.Residue.SequenceOwnerId != session.Id || CanReturnToLastServer(session, server));

    /// <summary>
    /// Returns to the server with the client's sequence values, or makes this one forget those of others. NextRequest:
    /// the request, still in the input, may run. NeedServer: it waits for another server. SessionEnded: the session has
    /// ended. Null: the request will fail before it reads a value.
    /// </summary>
    internal static async Task<RelayResult?> IsolateAsync(ClientSession session, ServerConnection server)
    {
        var sequences = session.Lease.Sequences;
        if (sequences.CanReturnToLastServer(session, server))
        {
            await (sequences._pendingReturn ?? Task.CompletedTask);
            session.Waiter.PreferredServerId = sequences._lastWriteServer!.Id;
            session.ReleaseServer();
            return RelayResult.NeedServer;
        }

        var status = await FailedTransaction.LeaveAsync(session, server);
        if (server is { CanRunQuery: true, Replies.Status: TransactionStatus.Failed })
            return null;
        var error = await ServerQuery.RunAsync(server, DiscardSql);
        if (error is null && await ServerQuery.TrySetStatusAsync(server, status))
        {
            session.Lease.MarkUsed();
            server.Residue.OnSequencesDiscarded(session.Id);
            server.Residue.OnSequenceUsed(clientId: 0);
            return RelayResult.NextRequest;
        }

        if (session.Lease.IsUnused && !server.Connection!.IsAlive && session.Lease.TryCountLostServer())
        {
            session.DiscardServer(CloseReason.FromError(error));
            return RelayResult.NeedServer;
        }

        session.Lease.Fail(CloseReason.SequenceResetFailed, error);
        return RelayResult.SessionEnded;
    }

    /// <summary>
    /// Makes the server forget all sequence values at this point of a batch. An earlier error would skip that, so the
    /// server still counts as having them.
    /// </summary>
    internal static void DiscardWithinBatch(ServerConnection server) => new InlineQuery(server).Run(DiscardSql);

    /// <summary>The lease's first write is among the latest requests, on a server that others have used.</summary>
    private readonly bool IsWriteInDoubt(ClientSession session, ServerConnection server) =>
        _writeRequestNumber >= session.Lease.StartedRequestNumber && server.Residue.SequenceOwnerId != session.Id;

    private readonly bool MaySupply(ClientSession session, ServerConnection server, in SqlAnalysis analysis) =>
        SequenceValues.CanSupply(analysis)
        && session.StateTracker is { UsedSequence: false }
        && (Values is { HasAny: true } || (server != _lastWriteServer && IsLastWriter(session)));

    /// <summary>Reads values that were not expected, if their server is free.</summary>
    private readonly async Task FetchFromLastServerAsync(
        ClientSession session,
        SequenceValues values,
        List<SequenceCall> calls
    )
    {
        await (_pendingReturn ?? Task.CompletedTask);
        if (await BorrowLastServerAsync(session) is not { } borrowed)
            return;

        if (IsLastWriter(session) && values.HasSameNames(borrowed.Overrides))
            await values.FetchAsync(borrowed, calls.Select(call => call.Text).OfType<string>());
        if (borrowed.IsUsable)
            borrowed.Pool.Return(borrowed);
        else
            borrowed.Pool.Discard(borrowed, CloseReason.ServerLost);
    }

    /// <summary>Waits in the pool's queue, because a server in a busy pool is hardly ever idle.</summary>
    private readonly async Task<ServerConnection?> BorrowLastServerAsync(ClientSession session)
    {
        var (reactor, startedAt) = (session.Reactor, session.Reactor.Now);
        while (
            IsLastWriter(session)
            && _lastWriteServer is { State: ServerState.Idle or ServerState.Active or ServerState.Tested } wanted
            && s_maxWait - reactor.Elapsed(startedAt, reactor.Now) is { Ticks: > 0 } timeLeft
            && await wanted.Pool.BorrowAsync(reactor, timeLeft, wanted.Id) is { } borrowed
        )
        {
            if (borrowed == wanted)
                return borrowed;

            borrowed.Pool.Return(borrowed);
            Signal signal = new(reactor);
            using Deadline pause = new(signal, s_pause);
            await signal.WaitAsync();
        }

        return null;
    }

    /// <summary>No other client has written on the server of the client's last write.</summary>
    private readonly bool IsLastWriter(ClientSession session) =>
        !_isDiscarded && _lastWriteServer?.Residue.LastSequenceUserId == session.Id;

    /// <summary>
    /// The client can swap this server for the one with its sequence values. It tries once for each write.
    /// </summary>
    internal readonly bool CanReturnToLastServer(ClientSession session, ServerConnection server) =>
        server != _lastWriteServer
        && IsLastWriter(session)
        && _lastWriteServer!.State is ServerState.Idle or ServerState.Tested
        && session.Waiter.PreferredServerId == 0
        && session is { Lease.IsUnused: true, RetainsServer: false }
        && server.Replies.Status == TransactionStatus.Idle;
}
