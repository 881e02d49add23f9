using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Gives a host that has come back its share of the existing servers, a few at a time. Otherwise the host would only
/// get servers as old ones expire, which takes hours. Called a few times a second, by one thread.
/// </summary>
internal static class Rebalancer
{
    /// <summary>The part of a database's servers that moves at a time: one in 50.</summary>
    private const int BatchDivisor = 50;

    internal static void Run(PoolSet pools)
    {
        foreach (var database in pools.Maintenance.Databases)
        {
            if (database.Targets is not { NeedsRebalance: true } targets)
                continue;
            RebalanceDatabase(pools, database, targets);
        }
    }

    private static void RebalanceDatabase(PoolSet pools, Database database, TargetSet targets)
    {
        Pool[] databasePools = [.. database.Pools.All];
        var maxMoves = 1 + (targets.States.Sum(target => target.ConnectionCount) / BatchDivisor);
        var requiredRole = IdleStandbys.HasPrimary(database) ? SessionAttrs.Primary : database.Config.SessionAttrs;
        for (var movedCount = 0; movedCount < maxMoves; movedCount++)
        {
            if (targets.FindImbalance(requiredRole) is not var (sourceTarget, _, surplus))
            {
                if (movedCount == 0)
                    targets.OnBalanced();
                return;
            }

            // Enough servers are already marked to move, but are still in use.
            if (databasePools.Sum(pool => pool.CountRebalancing(sourceTarget)) >= surplus)
                return;
            if (
                !databasePools.Any(pool => pool.TryRebalanceOne(sourceTarget, onlyIdle: true))
                && !databasePools.Any(pool => pool.TryRebalanceOne(sourceTarget, onlyIdle: false))
            )
                return;
        }
    }
}
