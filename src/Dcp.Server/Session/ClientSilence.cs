using Dcp.Net;

namespace Dcp.Server.Session;

/// <summary>
/// Measures the time since a client's host has acknowledged its last response. That can be long after dcp wrote it, if
/// the client is slow or far away, or if dcp gets no CPU. Later output, such as a notification, does not end a silence.
/// On the session's reactor.
/// </summary>
internal sealed class ClientSilence(ClientSession session)
{
    /// <summary>
    /// A client that has accepted no output for this long has stopped reading. It would hold up each drain until its
    /// timeout.
    /// </summary>
    private static readonly TimeSpan s_maxStall = TimeSpan.FromSeconds(10);

    private long _silentSince = long.MinValue;
    private long _lastProgressAt = long.MinValue;
    private long _unsentBytes;
    private bool _wasSending;

    /// <summary>
    /// A listener's output may be notifications, which belong to no call and may never end. So only dcp's own buffer
    /// counts, and reading gains no time.
    /// </summary>
    internal bool IsListener => session.Subscription is not null || session.ToClient.HasForwardedNotification;

    /// <summary>Null while the response is on its way.</summary>
    internal TimeSpan? Measure()
    {
        var (respondedAt, now) = (session.ActivityStartedAt, session.Reactor.Now);
        if (_silentSince < respondedAt)
        {
            var leftAt = FindEndOfSending(respondedAt, now);
            if (leftAt is not null)
                _silentSince = _wasSending ? now : leftAt.Value;
            _wasSending = leftAt is null;
        }

        return _wasSending ? null : session.Reactor.Elapsed(_silentSince, now);
    }

    /// <summary>Null if the response is still on its way to a client that reads.</summary>
    private long? FindEndOfSending(long respondedAt, long now)
    {
        var unsentBytes = session.Connection.UnsentBytes;
        if (unsentBytes < _unsentBytes && !IsListener)
            _lastProgressAt = now;
        _unsentBytes = unsentBytes;
        var hasStalled = session.Reactor.Elapsed(Math.Max(respondedAt, _lastProgressAt), now) >= s_maxStall;
        if (unsentBytes > 0 && !hasStalled)
            return null;
        if (IsListener || session.Connection.GetTcpStatus() is not { } status)
            return respondedAt;
        if (!status.HasOutput)
            return Math.Max(respondedAt, now - session.Reactor.ToClockTicks(status.TimeSinceAck));
        return hasStalled && GetTimeSinceProgress(status) >= s_maxStall ? respondedAt : null;
    }

    /// <summary>A stalled reader still acknowledges the kernel's probes, and a lost host is still sent data.</summary>
    private static TimeSpan GetTimeSinceProgress(TcpStatus status) =>
        status.Retransmits > 0 ? status.TimeSinceAck : status.TimeSinceSend;
}
