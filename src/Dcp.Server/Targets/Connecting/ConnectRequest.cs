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
    DatabaseLogin Login,
    SharedDeadline Deadline
)
{
    /// <summary>A request whose time begins now.</summary>
    internal ConnectRequest(Reactor reactor, Target target, EndPoint endPoint, DatabaseLogin login, TimeSpan timeout)
        : this(reactor, target, endPoint, login, new SharedDeadline(reactor.Clock, timeout)) { }

    /// <summary>Null for a short-lived connection, which needs no keepalives.</summary>
    internal SocketSettings? SocketSettings { get; init; }

    /// <summary>The PROXY header that a frontend's check sends first.</summary>
    internal ProxyProtocol Proxy { get; init; }
}
