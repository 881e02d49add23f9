using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>A server that no client uses at this moment, and whose slot another pool could get.</summary>
/// <param name="IdleSince">The present time if the server is just coming back.</param>
internal readonly record struct SlotOffer(SlotHolder Giver, long IdleSince)
{
    internal long ConnectedAt { get; init; }

    /// <summary>The time that distance adds to two logins, which move the slot away and back.</summary>
    internal long LendingCost { get; init; }

    /// <summary>A client of the giver would get the server next.</summary>
    internal bool HasWaiters { get; init; }

    /// <summary>The server is gone anyway, so yielding its slot costs no login.</summary>
    internal bool IsClosed { get; init; }
}

/// <content>
/// The rule: pools that share a limit tend to equal shares, and a pool that needs less leaves the rest to the others.
/// Each slot that moves costs a login, so all delays here keep slots from moving back and forth.
/// </content>
internal sealed partial class SlotScheduler
{
    /// <summary>
    /// Time for which a busy pool keeps its only server, and a pool keeps an idle one from a slow neighbour.
    /// </summary>
    internal static readonly TimeSpan Turn = TimeSpan.FromSeconds(1);

    private readonly long _turn = time.ToClockTicks(Turn);

    /// <summary>Time for which a claim waits before it takes a server that its pool would miss at once.</summary>
    private readonly long _gracePeriod = time.ToClockTicks(TimeSpan.FromMilliseconds(250));

    /// <summary>Idle time up to which a pool counts as being between two requests.</summary>
    private readonly long _pause = time.ToClockTicks(TimeSpan.FromMilliseconds(100));

    /// <summary>Idle time after which any claim may take a server.</summary>
    private readonly long _unusedTime = time.ToClockTicks(TimeSpan.FromSeconds(5));

    /// <summary>The advantage of a pool that has not just had a turn. It spares newcomers a round.</summary>
    private readonly long _headStart = time.ToClockTicks(TimeSpan.FromSeconds(10));

    /// <summary>
    /// Decides whether an idle or returning server has to be closed, for a claim or for a lowered limit. Null if it may
    /// stay. Otherwise the caller closes it, and then calls <see cref="Release"/>.
    /// </summary>
    internal CloseReason? TryYield(SlotOffer offer, long now)
    {
        var giver = offer.Giver;
        SlotClaim? claim = null;
        var reason = CloseReason.AboveLimitShare;
        if (!IsSurplus(giver))
        {
            if ((claim = FindClaimToYieldTo(offer, now)) is null)
                return null;
            reason =
                IsBetweenDatabases(giver, claim) && offer.HasWaiters && !claim.IsFirst
                    ? CloseReason.YieldedToOtherDatabase
                    : claim.Limit!.EvictionReason;
            claim.IsPromised = true;
        }

        if (giver.SharedCount == 1 && (offer.HasWaiters || giver.IsBusy) && now - offer.ConnectedAt >= _turn)
            giver.TurnEndedAt = now;
        giver.Promises.Enqueue(claim);
        Recount(giver, now);
        return reason;
    }

    /// <summary>
    /// One of the pool's limits is exceeded, and this pool has to close a server for that. It keeps its last unpinned
    /// one if other pools can close enough, or if pins fill the limit: it could then never open another.
    /// </summary>
    private static bool IsSurplus(SlotHolder giver)
    {
        for (var level = LimitLevel.Database; level <= LimitLevel.Host; level++)
        {
            if (
                giver.GetLimit(level) is { Surplus: > 0 and var surplus } limit
                && (giver.Usage.Spare > 0 || (surplus > limit.Usage.Spare && limit.Usage.Lasting < limit.Max))
            )
                return true;
        }

        return false;
    }

    /// <summary>Under a host's limit, databases have equal shares, and the pools of each share its part.</summary>
    private static bool IsBetweenDatabases(SlotHolder holder, SlotClaim claim) =>
        claim.Limit is { Level: LimitLevel.Host } && claim.Holder.DatabaseLimit != holder.DatabaseLimit;

    /// <summary>The order of the claims of pools that have servers: the lowest gets a slot first.</summary>
    private static (bool, int, int, int, long) GetRank(SlotClaim claim)
    {
        var (holder, unpinnedCount) = (claim.Holder, claim.UnpinnedCount);
        var databaseSize =
            claim.Limit is { Level: LimitLevel.Host } && unpinnedCount > 0 ? holder.DatabaseLimit.Usage.Size : 0;
        return (holder.IsBackground, databaseSize, unpinnedCount, holder.Usage.Size, claim.Position.Sequence);
    }

    private static bool Precedes(SlotClaim claim, SlotClaim other) =>
        claim.IsFirst != other.IsFirst ? claim.IsFirst
        : claim.IsFirst ? claim.Position.CompareTo(other.Position) < 0
        : GetRank(claim).CompareTo(GetRank(other)) < 0;

    /// <summary>Closing one of the giver's servers would make room for the asker under this limit.</summary>
    private static bool FreesSlot(SlotHolder giver, SlotHolder asker, LimitLevel level) =>
        giver.GetLimit(level) is { IsExceeded: false } limit
        && limit == asker.GetLimit(level)
        && (level != LimitLevel.Host || giver.CanPassHostSlot(asker));

    private long GetHeadStart(SlotClaim claim, long now) => now - claim.Holder.TurnEndedAt < _turn ? 0 : _headStart;

    private SlotClaim? FindClaimToYieldTo(SlotOffer offer, long now)
    {
        SlotClaim? best = null;
        for (var level = LimitLevel.Database; level <= LimitLevel.Host; level++)
        {
            if (
                offer.Giver.GetLimit(level) is { HasClaims: true } limit
                && FindNextClaim(limit, offer, now) is { } claim
                && (best is null || Precedes(claim, best))
            )
                best = claim;
        }

        return best;
    }

    /// <summary>The claim under a limit that gets an offered server's slot, or a free one. Null if none does.</summary>
    private SlotClaim? FindNextClaim(ServerLimit limit, SlotOffer? offer, long now)
    {
        // No claim can end a turn, so there is no need to ask each.
        if (offer is { } offered && IsInTurn(offered, now))
            return null;
        foreach (var claim in limit.FirstClaims)
        {
            if (CanUse(claim, offer, now))
                return FindStalledClaim(limit, offer, now) ?? claim;
        }

        SlotClaim? best = null;
        foreach (var claim in limit.FurtherClaims)
        {
            if (CanUse(claim, offer, now) && (best is null || Precedes(claim, best)))
                best = claim;
        }

        return best;
    }

    /// <summary>Pollers that take turns on the last slot would never leave it idle, so a stall ends that.</summary>
    private SlotClaim? FindStalledClaim(ServerLimit limit, SlotOffer? offer, long now)
    {
        if (
            offer is not { HasWaiters: false, Giver.Usage.Spare: 0 } offered
            || (offered.Giver.IsBusy && !IsQuiet(offered, now))
        )
            return null;
        foreach (var claim in limit.FurtherClaims)
        {
            if (
                DeservesRelief(claim, offered.Giver)
                && claim.IsOpen
                && claim.Holder != offered.Giver
                && Helps(offered, claim, now)
            )
                return claim;
        }

        return null;
    }

    private bool CanUse(SlotClaim claim, SlotOffer? offer, long now)
    {
        StepCount++;
        return claim.IsOpen
            && (
                offer is { } offered
                    ? MustYield(offered, claim, now) && Helps(offered, claim, now)
                    : FindRefusingLimit(claim.Holder, claim.HeldCount) != claim.Limit
            );
    }

    /// <summary>The server is the only one of a busy pool, which has had it for less than a turn.</summary>
    private bool IsInTurn(SlotOffer offer, long now) =>
        offer is { IsClosed: false, Giver.Usage.Spare: 0 }
        && now - offer.ConnectedAt < _turn
        && (offer.HasWaiters || (offer.Giver.IsBusy && now - offer.IdleSince < _pause));

    /// <summary>The one test for idle, returning and closed servers.</summary>
    private bool MustYield(SlotOffer offer, SlotClaim claim, long now)
    {
        var (giver, asker, idleTime) = (offer.Giver, claim.Holder, now - offer.IdleSince);
        if (giver == asker && claim.Kind == ServerKind.Shared)
            return false;
        if (
            idleTime >= _unusedTime
            || (giver == asker && !offer.HasWaiters)
            || (DeservesRelief(claim, giver) && IsQuiet(offer, now))
        )
            return true;
        if (asker.IsBackground && !giver.IsBackground && !claim.IsFirst && asker.Usage.Yieldable > 0)
            return false;

        // A quiet service must keep its only server while a neighbour waits for a lock. But if most pools have just
        // one, they would leave nothing for a busy one.
        if (giver.Usage.Spare == 0)
        {
            var isProtected = claim.Limit!.HasFewSingles;
            return claim.IsFirst
                ? !isProtected || offer.IsClosed || now - claim.QueuedAt >= _gracePeriod
                : !isProtected && idleTime >= Math.Max(_pause, offer.LendingCost);
        }

        if (claim.IsFirst || (giver.IsBackground && !asker.IsBackground))
            return true;

        // A further replication connection comes out of the pool's own share.
        if (giver == asker)
            return now - claim.QueuedAt >= _gracePeriod;

        // The asker's pins count, or it could pin the whole limit. The giver's do not, or its other clients starve.
        var lead = IsBetweenDatabases(giver, claim)
            ? giver.DatabaseLimit.Usage.Yieldable - asker.DatabaseLimit.Usage.Size
            : giver.Usage.Yieldable - asker.Usage.Size;
        if (lead >= (claim.UnpinnedCount == 0 ? 1 : 2))
            return !offer.HasWaiters || now - claim.RefusedSince >= _gracePeriod;

        // A pool lends a part of its share if the asker could have run a whole request there. A pool that waits for a
        // lock or runs reports would not give it back soon.
        return idleTime >= offer.LendingCost
            && (idleTime >= _turn || (idleTime >= _pause && offer.IdleSince <= asker.LastResponseAt));
    }

    /// <summary>
    /// A stalled pool takes the idle servers of background pools and of those without a client, unless the whole limit
    /// would be too small for it. It takes none beside a busy neighbour, because those pools would then take that
    /// neighbour's. Idle sessions take only the server of auth_user, because a service would never get its server back.
    /// </summary>
    private static bool DeservesRelief(SlotClaim claim, SlotHolder giver) =>
        claim is { IsFirst: false, Holder.StalledCount: > 0 and var stalledCount, Limit: { } limit }
        && stalledCount < limit.Max
        && !giver.IsSparedByStalls
        && (!claim.Holder.IsStalledByIdleSessions || giver.IsOnlyForAuthQuery)
        && !limit.FurtherClaims.Exists(static other => other is { Holder.StalledCount: 0, IsOpen: true });

    /// <summary>The giver has finished no recent request on any of its servers.</summary>
    private bool IsQuiet(SlotOffer offer, long now) =>
        Math.Max(offer.IdleSince, offer.Giver.LastResponseAt) <= now - _pause;

    /// <summary>
    /// The claim could use the offered slot: it lacks no other, or may keep this one until it gets the others. That
    /// leaves a slot empty, so it is only for a pool that has no server for its clients, or for an unused server.
    /// </summary>
    private bool Helps(SlotOffer offer, SlotClaim claim, long now)
    {
        var asker = claim.Holder;
        for (var level = (LimitLevel)claim.HeldCount; level <= LimitLevel.Host; level++)
        {
            if (FreesSlot(offer.Giver, asker, level) || (level != claim.Limit!.Level && asker.HasRoom(level)))
                continue;
            if (
                level <= claim.Limit.Level
                || !(
                    claim.UnpinnedCount == 0
                    || now - offer.IdleSince >= _unusedTime
                    || DeservesRelief(claim, offer.Giver)
                )
                || !CanHoldPartially(claim, now)
                || asker.GetLimit(level)?.Usage.Yieldable
                    <= (claim.Kind == ServerKind.Shared ? asker.Usage.Yieldable : 0)
            )
                return false;
        }

        return true;
    }
}
