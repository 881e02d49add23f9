using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Replaces a pool's servers on a host when a new one there has other defaults, as after ALTER DATABASE … SET.
/// Otherwise a client would get the old and the new defaults in turn. Any thread.
/// </summary>
internal sealed class DefaultsChangeDetector
{
    /// <summary>Hosts with different defaults behind one address must not cause a reconnect with each login.</summary>
    private static readonly TimeSpan s_minReconnectInterval = TimeSpan.FromSeconds(10);

    private ObservedDefaults? _lastObserved;

    /// <summary>Compares a server that has just logged in with the one before it.</summary>
    internal void Check(ServerConnection server, TargetState target)
    {
        var (previous, reactor, defaults) = (_lastObserved, server.Reactor, server.Defaults.Reported);
        if (previous is null || previous.Target != target || server.Pool.Settings.PoolMode == PoolMode.Session)
        {
            _lastObserved = new ObservedDefaults(target, defaults, null);
            return;
        }

        if (
            previous.Defaults.Matches(defaults)
            || (
                previous.ReplacedAt is { } replacedAt
                && reactor.Elapsed(replacedAt, reactor.Now) < s_minReconnectInterval
            )
        )
            return;

        _lastObserved = new ObservedDefaults(target, defaults, reactor.Now);
        server.Pool.DrainTarget(target, CloseReason.DefaultsChanged, abortsBusy: false);
        _ = server.UnmarkForClose(CloseReason.DefaultsChanged);
    }

    private sealed record ObservedDefaults(TargetState Target, ParameterValues Defaults, long? ReplacedAt);
}
