using System.Runtime.CompilerServices;
using Dcp.Server.Config;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <content>
/// The features that a client is involved in, and what they rule out. A new feature adds a flag, and decides each
/// question below. docs/decisions/030-involvement.md gives the reason wherever a question ignores a flag.
/// </content>
internal sealed partial class ClientSession
{
    [Flags]
    private enum Involvement
    {
        SessionPooling = 1 << 0,

        /// <summary>The client keeps its server because of state that dcp cannot restore.</summary>
        Pin = 1 << 1,

        /// <summary>An <see cref="InterceptedRequest"/> runs, even at moments when the server is in sync.</summary>
        Interception = 1 << 2,

        /// <summary>The client's transaction is on its way from one host to another.</summary>
        MovingTransaction = 1 << 3,

        /// <summary>Only a <see cref="SessionMigration"/> has the client's session.</summary>
        Migration = 1 << 4,

        /// <summary>The client has used LISTEN, so its servers' notifications must pass through dcp.</summary>
        Subscription = 1 << 5,

        /// <summary>The subscription has channels now.</summary>
        Listening = 1 << 6,

        /// <summary>A RESET has removed startup parameters that dcp has yet to set again.</summary>
        StartupRestore = 1 << 7,

        /// <summary>The next request is a read that has lost its server, and may only run read-only.</summary>
        ReadOnlyRepeat = 1 << 8,

        Standby = 1 << 9,

        /// <summary>The client's last server failed before it ran anything of the request.</summary>
        ServerSwitch = 1 << 10,

        /// <summary>dcp itself has answered the client's BEGIN, and refuses its next request.</summary>
        AnsweredBegin = 1 << 11,
    }

    /// <summary>The client keeps its server after a transaction.</summary>
    internal bool RetainsServer => Mode == PoolMode.Session || StateTracker is { IsPinned: true };

    /// <inheritdoc cref="Involvement.MovingTransaction"/>
    internal bool IsMovingTransaction => Lease.LostTransaction is not null || Lease.MovedTransaction is not null;

    /// <inheritdoc cref="Involvement.ReadOnlyRepeat"/>
    internal bool IsRepeatingRead => ConsumedBytes < Lease.ReadOnlyRepeatEnd;

    /// <summary>
    /// Another process could take over the client now: no data is in transit, and no server runs anything for it. A
    /// request that has just arrived whole does not matter, but part of one does.
    /// </summary>
    internal bool IsReadyForTransfer =>
        !IsInvolvedIn(
            Involvement.Interception
                | Involvement.MovingTransaction
                | Involvement.Migration
                | Involvement.Listening
                | Involvement.StartupRestore
                | Involvement.ReadOnlyRepeat
                | Involvement.AnsweredBegin
        )
        && !IsStopped
        && Host.Pools.CanTransfer(Connection)
        && Connection.UnsentBytes == 0
        && Connection.Error == default
        && ToServer.IsBetweenMessages
        && State switch
        {
            ClientState.Idle => true,
            ClientState.Waiting => Waiter is { Server: null, IsAssigned: false, Failure: null },
            ClientState.Active => Mode == PoolMode.Session && Lease.Server is { IsReadyForTransfer: true },
            _ => false,
        };

    /// <summary>The client could be disconnected now without interrupting a transaction.</summary>
    internal bool CanDisconnectSafely =>
        !IsInvolvedIn(Involvement.Interception | Involvement.MovingTransaction)
        && (State != ClientState.Active || (RetainsServer && Lease.Server is { Replies.IsInSync: true }));

    /// <summary>The end of the client's lifetime costs it no pinned state.</summary>
    internal bool CanExpire =>
        (State == ClientState.Idle && !IsInvolvedIn(Involvement.MovingTransaction | Involvement.Migration))
        || IsInvolvedIn(Involvement.SessionPooling);

    /// <summary>The client needs nothing of its new server that takes a round trip of its own.</summary>
    internal bool CanPrependSync =>
        !IsInvolvedIn(
            Involvement.SessionPooling
                | Involvement.MovingTransaction
                | Involvement.Migration
                | Involvement.Subscription
                | Involvement.ServerSwitch
        );

    /// <summary>The client's session does not depend on one server, and dcp sees all its statements.</summary>
    internal bool CanSurviveServerLoss =>
        // A prepared transaction is the only pin that outlives its server.
        StateTracker is { Pins: StateEffects.None or StateEffects.PreparedTransaction }
        // The next server would repeat the random numbers that the client has got from this one.
        && !(StateTracker.Seed is { IsOnServer: true } && Lease.Phase == LeasePhase.Answered)
        && TrackedStatements is { IsUnnamedOnlyOnServer: false }
        && !IsInvolvedIn(Involvement.Subscription | Involvement.Standby);

    /// <summary>dcp's record is the client's whole session, and the client is ready for a response.</summary>
    internal bool CanGetLocalResponse =>
        StateTracker is { Mode: SessionStateMode.Follow }
        && !IsInvolvedIn(Involvement.Pin | Involvement.MovingTransaction | Involvement.Migration)
        && !Connection.IsCongested;

    /// <summary>A ping proves no more on a server than that the database responds.</summary>
    internal bool CanGetPingResponse =>
        !IsInvolvedIn(Involvement.SessionPooling | Involvement.MovingTransaction | Involvement.Migration)
        && !Connection.IsCongested;

    /// <summary>The client is in session pooling, but has had no server, and so has no state.</summary>
    internal bool CanChangeMode =>
        IsInvolvedIn(Involvement.SessionPooling) && !IsInvolvedIn(Involvement.Migration) && Lease.Server is null;

    /// <summary>The client needs its server for nothing but one read, and could run that on any other.</summary>
    internal bool CanPipeline =>
        CanPrependSync
        && !IsInvolvedIn(
            Involvement.Pin | Involvement.StartupRestore | Involvement.ReadOnlyRepeat | Involvement.AnsweredBegin
        );

    /// <summary>Inlined, so that a question evaluates only its own flags.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsInvolvedIn(Involvement any) =>
        ((any & Involvement.SessionPooling) != 0 && Mode == PoolMode.Session)
        || ((any & Involvement.Pin) != 0 && StateTracker is { IsPinned: true })
        || ((any & Involvement.Interception) != 0 && Lease.IsIntercepting)
        || ((any & Involvement.MovingTransaction) != 0 && IsMovingTransaction)
        || ((any & Involvement.Migration) != 0 && Migration is not null)
        || ((any & Involvement.Subscription) != 0 && Subscription is not null)
        || ((any & Involvement.Listening) != 0 && !Channels.IsEmpty)
        || ((any & Involvement.StartupRestore) != 0 && StartupDefaults is { NeedsRestore: true })
        || ((any & Involvement.ReadOnlyRepeat) != 0 && IsRepeatingRead)
        || ((any & Involvement.Standby) != 0 && ReadRouter is { IsOnStandby: true })
        || ((any & Involvement.ServerSwitch) != 0 && Lease.LostServerCount > 0)
        || ((any & Involvement.AnsweredBegin) != 0 && PlannedDisconnect is { HasAnsweredBegin: true });
}
