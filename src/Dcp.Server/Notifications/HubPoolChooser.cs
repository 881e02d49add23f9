using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Notifications;

/// <summary>
/// Chooses the pool whose user logs in for a hub's next connection. Any user can listen for all clients, so the hub
/// does not depend on the role that opened it. For the hub's reactor.
/// </summary>
internal sealed class HubPoolChooser
{
    private readonly Dictionary<Pool, (ServerCredentials Credentials, long At)> _refusals = [];

    /// <summary>The pools that were tried in this round.</summary>
    private readonly HashSet<Pool> _tried = [];
    private int _generation;

    /// <summary>The next pool in turn. Null if the database has refused all of them.</summary>
    /// <param name="server">The connection that has to be replaced.</param>
    internal Pool? Choose(ServerConnection server, IEnumerable<Subscription> subscriptions)
    {
        // Each RECONNECT tries all roles again, because the operator may have unlocked one.
        if (server.Pool.ListenerGeneration is var generation && generation != _generation)
            Reset();
        _generation = generation;
        List<Pool> pools = [.. ListCandidates(server, subscriptions).Distinct().Where(pool => !IsRefused(pool))];
        if (pools.TrueForAll(_tried.Contains))
            _tried.Clear();
        return pools.Find(_tried.Add);
    }

    internal void OnRefused(Pool pool, ServerCredentials credentials, long now) => _refusals[pool] = (credentials, now);

    internal void Reset()
    {
        _refusals.Clear();
        _tried.Clear();
    }

    private static IEnumerable<Pool> ListCandidates(ServerConnection server, IEnumerable<Subscription> subscriptions)
    {
        var (oldPool, database) = (server.Pool, server.Pool.Database);

        // After a reload, the clients may still be in the pool of the entry's former user.
        if (database.Config.User is { } user)
            yield return oldPool.PoolSet.GetOrCreate(database, user);
        HashSet<Pool> clientPools = [.. subscriptions.Select(subscription => subscription.GetPool()).OfType<Pool>()];
        if (clientPools.Contains(oldPool))
            yield return oldPool;

        // A user with a single connection needs it for queries.
        foreach (var pool in clientPools.Where(pool => pool.User.ServerLimit.Max != 1))
            yield return pool;
        if (server.CloseReason != CloseReason.UserKilled && server.CloseReason != CloseReason.RoleUnused)
            yield return oldPool;
    }

    /// <summary>A refusal holds until the pool has another password, or one of its own servers has logged in.</summary>
    private bool IsRefused(Pool pool) =>
        _refusals.TryGetValue(pool, out var refusal)
        && refusal.Credentials == pool.Credentials
        && pool.CountServers(server => server.State != ServerState.New && server.ConnectedAt > refusal.At) == 0;
}
