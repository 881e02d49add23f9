using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Repeats a capture whose probe or scan has failed, also for an idle client. Until it succeeds, the client is pinned
/// as <see cref="StateEffects.Unverified"/>. On the client's reactor.
/// </summary>
internal sealed class CaptureRetry
{
    /// <summary>A probe that fails this often in a row is logged. A late cancel request ends only one.</summary>
    private const int LoggedFailureCount = 3;

    private static readonly TimeSpan s_minDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(16);

    private readonly ClientSession _session;
    private readonly ServerConnection _server;
    private int _failureCount;
    private long _dueAt;
    private bool _isBackingOff;
    private int _failedRequestNumber;

    internal CaptureRetry(ClientSession session)
    {
        (_session, _server) = (session, session.Lease.ActiveServer);
        Postpone(s_minDelay);
    }

    /// <summary>
    /// The next probe is not due yet. Each one could keep the client waiting for a lock. But any request may have
    /// removed the signed identity, which only a capture sends again.
    /// </summary>
    internal bool IsBackingOff =>
        _isBackingOff && (!_server.Pool.Database.SignsIdentity || _session.Lease.RequestNumber == _failedRequestNumber);

    internal void OnProbeFailed(ErrorFields error)
    {
        Postpone(SchemaLoader.GetBackoff(++_failureCount));
        (_isBackingOff, _failedRequestNumber) = (true, _session.Lease.RequestNumber);

        // The log will span several transactions.
        _session.SettingLog.MarkIncomplete();
        if (_failureCount == LoggedFailureCount)
            _session.Host.Log.ClientProblem(
                _session.LogName,
                $"stays pinned until dcp's session state query succeeds: {error.Message}"
            );
    }

    internal void OnHeartbeat(ServerConnection server)
    {
        var tracker = _session.StateTracker!;
        if ((tracker.Pins & StateEffects.Unverified) == 0 || tracker.IsPinnedPermanently)
        {
            tracker.CaptureRetry = null;
            return;
        }

        if (
            _session.Reactor.Now < _dueAt
            || !(_isBackingOff || server.Pool.Database.Schema.Scanner.IsAllowedForClient(server))
        )
            return;

        // A failed probe leaves its effects pending, unless the session has migrated since.
        if (tracker.HasUnknownCalls || server != _server)
            tracker.Record(StateEffects.Unknown);

        _isBackingOff = false;
        Postpone(s_minDelay);
        _session.Signal.Set();
    }

    private void Postpone(TimeSpan delay)
    {
        var boundedDelay = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, s_minDelay.Ticks, s_maxDelay.Ticks));
        _dueAt = _session.Reactor.Now + _session.Reactor.ToClockTicks(boundedDelay);
    }
}
