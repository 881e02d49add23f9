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
        Pool[] neighbours =
        [
            .. pool
                .PoolSet.SlotDispatcher.GetHolders(limit)
                .Where(other => other != pool)
                .OrderByDescending(other => other.Constraints.Usage.Size),
        ];
        const string Goal = "until this pool can have more connections than the application has workers.";
        var advice = neighbours is [{ Constraints.Usage.Size: > 1 and var size } largest, ..]
            ? $"{reached}, and {largest.GetName()} holds {size}. Lower the pool_size of {NameEntry(largest)}, or raise the limit, {Goal}"
            : $"{reached}. Raise that limit {Goal}";
        return
            Array.Find(neighbours, other =>
                other.Constraints is { IsSparedByStalls: true, Usage.Size: 1, UnpinnedCount: 1 }
            )
                is { } quiet
            ? $"{advice} Or, if {quiet.GetName()} can wait, set quality_of_service=background for {NameEntry(quiet)}."
            : advice;

        string NameEntry(Pool neighbour) =>
            neighbour.User == pool.User
                ? $"{neighbour.Database.Name} in [databases]"
                : $"{neighbour.User.Name} in [users]";
    }
}
