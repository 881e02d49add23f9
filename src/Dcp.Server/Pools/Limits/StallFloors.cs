namespace Dcp.Server.Pools;

/// <summary>The unpinned servers that one process needs for a pool, because it has stalled with fewer.</summary>
/// <param name="IsOld">The old processes need them, and not this one.</param>
/// <param name="Count">The next number to try if the pool's share is below the sufficient one.</param>
/// <param name="Sufficient">The number that ends the stall if each waiting client has two connections.</param>
internal readonly record struct StallFloor(bool IsOld, int HeldCount, int Count, int Sufficient, TimeSpan RaisedAt)
{
    /// <summary>The floor within a pool's share. A try for the other process's last server comes last.</summary>
    internal int Within(int share) =>
        Sufficient <= share ? Sufficient : Math.Min(Count, HeldCount >= share - 1 ? share : share - 1);
}

/// <summary>
/// Remembers which process has needed more than half of a pool to end a <see cref="PoolStall"/>. A pool has one floor,
/// so two processes that both stall take turns. One caller at a time.
/// </summary>
internal sealed class StallFloors
{
    /// <summary>A floor has to expire, because one hang of a service that the clients call can cause it.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(1);

    /// <summary>Time in which a process can get the servers of its floor.</summary>
    private static readonly TimeSpan s_turn = TimeSpan.FromSeconds(2);

    private readonly Dictionary<Pool, StallFloor> _floors = [];

    internal StallFloor? Find(Pool pool, TimeSpan now) =>
        _floors.TryGetValue(pool, out var floor) && now - floor.RaisedAt < s_lifetime ? floor : null;

    /// <summary>Adds half of the held servers, or returns at once to a floor that was needed before.</summary>
    internal void Raise(Pool pool, bool isOld, int heldCount, int waitingCount, TimeSpan now)
    {
        var hasLast = _floors.TryGetValue(pool, out var last);
        var isInTurn = hasLast && now - last.RaisedAt < s_turn;
        if (heldCount == 0 || (isInTurn && (last.IsOld != isOld || last.Count > heldCount)))
            return;
        var count = Math.Max(heldCount + ((heldCount + 1) / 2), last.Count);
        var sufficient = Math.Max(heldCount, waitingCount) + 1;
        _floors[pool] = new StallFloor(isOld, heldCount, Math.Min(count, sufficient), sufficient, now);
    }

    /// <summary>Keeps the old processes' floor from expiring, because it costs no client of this one.</summary>
    internal void Extend(Pool pool, TimeSpan now)
    {
        if (Find(pool, now) is { IsOld: true } floor && now - floor.RaisedAt > s_turn)
            _floors[pool] = floor with { RaisedAt = now - s_turn };
    }
}
