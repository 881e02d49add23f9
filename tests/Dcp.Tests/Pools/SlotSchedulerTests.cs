using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

/// <summary>Cases that simulated traffic rarely reaches. Times are in milliseconds.</summary>
public sealed class SlotSchedulerTests
{
    private const long LongAfter = 10_000;

    private readonly SlotScheduler _scheduler = new(new PoolTime(Frequency: 1000));

    [Fact]
    public void A_claim_ends_a_second_after_its_pool_has_last_asked()
    {
        ServerLimit limit = new(LimitLevel.User, 1);
        Open(new Holder(limit));
        Holder asker = new(limit);
        Assert.Same(limit, Ask(asker));
        Assert.Same(limit, Ask(asker, now: 900));

        _scheduler.OnHeartbeat(1899);
        Assert.True(limit.HasClaims);
        _scheduler.OnHeartbeat(1900);
        Assert.False(limit.HasClaims);
    }

    [Fact]
    public void A_granted_slot_is_free_again_if_its_pool_never_takes_it()
    {
        ServerLimit limit = new(LimitLevel.User, 1);
        var (giver, asker) = (Open(new Holder(limit)), new Holder(limit));
        Assert.Same(limit, Ask(asker));
        _scheduler.Release(giver, ServerKind.Shared, now: 0);
        Assert.True(asker.Claim.IsGranted);

        _scheduler.OnHeartbeat(LongAfter);

        Assert.Equal(0, limit.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_idle_server_stays_if_an_earlier_limit_would_now_refuse_the_asker(bool isRefusedEarlier)
    {
        ServerLimit limit = new(LimitLevel.User, 1);
        ServerLimit databaseLimit = new(LimitLevel.Database, 1);
        var giver = Open(new Holder(limit));
        Assert.Same(limit, Ask(new Holder(limit, databaseLimit)));
        if (isRefusedEarlier)
            Open(new Holder(new ServerLimit(LimitLevel.User, 0), databaseLimit));

        var reason = _scheduler.TryYield(new SlotOffer(giver, IdleSince: 0), LongAfter);

        Assert.Equal(isRefusedEarlier ? null : limit.EvictionReason, reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stalled_pool_overtakes_one_without_servers_only_if_it_can_use_the_slot(bool canUseSlot)
    {
        ServerLimit limit = new(LimitLevel.User, 3);
        var (giver, stalled) = (Open(new Holder(limit)), Open(Open(new Holder(limit))));
        Holder newcomer = new(limit);
        stalled.Stall();
        Assert.Same(limit, Ask(stalled));
        Assert.Same(limit, Ask(newcomer));
        stalled.DatabaseLimit.Max = canUseSlot ? 3 : 2;

        Assert.NotNull(_scheduler.TryYield(new SlotOffer(giver, IdleSince: 0), LongAfter));

        Assert.Same(canUseSlot ? stalled.Claim : newcomer.Claim, Assert.Single(giver.Promises));
    }

    private ServerLimit? Ask(Holder holder, long now = 0)
    {
        holder.HasWaiters = true;
        return _scheduler.Request(holder.Claim, now);
    }

    private Holder Open(Holder holder)
    {
        Assert.Null(Ask(holder));
        Assert.True(_scheduler.TryTake(holder, ServerKind.Shared, holder.Claim, now: 0));
        holder.HasWaiters = false;
        return holder;
    }

    /// <summary>A pool without a host limit. By default, its database has no limit either.</summary>
    private sealed class Holder(ServerLimit userLimit, ServerLimit? databaseLimit = null)
        : SlotHolder(databaseLimit ?? new ServerLimit(LimitLevel.Database, 0), userLimit)
    {
        internal bool HasWaiters { get; set; }

        internal SlotClaim Claim => GetClaim(ServerKind.Shared);

        internal override ServerLimit? HostLimit => null;

        internal override bool IsBackground => false;

        internal override bool IsSessionPooling => false;

        internal override bool HasClients => HasWaiters;

        internal override bool IsOnlyForAuthQuery => false;

        internal override bool HasHostRoom => true;

        internal override long LastResponseAt => 0;

        internal void Stall() => StalledCount = 1;

        internal override bool NeedsServer(ServerKind kind) => HasWaiters;

        internal override bool CanPassHostSlot(SlotHolder other) => true;

        private protected override void AcquireHostSlot() { }

        private protected override void ReleaseHostSlot() { }
    }
}
