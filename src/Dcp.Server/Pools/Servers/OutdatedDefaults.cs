using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Replaces a pool's servers on a host when a new one there has other defaults, as after ALTER DATABASE … SET.
/// Otherwise a client would get the old and the new defaults in turn. Any thread.
/// </summary>
internal sealed class OutdatedDefaults
{
    /// <summary>Hosts with different defaults behind one address must not cause a reconnect with each login.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(10);

    private Login? _last;

    /// <summary>Compares a server that has just logged in with the one before it.</summary>
    internal void Check(ServerConnection server, Member member)
    {
        var (last, reactor, defaults) = (_last, server.Reactor, server.Defaults.Reported);
        if (last is null || last.Member != member || server.Pool.Settings.PoolMode == PoolMode.Session)
        {
            _last = new Login(member, defaults, null);
            return;
        }

        if (
            last.Defaults.Matches(defaults) || (last.ReplacedAt is { } at && reactor.Elapsed(at, reactor.Now) < s_pause)
        )
            return;

        _last = new Login(member, defaults, reactor.Now);
        server.Pool.Leave(member, Pool.ConfigurationChanged, cut: false);
        server.CloseNeeded = null;
    }

    private sealed record Login(Member Member, ParameterValues Defaults, long? ReplacedAt);
}
