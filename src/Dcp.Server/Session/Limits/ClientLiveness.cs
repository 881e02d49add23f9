using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Ends a client whose host has died while output was waiting for it. The kernel sends no keepalives then, and would
/// retransmit for 15 minutes. tcp_user_timeout would also end a living client that does not read. On the session's
/// reactor.
/// </summary>
internal static class ClientLiveness
{
    /// <summary>The number of checks within one timeout, while the host is silent for longer than that.</summary>
    private const int ChecksPerTimeout = 30;

    /// <summary>Retransmissions soon become rare, so shorter keepalives would take a brief outage for death.</summary>
    private static readonly TimeSpan s_minTimeout = TimeSpan.FromSeconds(60);

    private static readonly StopRequest s_stopRequest = new(CloseReason.ClientHostDead, Error: null);

    internal static void OnHeartbeat(ClientSession session)
    {
        var reactor = session.Reactor;
        if (reactor.Now < session.NextLivenessCheckAt || GetTimeout(session.Host.Settings) is not { } timeout)
            return;
        var status = session.Connection.GetTcpStatus().GetValueOrDefault();
        if (IsDead(status, timeout))
            session.Stop(s_stopRequest);
        var delay = status.TimeSinceAck < timeout ? timeout - status.TimeSinceAck : timeout / ChecksPerTimeout;
        session.NextLivenessCheckAt = reactor.Now + reactor.ToClockTicks(delay);
    }

    /// <summary>The keepalives' total; null unless the configuration sets all of them.</summary>
    internal static TimeSpan? GetTimeout(PoolerSettings settings)
    {
        if (settings is not { TcpKeepAlive: true, TcpKeepIdle.Ticks: > 0, TcpKeepIntvl.Ticks: > 0, TcpKeepCnt: > 0 })
            return null;
        var total = settings.TcpKeepIdle + (settings.TcpKeepIntvl * settings.TcpKeepCnt);
        return total > s_minTimeout ? total : s_minTimeout;
    }

    /// <summary>
    /// The last acknowledgment may be much older than an outage. But each pause between retransmissions is as long as
    /// all earlier ones together, so a long pause shows that the outage has been long.
    /// </summary>
    internal static bool IsDead(TcpStatus status, TimeSpan timeout)
    {
        if (status.TimeSinceAck < timeout)
            return false;
        var isLongPause = status.TimeSinceSend >= s_minTimeout / 2 && status.TimeSinceSend < status.TimeSinceAck;
        return status.IsWindowUnanswered || (status.IsDataUnanswered && isLongPause);
    }
}
