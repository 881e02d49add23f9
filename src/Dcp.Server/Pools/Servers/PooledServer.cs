using System.Runtime.CompilerServices;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// A server as its pool's decisions see it, without the connection. <see cref="PoolScheduler"/> reads it under the
/// pool's lock.
/// </summary>
internal abstract class PooledServer : IntrusiveNode<PooledServer>
{
    /// <summary>The number of this connection. Unique in the process.</summary>
    internal long Id { get; init; }

    /// <summary>
    /// The startup parameters of a server that serves a single client, and is closed after it; otherwise null.
    /// </summary>
    internal IReadOnlyList<KeyValuePair<string, string>>? DedicatedStartupParameters { get; set; }

    /// <summary>The server's kind. Always shared if <see cref="DedicatedStartupParameters"/> is null.</summary>
    internal ServerKind Kind
    {
        get => DedicatedStartupParameters is null ? ServerKind.Shared : field;
        set;
    } = ServerKind.Dedicated;

    internal bool IsReplication => DedicatedStartupParameters?.Any(parameter => parameter.Key == "replication") == true;

    /// <summary>The server's state, which is the list that contains it.</summary>
    internal ServerState State { get; private set; }

    /// <summary>The server runs the check query. If that succeeds, a waiting client gets the server.</summary>
    internal bool IsBeingChecked { get; private set; }

    /// <summary>Index of the reactor on which the pool last had the server.</summary>
    internal int ReactorIndex { get; private protected set; }

    /// <summary>The connection is alive and in sync, and has no unread bytes.</summary>
    internal abstract bool IsUsable { get; }

    /// <summary>
    /// The target that counts this connection; null before its login and after its end. Set without a lock; any thread
    /// may read it.
    /// </summary>
    internal TargetState? TargetState { get; private set; }

    /// <summary>The <see cref="HostQuery.StartTimeColumn"/> of its standby; 0 if unknown. Any thread.</summary>
    internal long StandbyStartTime { get; set; }

    /// <summary>It only shows whether a login would succeed, and never joins its pool.</summary>
    internal bool IsTrial { get; init; }

    /// <summary>The version of the defaults at its login; null if that is unknown.</summary>
    internal RoleDefaults? RoleDefaults { get; set; }

    /// <summary>The time of the login, as a timestamp.</summary>
    internal long ConnectedAt { get; private protected set; }

    internal ServerTaints Taints { get; } = new();

    /// <summary>The server has run queries of clients.</summary>
    internal bool HasServed { get; private set; }

    /// <summary>
    /// The time at which the pool gave the server to a client; null if the server has none, or that client has given
    /// up.
    /// </summary>
    internal long? LeasedAt { get; private set; }

    internal long IdleSince { get; private set; }

    /// <summary>The time of the last request that the server received with no replies pending.</summary>
    internal long LastRequestAt { get; private set; }

    /// <summary>
    /// The time since which the database may have been waiting for a request. The time of the last response is less
    /// reliable, because on a busy machine the response may have stayed unread for a while.
    /// </summary>
    internal long QuietSince => Math.Max(LastRequestAt, ConnectedAt);

    /// <summary>The position in the order in which servers became idle.</summary>
    internal long IdleSequence { get; private set; }

    /// <summary>
    /// The reason to close the server when it comes back, such as a changed configuration or a pause; null if it may
    /// stay. Any thread.
    /// </summary>
    internal CloseReason? CloseReason { get; private set; }

    /// <summary>Its pinned client runs nothing until RESUME, so PAUSE need not wait. Any thread may read.</summary>
    internal bool IsParked { get; private set; }

    /// <summary>Its client keeps the server between transactions. Any thread; may be one heartbeat late.</summary>
    internal virtual bool IsRetained => false;

    /// <summary>The id of the server's client if it was pinned or in a session at the last heartbeat, or 0.</summary>
    private protected long RetainingClientId { get; private set; }

    /// <summary>That client was pinned.</summary>
    private protected bool WasPinned { get; private set; }

    /// <summary>The number of cancel requests for this server that are still on their way.</summary>
    internal int PendingCancelCount { get; private set; }

    /// <summary>Other clients' reads that it has received behind the present one; null if there are none.</summary>
    internal IReadPipeline? Pipeline { get; set; }

    /// <summary>For <see cref="ServerLists.Move"/>. An invalid transition is a bug, and throws.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void ChangeState(ServerState to)
    {
        if (!IsValidTransition(State, to))
            ThrowInvalidTransition(to);
        State = to;
    }

    /// <summary>Lets a server that has left the pool's lists join them again, as a new one for listening.</summary>
    internal void RenewAsListening(IReadOnlyList<KeyValuePair<string, string>> parameters)
    {
        if (State != ServerState.Closed)
            ThrowInvalidTransition(ServerState.New);
        (DedicatedStartupParameters, Kind, State) = (parameters, ServerKind.Listening, ServerState.New);
    }

    internal void OnLeased(long? now) => LeasedAt = now;

    internal void MarkServed() => HasServed = true;

    internal void OnRequestSent(long now) => LastRequestAt = now;

    /// <summary>Records that the client has given up its transaction, so that its duration does not count.</summary>
    internal void OnAbandoned() => LeasedAt = null;

    internal void OnReturned() => (IsBeingChecked, LeasedAt) = (false, null);

    internal void OnIdle(long now, int reactorIndex, long sequence) =>
        (IdleSince, ReactorIndex, IdleSequence) = (now, reactorIndex, sequence);

    /// <summary>Continues the idle time from before an internal query, unless a client has the server now.</summary>
    internal void RestoreIdleSince(long idleSince)
    {
        if (State == ServerState.Idle)
            IdleSince = idleSince;
    }

    internal void BeginCheck() =>
        IsBeingChecked = State == ServerState.Idle ? true : throw new InvalidOperationException("A server is in use.");

    /// <summary>The check continues, but waiting clients no longer count on this server.</summary>
    internal void OnCheckOverdue() => IsBeingChecked = false;

    internal void SetParked(bool isParked) => IsParked = isParked;

    internal void SetRetainingClient(long clientId, bool isPinned) =>
        (RetainingClientId, WasPinned) = (clientId, isPinned);

    /// <summary>A late signal could hit any request behind the present one, so no other client may have one.</summary>
    internal void BeginCancel()
    {
        PendingCancelCount++;
        Pipeline?.RecallFollowers();
    }

    internal void EndCancel()
    {
        if (PendingCancelCount == 0)
            throw new InvalidOperationException("No cancel request is on its way.");
        PendingCancelCount--;
    }

    /// <summary>Records the target that counts this server until <see cref="ReleaseTarget"/>.</summary>
    internal void HoldTarget(TargetState target) =>
        TargetState = TargetState is null ? target : throw new InvalidOperationException("A server has one target.");

    internal void ReleaseTarget()
    {
        TargetState?.Release();
        TargetState = null;
    }

    /// <summary>
    /// Replaces a mark that only prevents reuse, which would hide the new reason. A pause replaces none, because RESUME
    /// withdraws it. A replication server never comes back, so a mark disconnects its client.
    /// </summary>
    internal void MarkForClose(CloseReason reason)
    {
        if (reason.SparesReplication && IsReplication)
            return;
        if (CloseReason is null || (CloseReason.Effect != MarkEffect.Obsolete && reason != CloseReason.Paused))
            CloseReason = reason;
    }

    /// <summary>Clears the close mark if it has this reason. Returns any other reason to close it.</summary>
    internal CloseReason? UnmarkForClose(CloseReason reason) =>
        CloseReason == reason ? CloseReason = null : CloseReason;

    /// <summary>The server could run a request of a client with these parameters as it is.</summary>
    internal virtual bool MatchesParameters(ParameterValues parameters) => true;

    /// <summary>The lifetime, shortened by this server's jitter.</summary>
    internal long GetJitteredLifetime(long lifetime, int jitterPercent) =>
        jitterPercent == 0 ? lifetime : (long)(lifetime * (1 - (jitterPercent / 100.0 * ConnectionIds.GetJitter(Id))));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsValidTransition(ServerState from, ServerState to) =>
        from switch
        {
            ServerState.New => to is ServerState.Active or ServerState.Closed,
            ServerState.Idle => to is ServerState.Active or ServerState.Tested,
            ServerState.Active => to is not (ServerState.New or ServerState.Active),
            ServerState.Tested => to is not (ServerState.New or ServerState.Tested),
            ServerState.BeingCanceled => to is ServerState.Active or ServerState.Idle or ServerState.Closed,
            _ => false,
        };

    private void ThrowInvalidTransition(ServerState to) =>
        throw new InvalidOperationException($"A server cannot go from {State} to {to}.");
}

/// <summary>The use of a server, which decides the limits that apply to it.</summary>
internal enum ServerKind
{
    /// <summary>For any client that waits.</summary>
    Shared,

    /// <summary>
    /// For one client from its login to its end (replication), whose stream no other client can continue. The pool's
    /// size counts it.
    /// </summary>
    Dedicated,

    /// <summary>For all clients that listen to notifications. The pool's size does not count it.</summary>
    Listening,

    /// <summary>For one client that already had it in another process. The pool's size does not count it.</summary>
    Inherited,
}
