using System.Net;
using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>The parameters of one check.</summary>
/// <param name="EndPoint">The target's address. The check may use another port.</param>
/// <param name="Proxy">The PROXY header that the check sends.</param>
internal sealed record CheckRequest(
    Reactor Reactor,
    EndPoint EndPoint,
    Target Target,
    CheckConfig Config,
    HealthCheckLogin Login,
    ProxyProtocol Proxy = ProxyProtocol.None
)
{
    /// <summary>The target has passed a check, and was not down since.</summary>
    internal bool WasReady { get; init; }

    /// <summary>The target has refused to report its timeline, so it is not asked again.</summary>
    internal bool IsTimelineDenied { get; init; }

    /// <summary>
    /// The first bytes of the check's connection. In the words of proxy-protocol.txt, the connection is LOCAL: no
    /// client is behind it.
    /// </summary>
    internal ReadOnlySpan<byte> ProxyHeader =>
        Proxy switch
        {
            ProxyProtocol.V1 => "PROXY UNKNOWN\r\n"u8,
            ProxyProtocol.V2 => "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"u8,
            _ => [],
        };

    /// <summary>The address that this check connects to.</summary>
    internal EndPoint CheckedEndPoint => WithPort(Config.Method.Port);

    internal EndPoint WithPort(int? port) =>
        EndPoint is IPEndPoint ip && port is { } checkPort ? new IPEndPoint(ip.Address, checkPort) : EndPoint;
}
