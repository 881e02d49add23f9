using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sequence values that a server remembers for its session. Every INSERT may leave one, so the server is not
/// reset after each. Instead, a statement that asks for them (currval, lastval) returns to the server of the client's
/// last write, and finds the client's own value or none. If such a read is expected, the client keeps that server until
/// then (<see cref="SequenceReadPredictor"/>).
/// </summary>
internal struct SequenceIsolation
{
    /// <summary>The server on which the client may last have taken a number; null if there is none.</summary>
    private ServerConnection? _lastServer;

    /// <summary>That server's reset or catalog query after the write; null if it had none.</summary>
    private Task? _pendingReturn;

    /// <summary>The client has discarded its numbers since, without a server.</summary>
    private bool _isDiscarded;

    /// <summary>Null until a client of the pool has asked for a number in a later transaction.</summary>
    private ServerHold? _hold;

    /// <summary>The client keeps its server for a read.</summary>
    internal readonly bool IsHoldingServer => _hold is { Timer: not null };

    /// <summary>The hold has lasted its longest time.</summary>
    internal readonly bool HasHoldExpired => _hold is { Timer.IsPending: false };

    /// <summary>Records a statement that may take a number.</summary>
    /// <param name="sql">Empty if the text is unknown.</param>
    internal void OnWrite(ClientSession session, ServerConnection server, ReadOnlySpan<byte> sql)
    {
        server.Residue.OnSequenceUsed(session.Id);
        if (session.Pool!.SequenceReaders is not { } readers || sql.IsEmpty)
            return;

        var hold = _hold ??= new ServerHold();
        if (hold.ReadCount > 0)
            (hold.Key, hold.ExpectedReads) = (0, 0);

        (hold.PreviousKey, hold.Key, hold.ReadCount) = (hold.Key, SequenceReadPredictor.GetKey(sql), 0);
        if (readers.RecordWrite(hold.Key) is > 0 and var reads)
        {
            hold.Timer?.Cancel();
            (hold.ExpectedReads, hold.Timer) = (reads, null);
        }
        else if (hold.Key == hold.PreviousKey)
        {
            // The write that began the hold has used up its credit.
            hold.ExpectedReads = 0;
        }
    }

    /// <summary>Records a statement that asks for a number.</summary>
    /// <param name="usedSequence">The present lease may have taken the number itself.</param>
    internal readonly void OnCurrval(ClientSession session, bool usedSequence)
    {
        if (!usedSequence && _lastServer is not null)
            session.Pool!.SequenceReaders ??= new SequenceReadPredictor();

        if (_hold is not { Key: not 0 } hold)
            return;

        // The number may be that of an earlier write, such as an INSERT before an UPDATE.
        session.Pool!.SequenceReaders!.RecordReads(hold.Key, ++hold.ReadCount);
        if (hold.PreviousKey != 0)
            session.Pool.SequenceReaders.RecordReads(hold.PreviousKey, hold.ReadCount);
    }

    /// <summary>Keeps the server after a transaction if a read is expected. False if the lease is to end.</summary>
    internal readonly bool TryHold(ClientSession session, ServerConnection server) =>
        _hold is { } hold && hold.ReadCount < hold.ExpectedReads && TryHold(session, server, hold);

    /// <summary>Records the end of a lease.</summary>
    internal readonly void EndLease(ClientSession session)
    {
        if (_hold is not { } hold)
            return;

        if (HasHoldExpired && hold.ReadCount < hold.ExpectedReads)
            session.Pool!.SequenceReaders!.RecordExpiredHold(hold.Key, hold.ReadCount);

        hold.Timer?.Cancel();
        (hold.Timer, hold.ExpectedReads) = (null, 0);
    }

    /// <summary>Records that the client may have taken a number on this server.</summary>
    /// <param name="pendingReturn">The work that the server does before it is idle.</param>
    internal void OnServerReleased(ClientSession session, ServerConnection server, Task? pendingReturn) =>
        (_lastServer, _pendingReturn, _isDiscarded, session.Waiter.PreferredServerId) = (
            server,
            pendingReturn,
            false,
            0
        );

    internal void Discard() => _isDiscarded = _lastServer is not null;

    /// <summary>Checks a server that only this client has used: its numbers may be discarded, or outdated.</summary>
    internal void OnServerLinked(ServerConnection server)
    {
        if (_lastServer != server && _lastServer is not null)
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
    /// Removes other clients' numbers before a write that is followed by a read. Otherwise the read would return one
    /// of them if the write took none.
    /// </summary>
    internal static void Isolate(ClientSession session, ServerConnection server, SequenceReadPredictor readers)
    {
        if (
            server.Residue.SequenceOwnerId == session.Id
            || !server.Dialect.CanDiscardSequences
            || session.StateTracker is null
        )
            return;

        if (
            session.PeekRequest() is { IsSimple: true } request
            && request.Analysis.HasAny(SqlTraits.UsesSequence)
            && readers.ExpectsRead(SequenceReadPredictor.GetKey(request.Sql))
        )
        {
            server.Residue.MarkDirty(DirtyState.Sequences);
            server.Residue.OnSequencesDiscarded(session.Id);
        }
    }

    /// <summary>This statement asks for a number, and the server may not have the client's own.</summary>
    internal readonly bool NeedsIsolation(ClientSession session, ServerConnection server, StateEffects effects) =>
        // A value that the client has taken in this lease hides the others.
        session.StateTracker
            is { UsedSequence: false } tracker
        && (tracker.AddPreparedEffects(effects) & StateEffects.ReadsCurrval) != 0
        && server.Replies.Status != TransactionStatus.Failed
        && !(server == _lastServer && IsLastWriter(session))
        && (server.Residue.SequenceOwnerId != session.Id || CanReturnToLastServer(session, server));

    /// <summary>
    /// Returns to the server with the client's numbers, or makes this one forget those of others. NextRequest: the
    /// request, still in the input, may run. NeedServer: it waits for another server. SessionEnded: the session has
    /// ended.
    /// </summary>
    internal static async Task<RelayResult> PrepareForCurrvalAsync(ClientSession session, ServerConnection server)
    {
        var sequences = session.Lease.Sequences;
        if (sequences.CanReturnToLastServer(session, server))
        {
            await (sequences._pendingReturn ?? Task.CompletedTask);
            session.Waiter.PreferredServerId = sequences._lastServer!.Id;
            session.ReleaseServer();
            return RelayResult.NeedServer;
        }

        if (await ServerQuery.RunAsync(server, "DISCARD SEQUENCES") is not { } error)
        {
            session.Lease.MarkUsed();
            server.Residue.OnSequencesDiscarded(session.Id);
            server.Residue.OnSequenceUsed(clientId: 0);
            return RelayResult.NextRequest;
        }

        if (session.Lease.NeedsLivenessProbe && !server.Connection!.IsAlive)
        {
            session.DiscardServer(CloseReason.FromError(error));
            return RelayResult.NeedServer;
        }

        session.Lease.Fail(CloseReason.SequenceResetFailed, error);
        return RelayResult.SessionEnded;
    }

    private static bool TryHold(ClientSession session, ServerConnection server, ServerHold hold)
    {
        if (
            hold.Timer is { IsPending: false }
            || server is not { IsUsable: true, CloseReason: null }
            || session.Subscription is not null
            || session.Host.ShutdownRequest is not null
            || !session.Overrides.Matches(server.Overrides)
        )
            return false;

        hold.Timer ??= session.Reactor.Schedule(
            session.Pool!.SequenceReaders!.GetHoldTime(hold.Key),
            session.Signal.Set
        );
        return true;
    }

    /// <summary>No other client has written on the server of the client's last write.</summary>
    private readonly bool IsLastWriter(ClientSession session) =>
        !_isDiscarded && _lastServer?.Residue.LastSequenceUserId == session.Id;

    /// <summary>
    /// The client can exchange this server for the one with its numbers. It tries once for each write.
    /// </summary>
    private readonly bool CanReturnToLastServer(ClientSession session, ServerConnection server) =>
        server != _lastServer
        && IsLastWriter(session)
        && _lastServer!.State is ServerState.Idle or ServerState.Tested
        && session.Waiter.PreferredServerId == 0
        && session is { Lease.IsUnused: true, RetainsServer: false }
        && server.Replies.Status == TransactionStatus.Idle;

    /// <summary>The client's last writes, and the reads that have followed them.</summary>
    private sealed class ServerHold
    {
        internal int Key { get; set; }

        internal int PreviousKey { get; set; }

        internal int ReadCount { get; set; }

        internal int ExpectedReads { get; set; }

        internal ReactorTimer? Timer { get; set; }
    }
}
