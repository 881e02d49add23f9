using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sequence values that a server remembers for its session. Every INSERT may leave one, so the server is not
/// cleaned after each. Instead, a statement that asks for them (currval, lastval) returns to the server of the client's
/// last write, and finds the client's own value or none. If such a read is expected, the client keeps that server until
/// then (<see cref="SequenceReaders"/>).
/// </summary>
internal struct SequenceMemory
{
    /// <summary>The server on which the client may last have taken a number; null if there is none.</summary>
    private ServerConnection? _drawnOn;

    /// <summary>That server's reset or catalog query after the write; null if it had none.</summary>
    private Task? _returning;

    /// <summary>The client has discarded its numbers since, without a server.</summary>
    private bool _isDiscarded;

    /// <summary>Null until a client of the pool has asked for a number in a later transaction.</summary>
    private Hold? _hold;

    /// <summary>The client keeps its server for a read.</summary>
    internal readonly bool IsHolding => _hold is { Timer: not null };

    /// <summary>The hold has lasted its longest time.</summary>
    internal readonly bool HasExpired => _hold is { Timer.IsPending: false };

    /// <summary>Notes the text of a statement that may be sent next, and may take a number.</summary>
    internal void Sees(ClientSession session, ReadOnlySpan<byte> sql)
    {
        if (session.Pool!.SequenceReaders is not null)
            (_hold ??= new Hold()).Next = SequenceReaders.KeyOf(sql);
    }

    /// <summary>Notes a statement that may take a number.</summary>
    internal readonly void Writes(ClientSession session, ServerConnection server)
    {
        server.LastWriter = session.Id;
        if (_hold is not { Next: not 0 } hold)
            return;

        if (hold.Reads > 0)
            (hold.Key, hold.Expected) = (0, 0);

        (hold.EarlierKey, hold.Key, hold.Reads) = (hold.Key, hold.Next, 0);
        if (session.Pool!.SequenceReaders!.Wrote(hold.Key) is > 0 and var reads)
        {
            hold.Timer?.Cancel();
            (hold.Expected, hold.Timer) = (reads, null);
        }
        else if (hold.Key == hold.EarlierKey)
        {
            // The write that began the hold has used up its credit.
            hold.Expected = 0;
        }
    }

    /// <summary>Notes a statement that asks for a number.</summary>
    /// <param name="hasDrawn">The present lease may have taken the number itself.</param>
    internal readonly void Reads(ClientSession session, bool hasDrawn)
    {
        if (!hasDrawn && _drawnOn is not null)
            session.Pool!.SequenceReaders ??= new SequenceReaders();

        if (_hold is not { Key: not 0 } hold)
            return;

        // The number may be that of an earlier write, such as an INSERT before an UPDATE.
        session.Pool!.SequenceReaders!.Read(hold.Key, ++hold.Reads);
        if (hold.EarlierKey != 0)
            session.Pool.SequenceReaders.Read(hold.EarlierKey, hold.Reads);
    }

    /// <summary>Keeps the server after a transaction if a read is expected. False if the lease is to end.</summary>
    internal readonly bool TryHold(ClientSession session, ServerConnection server) =>
        _hold is { } hold && hold.Reads < hold.Expected && TryHold(session, server, hold);

    /// <summary>Notes the end of a lease.</summary>
    internal readonly void EndLease(ClientSession session)
    {
        if (_hold is not { } hold)
            return;

        if (HasExpired && hold.Reads < hold.Expected)
            session.Pool!.SequenceReaders!.Expired(hold.Key, hold.Reads);

        hold.Timer?.Cancel();
        (hold.Timer, hold.Expected) = (null, 0);
    }

    /// <summary>Notes that the client may have taken a number on this server.</summary>
    /// <param name="returning">The work that the server does before it is idle.</param>
    internal void Drew(ClientSession session, ServerConnection server, Task? returning) =>
        (_drawnOn, _returning, _isDiscarded, session.Waiter.PreferredServer) = (server, returning, false, 0);

    internal void Discard() => _isDiscarded = _drawnOn is not null;

    /// <summary>Checks a server that only this client has used: its numbers may be discarded, or outdated.</summary>
    internal void Link(ServerConnection server)
    {
        if (_drawnOn != server && _drawnOn is not null)
        {
            server.SequencesOf = ServerConnection.SeveralClients;
        }
        else if (_isDiscarded)
        {
            server.Dirt |= Dirt.Sequences;
            _isDiscarded = false;
        }
    }

    /// <summary>
    /// Removes other clients' numbers before a write that is followed by a read. Otherwise the read would return one
    /// of them if the write took none.
    /// </summary>
    internal static void Isolate(ClientSession session, ServerConnection server, SequenceReaders readers)
    {
        if (server.SequencesOf == session.Id || !server.Dialect.CanDiscardSequences || session.FollowedState is null)
            return;

        if (
            PlainQuery.FactsInFront(session).Has(TextTraits.Draws)
            && session.Lease.Sequences._hold is { } hold
            && readers.Expects(hold.Next)
        )
        {
            server.Dirt |= Dirt.Sequences;
            server.SequencesOf = session.Id;
        }
    }

    /// <summary>This statement asks for a number, and the server may not have the client's own.</summary>
    internal readonly bool Wants(ClientSession session, ServerConnection server, StateEffects effects) =>
        // A value that the client has taken in this lease hides the others.
        session.FollowedState
            is { HasDrawn: false } state
        && (state.WithPrepared(effects) & StateEffects.Recalls) != 0
        && server.Replies.Status != TransactionStatus.Failed
        && !(server == _drawnOn && HasOwnNumbers(session))
        && (server.SequencesOf != session.Id || MayReturn(session, server));

    /// <summary>
    /// Returns to the server with the client's numbers, or makes this one forget those of others. Exchange: the
    /// request, still in front, may run. NeedServer: it waits for another server. Over: the session has ended.
    /// </summary>
    internal static async Task<RelayStep> RecallAsync(ClientSession session, ServerConnection server)
    {
        var memory = session.Lease.Sequences;
        if (memory.MayReturn(session, server))
        {
            await (memory._returning ?? Task.CompletedTask);
            session.Waiter.PreferredServer = memory._drawnOn!.Id;
            Serve.GiveBack(session);
            return RelayStep.NeedServer;
        }

        if (await ServerQuery.RunAsync(server, "DISCARD SEQUENCES") is not { } error)
        {
            session.Lease.Tried();
            (server.SequencesOf, server.LastWriter) = (session.Id, 0);
            return RelayStep.Exchange;
        }

        if (session.Lease.IsUntried && !server.Connection!.IsAlive)
        {
            Serve.LeaveServer(session, error.Message);
            return RelayStep.NeedServer;
        }

        session.Lease.Break("could not discard sequence state", error);
        return RelayStep.Over;
    }

    private static bool TryHold(ClientSession session, ServerConnection server, Hold hold)
    {
        if (
            hold.Timer is { IsPending: false }
            || server is not { IsUsable: true, CloseNeeded: null }
            || session.Subscription is not null
            || session.Host.RefusingServers is not null
            || !session.Overrides.Matches(server.Overrides)
        )
            return false;

        hold.Timer ??= session.Reactor.Schedule(session.Pool!.SequenceReaders!.HoldOf(hold.Key), session.Signal.Set);
        return true;
    }

    /// <summary>No other client has written on the server of the client's last write.</summary>
    private readonly bool HasOwnNumbers(ClientSession session) => !_isDiscarded && _drawnOn?.LastWriter == session.Id;

    /// <summary>
    /// The client can exchange this server for the one with its numbers. It tries once for each write.
    /// </summary>
    private readonly bool MayReturn(ClientSession session, ServerConnection server) =>
        server != _drawnOn
        && HasOwnNumbers(session)
        && _drawnOn!.State is ServerState.Idle or ServerState.Tested
        && session.Waiter.PreferredServer == 0
        && session is { Lease.IsUnused: true, KeepsServer: false }
        && server.Replies.Status == TransactionStatus.Idle;

    /// <summary>The client's last writes, and the reads that have followed them.</summary>
    private sealed class Hold
    {
        internal int Next { get; set; }

        internal int Key { get; set; }

        internal int EarlierKey { get; set; }

        internal int Reads { get; set; }

        internal int Expected { get; set; }

        internal ReactorTimer? Timer { get; set; }
    }
}
