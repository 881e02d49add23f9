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
    internal IReadOnlyList<KeyValuePair<string, string>>? DedicatedStartupParameters { get; init; }

    /// <summary>
    /// The server serves a single client, and takes no slot in the pool, because the client already had it in another
    /// process.
    /// </summary>
    internal bool IsInherited { get; init; }

    /// <summary>
    /// The server listens to notifications for all clients of the database, and runs no queries for them.
    /// </summary>
    internal bool IsListening { get; init; }

    internal ServerKind Kind =>
        DedicatedStartupParameters is null ? ServerKind.Shared
        : IsListening ? ServerKind.Listening
        : IsInherited ? ServerKind.Inherited
        : ServerKind.Dedicated;

    /// <summary>
    /// The server's state, which is the list that contains it. Only <see cref="ServerLists.Move"/> changes it.
    /// </summary>
    internal ServerState State { get; set; }

    /// <summary>The server runs the check query. If that succeeds, a waiting client gets the server.</summary>
    internal bool IsBeingChecked { get; set; }

    /// <summary>Index of the reactor on which the pool last had the server.</summary>
    internal int ReactorIndex { get; set; }

    /// <summary>The connection is alive and in sync, and has no unread bytes.</summary>
    internal abstract bool IsUsable { get; }

    /// <summary>
    /// The target that counts this connection; null before its login and after its end. Set without a lock; any thread
    /// may read it.
    /// </summary>
    internal TargetState? TargetState { get; set; }

    /// <summary>The time of the login, as a timestamp.</summary>
    internal long ConnectedAt { get; set; }

    /// <summary>
    /// Its standby has reported a position after the server's login, so it has not restarted unnoticed.
    /// </summary>
    internal bool IsLagVerified { get; set; }

    /// <summary>The TCP settings of its login; null if another process has logged in.</summary>
    internal (KeepAliveLevel Level, TimeSpan Timeout)? KeepAlive { get; set; }

    /// <summary>The server has run queries of clients.</summary>
    internal bool HasServed { get; set; }

    /// <summary>
    /// The time at which the pool gave the server to a client; null if the server has none, or that client has given
    /// up.
    /// </summary>
    internal long? LeasedAt { get; set; }

    internal long IdleSince { get; set; }

    /// <summary>The time of the last request that the server received with no replies pending.</summary>
    internal long LastRequestAt { get; set; }

    /// <summary>
    /// The time since which the database may have been waiting for a request. The time of the last response is less
    /// reliable, because on a busy machine the response may have stayed unread for a while.
    /// </summary>
    internal long QuietSince => Math.Max(LastRequestAt, ConnectedAt);

    /// <summary>The position in the order in which servers became idle.</summary>
    internal long IdleSequence { get; set; }

    /// <summary>
    /// The reason to close the server when it comes back, such as a changed configuration or a pause; null if it may
    /// stay. Any thread.
    /// </summary>
    internal CloseReason? CloseReason { get; set; }

    /// <summary>Its pinned client runs nothing until RESUME, so PAUSE need not wait. Any thread may read.</summary>
    internal bool IsParked { get; set; }

    /// <summary>The number of cancel requests for this server that are still on their way.</summary>
    internal int PendingCancelCount { get; set; }

    /// <summary>Keeps an earlier reason, except a pause, which a pinned client's server may outlast.</summary>
    internal void MarkForClose(CloseReason reason)
    {
        if (CloseReason is null || CloseReason == CloseReason.Paused)
            CloseReason = reason;
    }

    /// <summary>The server could run a request of a client with these parameters as it is.</summary>
    internal virtual bool MatchesParameters(ParameterValues parameters) => true;

    /// <summary>The lifetime, shortened by this server's jitter.</summary>
    internal long GetJitteredLifetime(long lifetime, int jitterPercent) =>
        jitterPercent == 0 ? lifetime : (long)(lifetime * (1 - (jitterPercent / 100.0 * ConnectionIds.GetJitter(Id))));
}

/// <summary>The use of a server, which decides the limits that apply to it.</summary>
internal enum ServerKind
{
    /// <summary>For any client that waits.</summary>
    Shared,

    /// <summary>
    /// For one client from its login to its end (replication), whose stream no other client can continue. Counts like
    /// any other.
    /// </summary>
    Dedicated,

    /// <summary>For all clients that listen to notifications. The pool's size does not count it.</summary>
    Listening,

    /// <summary>For one client that already had it in another process. The pool's size does not count it.</summary>
    Inherited,
}
