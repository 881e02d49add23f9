namespace Dcp.Server.Pools;

/// <summary>
/// The queue of pools that need their first server, and are refused by a limit that they share with others
/// (max_db_connections, max_user_connections, max_host_connections). Each has a claim. A free place is reserved for the
/// oldest claim, and other pools close a server for it at the end of a transaction. One order holds for all limits, so
/// two pools never block each other. Times are timestamps of the clock. Any thread; no other lock is taken under this
/// one.
/// </summary>
internal sealed class Turns(PoolTime time)
{
    private sealed class Claim(Pool pool, long since)
    {
        internal Database Database => pool.Database;

        internal long Since => since;

        internal long RenewedAt { get; set; }

        /// <summary>The limit that has refused the pool last.</summary>
        internal Budget? Limit { get; set; }

        /// <summary>Each limit that has refused the pool, with the last time.</summary>
        internal Dictionary<Budget, long> Refusals { get; } = [];

        /// <summary>A server is being closed for this claim.</summary>
        internal bool IsPromised { get; set; }
    }

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<(Pool Pool, ServerKind Kind), Claim> _claims = [];
    private volatile bool _hasClaims;

    /// <summary>
    /// Time for which a busy pool keeps its only server. This limits reconnects to one a second for each place. Also
    /// the time for which a refusal is remembered: a pool with waiting clients asks again a few times a second.
    /// </summary>
    internal long Length { get; } = time.Ticks(TimeSpan.FromSeconds(1));

    /// <summary>Time for which a claim waits for a spare server, before it takes a pool's only one.</summary>
    internal long Grace => Length / 4;

    /// <summary>Time after which an idle server counts as unused.</summary>
    internal long Unused => 5 * Length;

    internal bool HasClaims => _hasClaims;

    /// <summary>Makes or renews a claim. It keeps its place in the queue.</summary>
    /// <param name="limit">Null if the obstacle is not shared with other pools.</param>
    internal void Refused(Pool pool, ServerKind kind, Budget? limit, long now)
    {
        lock (_gate)
        {
            if (!_claims.TryGetValue((pool, kind), out var claim))
            {
                if (limit is null)
                    return;
                _claims[(pool, kind)] = claim = new Claim(pool, now);
                _hasClaims = true;
            }

            (claim.RenewedAt, claim.Limit, claim.IsPromised) = (now, limit, false);
            if (limit is not null)
                claim.Refusals[limit] = now;
        }
    }

    /// <summary>Ends a pool's claim, if it has one.</summary>
    internal void End(Pool pool, ServerKind kind)
    {
        if (!_hasClaims)
            return;
        lock (_gate)
        {
            _claims.Remove((pool, kind));
            _hasClaims = _claims.Count > 0;
        }
    }

    /// <summary>The time since which a pool has its claim; null if it has none.</summary>
    internal long? ClaimedAt(Pool pool, ServerKind kind)
    {
        lock (_gate)
            return _claims.GetValueOrDefault((pool, kind))?.Since;
    }

    /// <summary>
    /// The number of places under a limit that are reserved for claims ahead of this pool, and how many of these are of
    /// its own database. A claim that another limit has held up for a while reserves nothing here.
    /// </summary>
    internal (int All, int OfDatabase) Ahead(Pool pool, ServerKind kind, PlaceNeed need, Budget limit, long now)
    {
        if (limit.Limit == 0 || limit.Taken >= limit.Limit)
            return default;
        // Otherwise min_pool_size or the background would take back each place that was freed for waiting clients.
        var (all, own) = (need < PlaceNeed.More && limit.IsWanted(now) ? limit.Limit : 0, 0);
        if (!_hasClaims)
            return (all, own);
        lock (_gate)
        {
            foreach (var (key, claim) in _claims)
            {
                if (need == PlaceNeed.First && key == (pool, kind))
                    break;
                if (!claim.Refusals.TryGetValue(limit, out var at) || now - at >= Unused)
                    continue;
                all++;
                own += claim.Database == pool.Database ? 1 : 0;
            }
        }

        return (all, own);
    }

    /// <summary>
    /// Promises a server of this pool to the oldest claim that its place helps. Returns that claim's limit; null if
    /// there is none. The caller closes the server.
    /// </summary>
    /// <param name="lendsHost">The pool's database has more connections to its host than it is guaranteed.</param>
    /// <param name="latest">Only claims up to this time count.</param>
    internal Budget? Promise(Pool lender, bool lendsHost, long latest)
    {
        var database = lender.Database;
        lock (_gate)
        {
            foreach (var (_, claim) in _claims)
            {
                if (claim.Since > latest)
                    break;
                if (claim is not { IsPromised: false, Limit: { } limit })
                    continue;
                claim.IsPromised =
                    limit == database.Budget
                    || limit == lender.User.Budget
                    || (limit == database.Host?.Budget && (lendsHost || claim.Database == database));
                if (claim.IsPromised)
                    return limit;
            }
        }

        return null;
    }

    /// <summary>Ends the claims of pools that no longer ask. Called a few times a second.</summary>
    internal void Care(long now)
    {
        lock (_gate)
        {
            for (var i = _claims.Count - 1; i >= 0; i--)
            {
                if (now - _claims.GetAt(i).Value.RenewedAt >= Length)
                    _claims.RemoveAt(i);
            }

            _hasClaims = _claims.Count > 0;
        }
    }
}
