using System.Net;
using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// A client's position in a pool's queue. One for each client session, reused for every wait. Its members are for the
/// session's reactor, and for <see cref="PoolScheduler"/> during the wait.
/// </summary>
internal sealed class Waiter(Signal signal) : IntrusiveNode<Waiter>
{
    /// <summary>Maximum number of servers that are replaced without a pause, if they are lost on their way.</summary>
    private const int MaxLostServers = 5;

    private long _lostServerWaitSince;
    private int _lostServerCount;

    /// <summary>Set together with <see cref="Server"/> or <see cref="Failure"/>.</summary>
    internal Signal Signal => signal;

    internal Reactor Reactor => signal.Reactor;

    /// <summary>Index of the client's reactor.</summary>
    internal int ReactorIndex { get; } = signal.Reactor.Index;

    /// <summary>The kind of server that the client waits for.</summary>
    internal ServerKind Kind { get; set; }

    /// <summary>The client's parameters. A free server that has them is preferred.</summary>
    internal ParameterValues? Parameters { get; set; }

    /// <summary>Null if any server fits the client.</summary>
    internal Tolerations? Tolerations { get; set; }

    /// <summary>The id of the server that the client would like best, if it is idle; 0 for none.</summary>
    internal long PreferredServerId { get; set; }

    /// <summary>The position in the order of arrival. <see cref="WaitQueue"/> maintains it.</summary>
    internal long Sequence { get; set; }

    /// <summary>
    /// The name under which the client shares its turns during an overload; null before its first wait, and for dcp's
    /// own queries.
    /// </summary>
    internal string? Application { get; set; }

    /// <summary>The client comes after the others during an overload (quality_of_service=background).</summary>
    internal bool IsBackground { get; set; }

    /// <summary>The position in an <see cref="OverloadOrder"/>; null before the client has met an overload.</summary>
    internal ApplicationQueueNode? OverloadNode { get; set; }

    /// <summary>The client's session; null for dcp's own queries.</summary>
    internal object? Owner { get; init; }

    /// <summary>The pipeline that has sent the client's request, which is then in no queue; otherwise null.</summary>
    internal IReadPipeline? Pipeline { get; set; }

    /// <summary>The position in the client's stream of the last request that a pipeline has sent.</summary>
    internal long FollowedAt { get; set; } = -1;

    /// <summary>The assigned server. The client sets this to null when it takes the server.</summary>
    internal ServerConnection? Server { get; set; }

    /// <summary>The error that the client gets instead of a server.</summary>
    internal PoolError? Failure { get; set; }

    /// <summary>The beginning of the wait (timestamp of the clock).</summary>
    internal long WaitingSince { get; set; }

    /// <summary>A server is on its way: from another reactor, or from its login.</summary>
    internal bool IsAssigned { get; set; }

    /// <summary>
    /// The client disconnected while a server was on its way. The server is released when it arrives.
    /// </summary>
    internal bool IsAbandoned { get; set; }

    /// <summary>
    /// The startup parameters of the server that the client wants for itself alone (replication); null if any server
    /// will do.
    /// </summary>
    internal IReadOnlyList<KeyValuePair<string, string>>? DedicatedStartupParameters { get; set; }

    /// <summary>
    /// The only address for a server that listens for all clients; null if the server is for a client.
    /// </summary>
    internal EndPoint? ListenEndPoint { get; init; }

    /// <summary>The client is in login, so it gets an error at once if the database cannot be logged in to.</summary>
    internal bool IsInLogin { get; set; }

    /// <summary>dcp itself wants the server, so an overdue check of the database can wait.</summary>
    internal bool IsInternal { get; init; }

    /// <summary>
    /// The client is authenticated, and needs a server for one round trip to check its startup parameters. It goes
    /// first, because its first request has to queue too.
    /// </summary>
    internal bool IsFinishingLogin => IsInLogin && Application is not null && Kind == ServerKind.Shared;

    /// <summary>The value of <see cref="WaitingSince"/> for the last wait that the client was notified of.</summary>
    internal long NotifiedWaitSince { get; set; } = long.MinValue;

    /// <summary>A time limit for waiting may end before the next heartbeat. True until that is known.</summary>
    internal bool MayHaveShortTimeout { get; set; } = true;

    /// <summary>The timer for the last part of a time limit, which the heartbeat would miss.</summary>
    internal ReactorTimer? TimeoutTimer { get; set; }

    /// <summary>The next request has waited for the shared LISTEN connection, and must not do so again.</summary>
    internal bool HasWaitedForHub { get; set; }

    /// <summary>A cancel request came while the client waited.</summary>
    internal bool IsCancelRequested { get; set; }

    /// <summary>
    /// The client has canceled a request that cannot be refused. It will roll back at once, so its turn says nothing
    /// about the pool's speed.
    /// </summary>
    internal bool HasGivenUp { get; set; }

    /// <summary>The client has waited longer than queue_timeout.</summary>
    internal bool HasQueueTimedOut { get; set; }

    /// <summary>
    /// Counts a server that was lost during its handoff. True once this wait has reached the maximum.
    /// </summary>
    internal bool RecordLostServer()
    {
        (_lostServerWaitSince, _lostServerCount) = (
            WaitingSince,
            _lostServerWaitSince == WaitingSince ? _lostServerCount + 1 : 1
        );
        return _lostServerCount >= MaxLostServers;
    }

    /// <summary>Begins a wait, and clears the results of earlier ones.</summary>
    internal void BeginWait(long now)
    {
        WaitingSince = now;
        Failure = null;
        IsAbandoned = HasGivenUp = IsCancelRequested = HasQueueTimedOut = false;
    }
}
