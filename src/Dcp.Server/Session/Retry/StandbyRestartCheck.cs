using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Tells a standby's shutdown from pg_terminate_backend where <see cref="LossInvestigator"/> cannot, because a proxy
/// accepts connections for the standby. Only a standby that is still running answers a later WAL poll with the same
/// start time. On the server's reactor.
/// </summary>
internal static class StandbyRestartCheck
{
    /// <summary>The server has ended with 57P01, and its standby does not answer a poll in time.</summary>
    internal static async Task<bool> MayHaveStoppedAsync(ServerConnection server)
    {
        var reactor = server.Reactor;
        if (
            server is not { FinalMessage.SqlState: SqlState.AdminShutdown, TargetState: { Lag.WalState: { } wal } host }
            || server.StandbyStartTime == 0
            || server.Pool.Database.Targets?.LagSubscription.EnsureMonitoring(reactor.Now) is not { } monitor
        )
            return false;

        // The termination may have hit the poll's connection too, which then has to log in again.
        var timeout = WalPollConnection.ResponseTimeout + (host.RoundTrip.Allowance * RoundTrip.PerLogin);
        var deadline = reactor.Now + reactor.ToClockTicks(timeout);
        var lostAt = monitor.Now;
        wal.RequestPollAfter(lostAt);
        Signal signal = new(reactor);
        while (reactor.Now < deadline)
        {
            var version = monitor.UpdateVersion;
            var startTime = wal.StartTime;
            if (startTime != 0 && wal.AnsweredPollSentAt > lostAt && wal.StartTime == startTime)
                return startTime != server.StandbyStartTime;

            // The standby is up and has locked the role out, so the read must not run on the primary.
            if (wal.LoginRefusedAt > lostAt)
                return false;
            monitor.KeepActive(reactor.Now);
            monitor.RegisterWaiter(signal, version, deadline);
            await signal.WaitAsync();
        }

        return wal.LoginRefusedAt <= lostAt;
    }
}
