using System.Net;
using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// A client's place in a pool's queue. One for each client session, reused for every wait. Its members are for the
/// session's reactor, and for <see cref="PoolState"/> during the wait.
/// </summary>
internal sealed class Waiter(Signal signal) : Linked<Waiter>
{
    /// <summary>Limit of servers that are replaced without a pause, if they are lost on their way.</summary>
    private const int MostLost = 5;

    private long _lostIn;
    private int _lost;

    /// <summary>Set together with <see cref="Server"/> or <see cref="Failure"/>.</summary>
    internal Signal Signal => signal;

    internal Reactor Reactor => signal.Reactor;

    /// <summary>Index of the client's reactor.</summary>
    internal int Home { get; } = signal.Reactor.Index;

    /// <summary>The kind of server that the client waits for.</summary>
    internal ServerKind Kind { get; set; }

    /// <summary>The client's parameters. A free server that has them is preferred.</summary>
    internal ParameterValues? Parameters { get; set; }

    /// <summary>The id of the server that the client would like best, if it is idle; 0 for none.</summary>
    internal long PreferredServer { get; set; }

    /// <summary>The place in the order of arrival. <see cref="WaitingLine"/> maintains it.</summary>
    internal long Number { get; set; }

    /// <summary>
    /// The name under which the client shares its turns during an overload; null before its first wait, and for dcp's
    /// own questions.
    /// </summary>
    internal string? Application { get; set; }

    /// <summary>The client comes after the others during an overload (quality_of_service=background).</summary>
    internal bool IsBackground { get; set; }

    /// <summary>The place in an <see cref="OverloadOrder"/>; null before the client has met an overload.</summary>
    internal QueuePlace? Place { get; set; }

    /// <summary>The assigned server. The client sets this to null when it takes the server.</summary>
    internal ServerConnection? Server { get; set; }

    /// <summary>The error that the client gets instead of a server.</summary>
    internal PoolError? Failure { get; set; }

    /// <summary>The beginning of the wait (timestamp of the clock).</summary>
    internal long Since { get; set; }

    /// <summary>A server is on its way: from another reactor, or from its login.</summary>
    internal bool Assigned { get; set; }

    /// <summary>
    /// The client disconnected while a server was on its way. The server is given back when it arrives.
    /// </summary>
    internal bool Abandoned { get; set; }

    /// <summary>
    /// The startup parameters of the server that the client wants for itself alone (replication); null if any server
    /// will do.
    /// </summary>
    internal IReadOnlyList<KeyValuePair<string, string>>? Startup { get; set; }

    /// <summary>
    /// The only address for a server that listens for all clients; null if the server is for a client.
    /// </summary>
    internal EndPoint? ListensAt { get; init; }

    /// <summary>The client is in login, so it gets an error at once if the database cannot be logged in to.</summary>
    internal bool InLogin { get; set; }

    /// <summary>
    /// The client is authenticated, and needs a server for one round trip to check its startup parameters. It goes
    /// first, because its first request has to queue too.
    /// </summary>
    internal bool IsEndingLogin => InLogin && Application is not null && Kind == ServerKind.Shared;

    /// <summary>The value of <see cref="Since"/> for the last wait that the client was notified of.</summary>
    internal long NotifiedSince { get; set; } = long.MinValue;

    /// <summary>A time limit for waiting may end before the next heartbeat. True until that is known.</summary>
    internal bool MayHaveShortLimit { get; set; } = true;

    /// <summary>The timer for the last part of a time limit, which the heartbeat would miss.</summary>
    internal ReactorTimer? Timer { get; set; }

    /// <summary>A cancel request came while the client waited.</summary>
    internal bool IsCancelAsked { get; set; }

    /// <summary>The client has waited longer than queue_timeout.</summary>
    internal bool IsOverdue { get; set; }

    /// <summary>Counts a server that was lost on its way. True if there were several in this wait.</summary>
    internal bool HasLostMany()
    {
        (_lostIn, _lost) = (Since, _lostIn == Since ? _lost + 1 : 1);
        return _lost >= MostLost;
    }

    /// <summary>Begins a wait, and clears the results of earlier ones.</summary>
    internal void Begin(long now)
    {
        Since = now;
        Failure = null;
        Abandoned = IsCancelAsked = IsOverdue = false;
    }
}
