namespace Dcp.Server.Pools;

/// <summary>
/// The queue of pools that need their first server, and are rejected by a limit that they share with others
/// (max_db_connections, max_user_connections, max_host_connections). Each has a claim. A free slot is reserved for the
/// oldest claim, and other pools close a server for it at the end of a transaction. All limits share one queue, so
/// two pools never block each other. Times are timestamps of the clock. Any thread; no other lock is taken while the
/// queue's lock is held.
/// </summary>
internal sealed class SharedLimitQueue(PoolTime time)
{
    private sealed class Claim(Pool pool, long since)
    {
        internal Database Database => pool.Database;

        internal long ClaimedAt => since;

        internal long RenewedAt { get; set; }

        /// <summary>The limit that has rejected the pool last.</summary>
        internal ConnectionLimit? RejectingLimit { get; set; }

        /// <summary>Each limit that has rejected the pool, with the last time.</summary>
        internal Dictionary<ConnectionLimit, long> RejectionTimes { get; } = [];

        /// <summary>A server is being closed for this claim.</summary>
        internal bool HasPendingEviction { get; set; }
    }

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<(Pool Pool, ServerKind Kind), Claim> _claims = [];
    private volatile bool _hasClaims;

    /// <summary>
    /// Time for which a busy pool keeps its only server. This limits reconnects to one a second for each slot. Also
    /// the time for which a rejection is remembered: a pool with waiting clients asks again a few times a second.
    /// </summary>
    internal long TimeSlice { get; } = time.ToClockTicks(TimeSpan.FromSeconds(1));

    /// <summary>Time for which a claim waits for a spare server, before it takes a pool's only one.</summary>
    internal long GracePeriod => TimeSlice / 4;

    /// <summary>Time after which an idle server counts as unused.</summary>
    internal long UnusedThreshold => 5 * TimeSlice;

    internal bool HasClaims => _hasClaims;

    /// <summary>Makes or renews a claim. It keeps its position in the queue.</summary>
    /// <param name="limit">Null if the obstacle is not shared with other pools.</param>
    internal void AddOrRenew(Pool pool, ServerKind kind, ConnectionLimit? limit, long now)
    {
        lock (_lock)
        {
            if (!_claims.TryGetValue((pool, kind), out var claim))
            {
                if (limit is null)
                    return;
                _claims[(pool, kind)] = claim = new Claim(pool, now);
                _hasClaims = true;
            }

            (claim.RenewedAt, claim.RejectingLimit, claim.HasPendingEviction) = (now, limit, false);
            if (limit is not null)
                claim.RejectionTimes[limit] = now;
        }
    }

    /// <summary>Ends a pool's claim, if it has one.</summary>
    internal void Remove(Pool pool, ServerKind kind)
    {
        if (!_hasClaims)
            return;
        lock (_lock)
        {
            _claims.Remove((pool, kind));
            _hasClaims = _claims.Count > 0;
        }
    }

    /// <summary>The time since which a pool has its claim; null if it has none.</summary>
    internal long? GetClaimedAt(Pool pool, ServerKind kind)
    {
        lock (_lock)
            return _claims.GetValueOrDefault((pool, kind))?.ClaimedAt;
    }

    /// <summary>
    /// The number of slots under a limit that are reserved for claims ahead of this pool, and how many of these are of
    /// its own database. A claim that another limit has held up for a while reserves nothing here.
    /// </summary>
    internal (int All, int SameDatabase) CountReservedAhead(
        Pool pool,
        ServerKind kind,
        SlotPriority priority,
        ConnectionLimit limit,
        long now
    )
    {
        if (limit.Max == 0 || limit.Count >= limit.Max)
            return default;
        // Otherwise min_pool_size or background pools would take back each slot that was freed for waiting clients.
        var (totalCount, sameDatabaseCount) = (
            priority < SlotPriority.Additional && limit.IsContended(now) ? limit.Max : 0,
            0
        );
        if (!_hasClaims)
            return (totalCount, sameDatabaseCount);
        lock (_lock)
        {
            foreach (var (key, claim) in _claims)
            {
                if (priority == SlotPriority.FirstServer && key == (pool, kind))
                    break;
                if (!claim.RejectionTimes.TryGetValue(limit, out var rejectedAt) || now - rejectedAt >= UnusedThreshold)
                    continue;
                totalCount++;
                sameDatabaseCount += claim.Database == pool.Database ? 1 : 0;
            }
        }

        return (totalCount, sameDatabaseCount);
    }

    /// <summary>
    /// Promises a server of this pool to the oldest claim that its slot helps. Returns that claim's limit; null if
    /// there is none. The caller closes the server.
    /// </summary>
    /// <param name="isAboveHostGuarantee">The pool's database has more connections to its host than it is
    /// guaranteed.</param>
    /// <param name="claimedBefore">Only claims up to this time count.</param>
    internal ConnectionLimit? TryYieldToClaim(Pool pool, bool isAboveHostGuarantee, long claimedBefore)
    {
        var database = pool.Database;
        lock (_lock)
        {
            foreach (var (_, claim) in _claims)
            {
                if (claim.ClaimedAt > claimedBefore)
                    break;
                if (claim is not { HasPendingEviction: false, RejectingLimit: { } limit })
                    continue;
                claim.HasPendingEviction =
                    limit == database.ServerLimit
                    || limit == pool.User.ServerLimit
                    || (
                        limit == database.SharedHostLimit?.TotalLimit
                        && (isAboveHostGuarantee || claim.Database == database)
                    );
                if (claim.HasPendingEviction)
                    return limit;
            }
        }

        return null;
    }

    /// <summary>Ends the claims of pools that no longer ask. Called a few times a second.</summary>
    internal void OnHeartbeat(long now)
    {
        lock (_lock)
        {
            for (var i = _claims.Count - 1; i >= 0; i--)
            {
                if (now - _claims.GetAt(i).Value.RenewedAt >= TimeSlice)
                    _claims.RemoveAt(i);
            }

            _hasClaims = _claims.Count > 0;
        }
    }
}
