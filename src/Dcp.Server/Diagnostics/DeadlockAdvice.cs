using Dcp.Server.Pools;

namespace Dcp.Server.Diagnostics;

/// <summary>The remedy for a pool whose transactions may be waiting for their second connections.</summary>
internal static class DeadlockAdvice
{
    private const string Condition =
        " If the application opens a second connection during a transaction, this is a deadlock: ";

    /// <summary>Sentences that begin with a space. At a shared limit, a larger pool or a reserve cannot help.</summary>
    internal static string For(Pool pool)
    {
        if (pool.Constraints.RefusingLimit is not { } limit)
            return Condition
                + "raise pool_size above its number of workers, or set reserve_pool_size and a short reserve_pool_timeout.";

        var reached = $"{Condition}{limit.SettingName} = {limit.Max} has been reached";
        var neighbour = pool
            .PoolSet.SlotDispatcher.GetHolders(limit)
            .Where(other => other != pool)
            .MaxBy(other => other.Constraints.Usage.Size);
        const string Goal = "until this pool can have more connections than the application has workers.";
        if (neighbour is not { Constraints.Usage.Size: > 1 and var size })
            return $"{reached}. Raise that limit {Goal}";

        var entry =
            neighbour.User == pool.User
                ? $"{neighbour.Database.Name} in [databases]"
                : $"{neighbour.User.Name} in [users]";
        return $"{reached}, and {neighbour.GetName()} holds {size}. Lower the pool_size of {entry}, or raise the limit, {Goal}";
    }
}
