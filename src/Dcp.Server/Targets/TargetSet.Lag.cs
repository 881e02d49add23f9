using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <content>The measuring of the standbys' lag, while the entry has clients.</content>
internal sealed partial class TargetSet
{
    /// <summary>Time for which the connections of the watch stay open after the last client has left.</summary>
    private static readonly TimeSpan s_keepsWatch = TimeSpan.FromSeconds(5);

    private volatile LagWatch? _lagWatch;
    private long _hadClientsAt;

    internal TargetServices Services => _services;

    /// <summary>Null if the lag of standbys is not measured now. Only <see cref="LagWatches"/> changes it.</summary>
    internal LagWatch? LagWatch
    {
        get => _lagWatch;
        set => (_lagWatch, _hadClientsAt) = (value, Clock.GetTimestamp());
    }

    internal bool WantsPrimary => _attrs is SessionAttrs.Primary or SessionAttrs.ReadWrite;

    private bool HasLagLimit => Members is [{ Entry.Lag: not null }, ..] && !IsStopped;

    /// <summary>Measures the lag, because a client may use a standby. Null if the entry has no limit for it.</summary>
    internal LagWatch? WatchLag(long now)
    {
        var watch = _lagWatch ?? (HasLagLimit ? _services.Watches?.Join(this) : null);
        watch?.Use(now);
        return watch;
    }

    /// <summary>
    /// Waits until the standbys are judged by max_lag, for the first client after a pause. That takes a round trip, or
    /// a second if a standby is behind. On the signal's reactor.
    /// </summary>
    internal async ValueTask AwaitLagAsync(Signal signal)
    {
        var reactor = signal.Reactor;
        var until = reactor.Now + reactor.ToTicks(LagJudge.Doubt * 1.5);
        while (reactor.Now < until && WatchLag(reactor.Now) is { News: var news } watch)
        {
            if (Members.All(member => member.Freshness.Verdict.IsDecided || !member.IsUp))
                return;
            watch.Await(signal, news, until);
            await signal.WaitAsync();
        }
    }

    private void CareForLag()
    {
        var now = Clock.GetTimestamp();
        var isUsed = HasLagLimit && _services.IsInUse?.Invoke() == true;
        if (isUsed)
            _hadClientsAt = now;
        if (isUsed && _lagWatch is null)
            WatchLag(now);
        else if (_lagWatch is not null && (!HasLagLimit || Clock.GetElapsedTime(_hadClientsAt, now) >= s_keepsWatch))
            LeaveWatch();
    }

    private void LeaveWatch()
    {
        _services.Watches?.Leave(this);
        foreach (var member in Members)
            member.Freshness.Verdict = member.Freshness.Verdict with { Lag = null, IsDecided = false };
    }
}
