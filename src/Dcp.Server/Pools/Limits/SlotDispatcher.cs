using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Runs the <see cref="SlotScheduler"/> of all pools under its lock, and carries out its decisions on one reactor: it
/// wakes the pools that were granted a slot, and lets pools offer their idle servers while others wait. Any thread. A
/// caller may hold its pool's lock, so no pool's lock is taken under this one.
/// </summary>
internal sealed class SlotDispatcher(Reactor reactor)
{
    /// <summary>Time between two searches for idle servers at a limit that has claims.</summary>
    private static readonly TimeSpan s_tickInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly SlotScheduler _scheduler = new(new PoolTime(reactor.Clock.TimestampFrequency));

    // These lists belong to the reactor, and are kept to avoid allocations.
    private readonly List<ServerLimit> _limits = [];
    private readonly List<PoolConstraints> _holders = [];
    private readonly List<(long IdleSince, PoolConstraints Holder)> _idlePools = [];

    private long _visitCount;
    private bool _isPosted;
    private bool _isTickScheduled;

    /// <inheritdoc cref="SlotScheduler.Version"/>
    internal int Version => _scheduler.Version;

    /// <summary>The number of claims and pools examined so far, for tests of the cost.</summary>
    internal long StepCount => _visitCount + _scheduler.StepCount;

    private long Now => reactor.Clock.GetTimestamp();

    /// <summary>Acquires a slot under all shared limits. Returns null on success.</summary>
    /// <param name="isSpare">No client waits for the server.</param>
    internal SlotRejection? TryAcquire(PoolConstraints holder, ServerKind kind, bool isSpare)
    {
        // A busy pool at a full limit asks once for each transaction. It is woken if the answer changes.
        if (
            !isSpare
            && holder.FindClaim(kind) is { Limit: { } limit } queued
            && queued.LastRefusal == (Version, limit.Max)
        )
            return SlotRejection.SharedLimit;

        using (Enter())
        {
            var (claim, now) = (isSpare ? null : holder.GetClaim(kind), Now);
            if ((claim is null ? _scheduler.RequestSpare(holder, now) : _scheduler.Request(claim, now)) is not null)
                return SlotRejection.SharedLimit;
            // A granted claim keeps its slot during this delay.
            if (holder.TryPassConnectRate() is { } retryDelay)
                return new SlotRejection(SlotObstacle.ConnectRate, retryDelay);
            return _scheduler.TryTake(holder, kind, claim, now) ? null : SlotRejection.SharedLimit;
        }
    }

    /// <summary>Acquires a slot even above the limits, because the server is already open.</summary>
    /// <param name="kind">Null if the server belongs to an old process.</param>
    internal void ForceAcquire(SlotHolder holder, ServerKind? kind)
    {
        using (Enter())
        {
            SlotScheduler.Occupy(holder);
            if (kind is { } ownKind)
                _scheduler.CountServers(holder, ownKind, 1, Now);
        }
    }

    /// <summary>Frees the slot of a closed server.</summary>
    /// <param name="kind">Null if the server belonged to an old process.</param>
    internal void Release(SlotHolder holder, ServerKind? kind)
    {
        using (Enter())
        {
            if (kind is { } ownKind)
                _scheduler.Release(holder, ownKind, Now);
            else
                _scheduler.Vacate(holder, Now);
        }
    }

    /// <summary>Records that a shared server has become a listening one.</summary>
    internal void ConvertToListening(SlotHolder holder)
    {
        using (Enter())
        {
            holder.CountServers(ServerKind.Listening, 1);
            _scheduler.CountServers(holder, ServerKind.Shared, -1, Now);
        }
    }

    /// <inheritdoc cref="SlotScheduler.TryYield"/>
    internal CloseReason? TryYield(SlotOffer offer, long now)
    {
        using (Enter())
            return _scheduler.TryYield(offer, now);
    }

    internal void SetRetainedCount(SlotHolder holder, int count)
    {
        if (holder.IsCounted(count))
            return;
        using (Enter())
        {
            holder.RetainedCount = count;
            _scheduler.Recount(holder, Now);
        }
    }

    /// <summary>The pools that have servers under a limit.</summary>
    internal List<Pool> GetHolders(ServerLimit limit)
    {
        using (Enter())
            return [.. limit.Holders.Select(holder => ((PoolConstraints)holder).Pool)];
    }

    /// <summary>Called a few times a second, after the pools have renewed their claims.</summary>
    /// <param name="startedAt">The time at which they began, since an overloaded process may need long.</param>
    internal void OnHeartbeat(long startedAt)
    {
        using (Enter())
            _scheduler.OnHeartbeat(startedAt);
    }

    private Scope Enter()
    {
        _lock.Enter();
        return new Scope(this);
    }

    private void Exit()
    {
        var mustPost = !_isPosted && _scheduler.Grants.Count + _scheduler.NewlyClaimedLimits.Count > 0;
        _isPosted |= mustPost;
        _lock.Exit();
        if (mustPost)
            reactor.Post(static dispatcher => ((SlotDispatcher)dispatcher!).Dispatch(), this);
    }

    private void Dispatch()
    {
        SlotClaim[] grants;
        lock (_lock)
        {
            grants = [.. _scheduler.Grants];
            _limits.AddRange(_scheduler.NewlyClaimedLimits);
            _scheduler.Grants.Clear();
            _scheduler.NewlyClaimedLimits.Clear();
            _isPosted = false;
        }

        if (_limits.Count > 0)
            ScheduleTick();
        foreach (var claim in grants)
        {
            ((PoolConstraints)claim.Holder).Pool.GrowForWaiters();
            using (Enter())
                _scheduler.EndIfUnanswered(claim, Now);
        }

        OfferIdleServers();
    }

    private void ScheduleTick()
    {
        if (!_isTickScheduled)
            reactor.Schedule(s_tickInterval, OnTick);
        _isTickScheduled = true;
    }

    private void OnTick()
    {
        _isTickScheduled = false;
        lock (_lock)
        {
            _scheduler.OnTick(Now);
            _limits.AddRange(_scheduler.ContendedLimits);
        }

        if (_limits.Count > 0)
            ScheduleTick();
        OfferIdleServers();
    }

    /// <summary>Offers the idle servers under <see cref="_limits"/>, beginning with the longest idle.</summary>
    private void OfferIdleServers()
    {
        foreach (var limit in _limits)
        {
            _holders.Clear();
            _idlePools.Clear();
            lock (_lock)
            {
                foreach (var holder in limit.Holders)
                    _holders.Add((PoolConstraints)holder);
                _visitCount += _holders.Count;
            }

            foreach (var holder in _holders)
            {
                if (holder.Pool.OldestIdleSince is { } idleSince)
                    _idlePools.Add((idleSince, holder));
            }

            _idlePools.Sort(static (one, other) => one.IdleSince.CompareTo(other.IdleSince));
            foreach (var (_, holder) in _idlePools)
                holder.Pool.OfferIdleServers();
        }

        _limits.Clear();
    }

    /// <summary>Holds the lock, and afterwards has the scheduler's new decisions carried out.</summary>
    private readonly ref struct Scope(SlotDispatcher dispatcher)
    {
        public void Dispose() => dispatcher.Exit();
    }
}
