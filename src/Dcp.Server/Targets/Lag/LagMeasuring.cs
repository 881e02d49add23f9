using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>Keeps the hosts of one entry in a <see cref="LagWatch"/> while the entry has clients. Any thread.</summary>
internal sealed class LagMeasuring(TargetSet set, TargetServices services)
{
    /// <summary>Time for which the connections of the watch stay open after the last client has left.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private volatile LagWatch? _watch;
    private long _hadClientsAt;

    /// <summary>Null if the lag is not measured now. Only <see cref="LagWatches"/> changes it.</summary>
    internal LagWatch? Watch
    {
        get => _watch;
        set => (_hadClientsAt, _watch) = (services.Clock.GetTimestamp(), value);
    }

    private bool IsWanted => set is { Members: [{ Entry.Lag: not null }, ..], IsStopped: false };

    /// <summary>Measures the lag, because a client may use a standby. Null if the entry has no limit for it.</summary>
    internal LagWatch? Use(long now)
    {
        var watch = _watch ?? (IsWanted ? services.Watches?.Join(set) : null);
        watch?.Use(now);
        return watch;
    }

    /// <summary>
    /// Waits until the standbys are judged by max_lag, for the first client after a pause. That takes a round trip, or
    /// a second if a standby is behind. On the signal's reactor.
    /// </summary>
    internal async ValueTask AwaitVerdictsAsync(Signal signal)
    {
        var reactor = signal.Reactor;
        var until = reactor.Now + reactor.ToTicks(LagJudge.Doubt * 1.5);
        while (reactor.Now < until && Use(reactor.Now) is { News: var news } watch)
        {
            if (set.Members.All(host => host.Freshness.Verdict.IsDecided || !host.IsUp || host.EndPoint is null))
                return;
            watch.Await(signal, news, until);
            await signal.WaitAsync();
        }
    }

    /// <summary>Starts or stops measuring, as the entry and its clients need. Called a few times a second.</summary>
    internal void Care()
    {
        var now = services.Clock.GetTimestamp();
        var isUsed = IsWanted && services.IsInUse?.Invoke() == true;
        if (isUsed)
            _hadClientsAt = now;
        if (isUsed && _watch is null)
            Use(now);
        else if (_watch is not null && (!IsWanted || services.Clock.GetElapsedTime(_hadClientsAt, now) >= s_patience))
            Stop();
    }

    internal void Stop()
    {
        services.Watches?.Leave(set);
        foreach (var member in set.Members)
            member.Freshness.Verdict = member.Freshness.Verdict.Paused;
    }
}
