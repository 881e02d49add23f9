namespace Dcp.Server.Pools;

/// <summary>
/// Decides which pool gets a slot under max_db_connections, max_user_connections and max_host_connections, and which
/// pool gives one up. It has no clock, no IO and no threads: <see cref="SlotDispatcher"/> passes the time (a
/// timestamp), holds the lock, and tells the pools.
/// </summary>
/// <remarks>
/// A refused pool has a <see cref="SlotClaim"/>. A freed slot is granted to one claim at once, so no other pool has to
/// wake up or can overtake it. This part keeps the claims. <c>SlotScheduler.Sharing.cs</c> has the rule.
/// </remarks>
internal sealed partial class SlotScheduler(PoolTime time)
{
    /// <summary>A time long ago, which can be subtracted from a timestamp.</summary>
    internal const long Never = long.MinValue / 2;

    /// <summary>Time after which a claim ends. A pool with waiting clients renews it at each heartbeat.</summary>
    private readonly long _claimTimeout = time.ToClockTicks(TimeSpan.FromSeconds(1));

    /// <summary>Time for which a claim may hold some of its slots, and for which it then may not.</summary>
    private readonly long _partialTimeout = time.ToClockTicks(TimeSpan.FromSeconds(5));

    /// <summary>The claims that are queued or granted.</summary>
    private readonly IntrusiveList<SlotClaim> _claims = new();

    private long _nextSequence;
    private volatile int _version;

    /// <summary>The granted claims whose pools have to be told.</summary>
    internal Queue<SlotClaim> Grants { get; } = new();

    /// <summary>The limits that have claims.</summary>
    internal HashSet<ServerLimit> ContendedLimits { get; } = [];

    /// <summary>The limits that have a new claim, for which the pools have to offer their idle servers.</summary>
    internal HashSet<ServerLimit> NewlyClaimedLimits { get; } = [];

    /// <summary>
    /// Changes with each new claim and each tick. Until then, a pool may assume that it would get the same answer
    /// again, so that its transactions need no lock. Any thread may read it.
    /// </summary>
    internal int Version => _version;

    /// <summary>The number of claims examined so far, for tests of the cost.</summary>
    internal long StepCount { get; private set; }

    /// <summary>Asks for a slot for waiting clients. Returns the limit that refuses it, or null.</summary>
    internal ServerLimit? Request(SlotClaim claim, long now)
    {
        var holder = claim.Holder;
        if (claim.Kind == ServerKind.Shared && !holder.HasServer(claim.Kind))
            holder.OnFirstServerNeeded(now, _turn);
        if (!claim.IsGranted)
            GrantFreeSlots(holder, now);
        claim.IsUnanswered = false;
        var limit = FindRefusingLimit(holder, claim.HeldCount);
        if (limit is null && claim.List is null)
            return null;
        Renew(claim, now);
        if (limit is null)
            return null;
        Enqueue(claim, limit, now);
        claim.LastRefusal = (_version, limit.Max);
        return limit;
    }

    /// <summary>Asks for a slot that no client waits for. That makes no claim, and comes after all claims.</summary>
    internal ServerLimit? RequestSpare(SlotHolder holder, long now)
    {
        GrantFreeSlots(holder, now);
        return FindRefusingLimit(holder, heldCount: 0);
    }

    /// <summary>
    /// Takes the slot that a request has allowed. False if a limit has been lowered since the request or the grant.
    /// </summary>
    /// <param name="claim">Null for a spare slot.</param>
    internal bool TryTake(SlotHolder holder, ServerKind kind, SlotClaim? claim, long now)
    {
        AcquireLevels(holder, claim?.HeldCount ?? 0, SlotClaim.LevelCount);
        if (claim is not null)
            Deactivate(claim);
        // The cluster lowers a limit without this lock, and relies on the count that it saw then.
        if (holder.IsAnyLimitExceeded)
        {
            Vacate(holder, now);
            return false;
        }

        CountServers(holder, kind, 1, now);
        return true;
    }

    /// <summary>Takes a slot even above the limits, for a server that is already open.</summary>
    internal static void Occupy(SlotHolder holder) => AcquireLevels(holder, 0, SlotClaim.LevelCount);

    /// <summary>Frees a slot of <see cref="Occupy"/> that no server of this process has used.</summary>
    internal void Vacate(SlotHolder holder, long now)
    {
        ReleaseLevels(holder, SlotClaim.LevelCount);
        GrantFreeSlots(holder, now);
    }

    /// <summary>Records that a pool has got or lost servers of a kind.</summary>
    internal void CountServers(SlotHolder holder, ServerKind kind, int change, long now)
    {
        holder.CountServers(kind, change);
        Recount(holder, now);
    }

    /// <summary>
    /// Frees the slot of a closed server. Unless the pool has to yield it, the pool's own waiting clients come first.
    /// Otherwise each expired server would move a slot to a pool that could not have taken it.
    /// </summary>
    internal void Release(SlotHolder holder, ServerKind kind, long now)
    {
        SlotClaim? successor = null;
        if (kind == ServerKind.Shared && !holder.Promises.TryDequeue(out successor) && holder.IsContended)
        {
            successor = FindClaimToYieldTo(new SlotOffer(holder, now) { IsClosed = true }, now);
            if (successor is null && holder.NeedsServer(kind))
                successor = holder.GetClaim(kind);
        }

        holder.OnServerClosed(now);
        ReleaseLevels(holder, SlotClaim.LevelCount);
        CountServers(holder, kind, -1, now);
        if (successor is not null)
            PassSlot(holder, successor, now);
        GrantFreeSlots(holder, now);
    }

    /// <summary>Ends a grant if its pool has been told, and has not asked for the slot.</summary>
    internal void EndIfUnanswered(SlotClaim claim, long now)
    {
        if (claim is { IsGranted: true, IsUnanswered: true } && !Grants.Contains(claim))
            End(claim, now);
    }

    /// <summary>Applies a change of a pool's servers, pins or host.</summary>
    internal void Recount(SlotHolder holder, long now)
    {
        holder.Recount();
        for (var kind = ServerKind.Shared; kind <= ServerKind.Dedicated; kind++)
        {
            if (holder.FindClaim(kind) is not { Limit: { } limit } claim || claim.IsFirst != holder.HasServer(kind))
                continue;
            Dequeue(claim);
            Enqueue(claim, limit, now);
        }
    }

    /// <summary>Ends the answers that pools remember, and notes the pools whose queue is empty.</summary>
    internal void OnTick(long now)
    {
        _version++;
        foreach (var limit in ContendedLimits)
        {
            foreach (var claim in limit.FurtherClaims)
            {
                if (!claim.Holder.NeedsServer(claim.Kind))
                    claim.RefusedSince = now;
            }
        }
    }

    /// <summary>Ends the claims that are no longer renewed, and frees the slots that have been held too long.</summary>
    internal void OnHeartbeat(long now)
    {
        foreach (var claim in _claims.All.ToList())
        {
            if (now - claim.RenewedAt >= _claimTimeout)
                End(claim, now);
            else if (claim is { HeldCount: > 0, IsGranted: false } && now - claim.PartialSince >= _partialTimeout)
                ReleaseHeldSlots(claim, now);
        }
    }

    /// <summary>The first limit that has no slot for the pool, beyond those at which it holds one.</summary>
    private static ServerLimit? FindRefusingLimit(SlotHolder holder, int heldCount)
    {
        for (var level = (LimitLevel)heldCount; level <= LimitLevel.Host; level++)
        {
            if (!holder.HasRoom(level))
                return holder.GetLimit(level);
        }

        return null;
    }

    private static void AcquireLevels(SlotHolder holder, int fromCount, int toCount)
    {
        for (var level = fromCount; level < toCount; level++)
            holder.Acquire((LimitLevel)level);
    }

    private static void ReleaseLevels(SlotHolder holder, int count)
    {
        for (var level = 0; level < count; level++)
            holder.Release((LimitLevel)level);
    }

    /// <summary>Changes the number of levels at which a claim holds a slot. It acquires and releases none.</summary>
    private static void SetHeldCount(SlotClaim claim, int count)
    {
        claim.HeldCount = count;
        for (var level = LimitLevel.Database; level < LimitLevel.Host; level++)
        {
            var limit = claim.Holder.GetLimit(level)!;
            if ((int)level < count && !claim.IsGranted && limit.Max > 0)
                limit.PartialClaim ??= claim;
            else if (limit.PartialClaim == claim)
                limit.PartialClaim = null;
        }
    }

    /// <summary>Grants the free slots under a pool's limits, as far as that pool could use them itself.</summary>
    private void GrantFreeSlots(SlotHolder holder, long now)
    {
        for (var level = LimitLevel.Database; level <= LimitLevel.Host; level++)
        {
            var limit = holder.GetLimit(level);
            while (
                limit is { HasClaims: true } && holder.HasRoom(level) && FindNextClaim(limit, null, now) is { } claim
            )
            {
                if (FindRefusingLimit(claim.Holder, claim.HeldCount) is { } otherLimit)
                    Enqueue(claim, otherLimit, now);
                else
                    Grant(claim, now);
            }
        }
    }

    /// <summary>Gives the slots that a pool has just released to the claim for which it released them.</summary>
    private void PassSlot(SlotHolder giver, SlotClaim claim, long now)
    {
        claim.IsPromised = false;
        if (claim.IsGranted || !claim.IsOpen || (claim.Limit is null && claim.Holder != giver))
            return;
        if (FindRefusingLimit(claim.Holder, claim.HeldCount) is not { } limit)
        {
            Grant(claim, now);
        }
        else if (limit.Level > claim.Limit?.Level && CanHoldPartially(claim, now))
        {
            // All claims acquire their slots in the same order, so that two cannot block each other.
            AcquireLevels(claim.Holder, claim.HeldCount, (int)limit.Level);
            claim.PartialSince = claim.HeldCount == 0 ? now : claim.PartialSince;
            SetHeldCount(claim, (int)limit.Level);
            Enqueue(claim, limit, now);
        }
    }

    /// <summary>A claim may keep a slot empty while it waits at a later limit, but only one under each limit.</summary>
    private bool CanHoldPartially(SlotClaim claim, long now) =>
        claim.Limit is { PartialClaim: null }
        && (claim.HeldCount > 0 || now - claim.PartialSince >= 2 * _partialTimeout);

    private void Grant(SlotClaim claim, long now)
    {
        AcquireLevels(claim.Holder, claim.HeldCount, SlotClaim.LevelCount);
        SetHeldCount(claim, SlotClaim.LevelCount);
        Dequeue(claim);
        Renew(claim, now);
        (claim.IsUnanswered, claim.PartialSince) = (true, Never);
        Grants.Enqueue(claim);
    }

    /// <summary>Activates a claim, or extends its life. A pool that asks again at once has had no break.</summary>
    private void Renew(SlotClaim claim, long now)
    {
        if (claim.List is null)
        {
            _claims.AddLast(claim);
            if (now - claim.RenewedAt >= _pause)
                claim.RefusedSince = now;
        }

        claim.RenewedAt = now;
    }

    /// <summary>Puts a claim into a limit's queue. If it waits at another limit, it keeps its position.</summary>
    private void Enqueue(SlotClaim claim, ServerLimit limit, long now)
    {
        if (claim.Limit == limit)
            return;
        if (claim.Limit is null)
        {
            claim.IsFirst = !claim.Holder.HasServer(claim.Kind);
            (claim.QueuedAt, claim.Position) = (now, (now - GetHeadStart(claim, now), _nextSequence++));
        }

        Dequeue(claim);
        claim.Limit = limit;
        limit.Enqueue(claim);
        ContendedLimits.Add(limit);
        NewlyClaimedLimits.Add(limit);
        _version++;
    }

    private void Dequeue(SlotClaim claim)
    {
        if (claim.Limit is not { } limit)
            return;
        limit.Dequeue(claim);
        claim.Limit = null;
        if (!limit.HasClaims)
            ContendedLimits.Remove(limit);
    }

    /// <summary>Makes a claim inactive. The caller owns the slots that it held.</summary>
    private void Deactivate(SlotClaim claim)
    {
        Dequeue(claim);
        claim.List?.Remove(claim);
        SetHeldCount(claim, 0);
    }

    private void End(SlotClaim claim, long now)
    {
        Dequeue(claim);
        claim.List?.Remove(claim);
        ReleaseHeldSlots(claim, now);
    }

    private void ReleaseHeldSlots(SlotClaim claim, long now)
    {
        if (claim.HeldCount == 0)
            return;
        ReleaseLevels(claim.Holder, claim.HeldCount);
        SetHeldCount(claim, 0);
        GrantFreeSlots(claim.Holder, now);
    }
}
