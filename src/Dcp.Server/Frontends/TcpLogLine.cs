using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Frontends;

/// <summary>The log line for a connection, in the format of HAProxy's <c>option tcplog</c>.</summary>
internal static class TcpLogLine
{
    /// <summary>
    /// <c>client [accept date] frontend frontend/server Tw/Tc/Tt bytes_read end
    /// clients/frontend's/backend's/server's/retries queues</c>; times in milliseconds, -1 for steps that did not
    /// happen.
    /// </summary>
    internal static void Write(PoolerLog log, TcpProxySession session, Frontend frontend)
    {
        var reactor = session.Reactor;
        var queueTime =
            session.TargetChosenAt < 0 ? -1 : ElapsedMilliseconds(reactor, session.AcceptedAt, session.TargetChosenAt);
        var connectTime =
            session.ConnectedAt < 0 ? -1 : ElapsedMilliseconds(reactor, session.TargetChosenAt, session.ConnectedAt);
        var totalTime = ElapsedMilliseconds(reactor, session.AcceptedAt, reactor.Now);
        log.ProxySessionEnded(
            FormatClient(session.Source),
            session.AcceptedUtc.UtcDateTime.ToString("dd/MMM/yyyy:HH:mm:ss.fff", CultureInfo.InvariantCulture),
            frontend.Name,
            $"{frontend.Name}/{session.LastTarget?.Name ?? "<NOSRV>"}",
            queueTime,
            connectTime,
            totalTime,
            session.BytesSent,
            session.Termination.Code,
            $"{frontend.ClientCount}/{frontend.ClientCount}/{frontend.ActiveCount}/{session.Target?.ConnectionCount ?? 0}/{session.Retries}",
            frontend.WaitingCount,
            session.Termination.Reason
        );
    }

    private static string FormatClient(EndPoint? source) =>
        source switch
        {
            IPEndPoint ip => $"{ip.Address}:{ip.Port}",
            UnixDomainSocketEndPoint => "unix:1",
            _ => "-:0",
        };

    private static long ElapsedMilliseconds(Reactor reactor, long from, long to) =>
        (long)reactor.Elapsed(from, to).TotalMilliseconds;
}
