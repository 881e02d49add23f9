namespace Dcp.Server.Pools;

/// <summary>
/// The idle servers that other pools can close for a pool at a shared limit. Each result is the pool whose server has
/// been idle longest, or null. Any thread, without a pool's lock.
/// </summary>
internal sealed class IdleLenders
{
    /// <summary>A pool with a server that is idle for this part of a turn is not busy.</summary>
    private const int PausesPerTurn = 10;

    private long _anySince = long.MaxValue;
    private long _spareSince = long.MaxValue;

    /// <param name="needy">The pool that needs a place. It lends nothing.</param>
    internal IdleLenders(IEnumerable<Pool> pools, Pool needy)
    {
        var now = needy.Reactors[0].Clock.GetTimestamp();
        // At a shared limit, each client that has to wait comes here.
        foreach (var pool in pools)
        {
            if (pool != needy)
                Consider(pool, now);
        }
    }

    /// <summary>Any idle server, except that of a busy pool between two requests of its turn.</summary>
    internal Pool? Any { get; private set; }

    /// <summary>A server that is unused, or not the only one of its pool.</summary>
    internal Pool? Spare { get; private set; }

    /// <summary>A server that has been idle for several seconds.</summary>
    internal Pool? Unused { get; private set; }

    /// <summary>A pool has several servers, so it will close one for a claim at the end of a transaction.</summary>
    internal bool HasRichPool { get; private set; }

    private void Consider(Pool pool, long now)
    {
        var turns = pool.Set.Turns;
        var (count, idle) = pool.UnderLock(static state => state.Lendable);
        HasRichPool |= count > 1;
        if (idle is not var (connectedAt, since))
            return;
        var isUnused = now - since >= turns.Unused;
        if ((count > 1 || isUnused) && since < _spareSince)
            (Spare, _spareSince) = (pool, since);
        var isInTurn =
            count == 1
            && pool.History.IsBusy
            && now - connectedAt < turns.Length
            && now - since < turns.Length / PausesPerTurn;
        if (!isInTurn && since < _anySince)
            (Any, Unused, _anySince) = (pool, isUnused ? pool : null, since);
    }
}
