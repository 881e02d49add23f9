using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>
/// Keeps the hosts of one entry in a <see cref="LagMonitor"/> while the entry has clients. Any thread.
/// </summary>
internal sealed class LagSubscription(TargetSet set, TargetServices services)
{
    /// <summary>Time for which the connections of the monitor stay open after the last client has left.</summary>
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(5);

    private volatile LagMonitor? _monitor;
    private long _hadClientsAt;

    /// <summary>Null if the lag is not measured now. Only <see cref="LagMonitors"/> changes it.</summary>
    internal LagMonitor? Monitor
    {
        get => _monitor;
        set => (_hadClientsAt, _monitor) = (services.Clock.GetTimestamp(), value);
    }

    private bool IsEnabled => set is { States: [{ Entry.Lag: not null }, ..], IsStopped: false };

    /// <summary>Measures the lag, because a client may use a standby. Null if the entry has no limit for it.</summary>
    internal LagMonitor? EnsureMonitoring(long now)
    {
        var monitor = _monitor ?? (IsEnabled ? services.LagMonitors?.Subscribe(set) : null);
        monitor?.KeepActive(now);
        return monitor;
    }

    /// <summary>
    /// Waits until the standbys' lag has been measured, for the first client after an idle period. That takes a round
    /// trip, or a second if a standby is behind. On the signal's reactor.
    /// </summary>
    internal async ValueTask WaitUntilMeasuredAsync(Signal signal)
    {
        var reactor = signal.Reactor;
        var deadline = reactor.Now + reactor.ToClockTicks(LagEvaluator.UnknownLagGrace * 1.5);
        while (reactor.Now < deadline && EnsureMonitoring(reactor.Now) is { UpdateVersion: var version } monitor)
        {
            if (set.States.All(host => host.Lag.Status.IsMeasured || !host.IsUp || host.EndPoint is null))
                return;
            monitor.RegisterWaiter(signal, version, deadline);
            await signal.WaitAsync();
        }
    }

    /// <summary>Starts or stops measuring, as the entry and its clients need. Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        var now = services.Clock.GetTimestamp();
        var isUsed = IsEnabled && services.HasClients?.Invoke() == true;
        if (isUsed)
            _hadClientsAt = now;
        if (isUsed && _monitor is null)
            EnsureMonitoring(now);
        else if (
            _monitor is not null
            && (!IsEnabled || services.Clock.GetElapsedTime(_hadClientsAt, now) >= s_idleTimeout)
        )
            Stop();
    }

    internal void Stop()
    {
        services.LagMonitors?.Unsubscribe(set);
        foreach (var target in set.States)
            target.Lag.Status = target.Lag.Status.AsPaused;
    }
}
