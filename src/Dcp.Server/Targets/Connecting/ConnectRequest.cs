using System.Net;
using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>The parameters of a <see cref="DatabaseConnection"/>.</summary>
/// <param name="Reactor">The reactor where the connection will be used.</param>
/// <param name="Deadline">The limit for the connection, the login and everything after it.</param>
internal sealed record ConnectRequest(
    Reactor Reactor,
    Target Target,
    EndPoint EndPoint,
    RoundTrip RoundTrip,
    DatabaseLogin Login,
    SharedDeadline Deadline
)
{
    /// <summary>A request whose time begins now.</summary>
    internal ConnectRequest(
        Reactor reactor,
        Target target,
        EndPoint endPoint,
        RoundTrip roundTrip,
        DatabaseLogin login,
        TimeLimit limit
    )
        : this(reactor, target, endPoint, roundTrip, login, new SharedDeadline(reactor.Clock, limit)) { }

    /// <summary>A request to a host whose name is resolved. Its time begins now.</summary>
    internal ConnectRequest(Reactor reactor, TargetState host, DatabaseLogin login, TimeLimit limit)
        : this(reactor, host.Entry.Target, host.EndPoint!, host.RoundTrip, login, limit) { }

    /// <summary>Null for a short-lived connection, which needs no keepalives.</summary>
    internal SocketSettings? SocketSettings { get; init; }

    /// <summary>The PROXY header that a frontend's check sends first.</summary>
    internal ProxyProtocol Proxy { get; init; }
}
