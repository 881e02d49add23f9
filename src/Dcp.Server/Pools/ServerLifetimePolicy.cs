using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>Decides which servers of a pool are too old (server_lifetime). Under the pool's lock.</summary>
internal struct ServerLifetimePolicy
{
    private long _lifetimeTicks;
    private int _jitterPercent;
    private long? _lastRetiredAt;

    internal void Configure(PoolerSettings settings, PoolTime time) =>
        (_lifetimeTicks, _jitterPercent) = (time.ToClockTicks(settings.ServerLifetime), settings.ServerLifetimeJitter);

    /// <summary>True if the server has to be closed now. The caller closes it.</summary>
    /// <param name="maxOpenServers">Limit of the pool's open servers; 0 for none.</param>
    internal bool TryRetire(PooledServer server, int maxOpenServers, long now)
    {
        if (_lifetimeTicks == 0)
            return server.HasServed;
        if (now - server.ConnectedAt < server.GetJitteredLifetime(_lifetimeTicks, _jitterPercent))
            return false;
        // Servers are closed one by one over the lifetime, so that a pool is never emptied at once.
        if (maxOpenServers > 0 && now - _lastRetiredAt < _lifetimeTicks / maxOpenServers)
            return false;
        _lastRetiredAt = now;
        return true;
    }
}
