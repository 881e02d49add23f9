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
        _scheduler.OnHeartbeat(999);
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
    [InlineData("", true)]
    [InlineData("the server has just come back", true)]
    [InlineData("the giver is busy", true)]
    [InlineData("the giver is busy, and the server has just come back", false)]
    [InlineData("it is not stalled", false)]
    [InlineData("its clients have left", false)]
    [InlineData("its database is full", false)]
    public void A_stalled_pool_overtakes_one_without_servers(string circumstances, bool overtakes)
    {
        ServerLimit limit = new(LimitLevel.User, 3);
        var (giver, asker) = (Open(new Holder(limit)), Open(Open(new Holder(limit))));
        Holder newcomer = new(limit);
        Assert.Same(limit, Ask(asker));
        Assert.Same(limit, Ask(newcomer));
        asker.SetStalled(!Has("not stalled"));
        asker.HasWaiters = !Has("clients have left");
        asker.DatabaseLimit.Max = Has("database is full") ? 2 : 3;
        if (Has("giver is busy"))
            giver.BecomeBusy();

        _scheduler.TryYield(new SlotOffer(giver, IdleSince: Has("just come back") ? LongAfter : 0), LongAfter);

        Assert.Same(overtakes ? asker.Claim : newcomer.Claim, Assert.Single(giver.Promises));

        bool Has(string circumstance) => circumstances.Contains(circumstance, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stalled_pool_does_not_overtake_for_its_own_server()
    {
        ServerLimit limit = new(LimitLevel.User, 2);
        var (stalled, newcomer) = (Open(new Holder(limit) { IsInBackground = true }), new Holder(limit));
        Open(new Holder(limit));
        stalled.SetStalled(true);
        Assert.Same(limit, Ask(stalled));
        Assert.Same(limit, Ask(newcomer));

        _scheduler.TryYield(new SlotOffer(stalled, IdleSince: 0), LongAfter);

        Assert.Same(newcomer.Claim, Assert.Single(stalled.Promises));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("it has a server, and the offered one is unused", true)]
    [InlineData("it has a server", false)]
    [InlineData("another pool keeps a slot empty", false)]
    [InlineData("the later limit's servers are pinned", false)]
    public void A_pool_gets_a_slot_to_keep_while_a_later_limit_is_full(string circumstances, bool getsSlot)
    {
        var hasServer = Has("has a server");
        ServerLimit databaseLimit = new(LimitLevel.Database, hasServer ? 4 : 3);
        ServerLimit userLimit = new(LimitLevel.User, hasServer ? 2 : 1);
        var giver = Open(Open(Open(new Holder(new ServerLimit(LimitLevel.User, 0), databaseLimit))));
        var (asker, neighbour) = (new Holder(userLimit, databaseLimit), Open(new Holder(userLimit)));
        if (hasServer)
            Open(asker);
        Assert.Same(databaseLimit, Ask(asker));
        databaseLimit.PartialClaim = Has("keeps a slot") ? giver.Claim : null;
        neighbour.RetainedCount = Has("pinned") ? 1 : 0;
        neighbour.Recount();

        var reason = _scheduler.TryYield(new SlotOffer(giver, IdleSince: Has("unused") ? 0 : LongAfter), LongAfter);

        Assert.Equal(getsSlot, reason is not null);

        bool Has(string circumstance) => circumstances.Contains(circumstance, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4999, 1)]
    [InlineData(5000, 0)]
    public void A_pool_keeps_a_slot_empty_for_five_seconds(long now, int heldCount)
    {
        var (databaseLimit, userLimit) = (new ServerLimit(LimitLevel.Database, 1), new ServerLimit(LimitLevel.User, 1));
        var giver = Open(new Holder(new ServerLimit(LimitLevel.User, 0), databaseLimit));
        Open(new Holder(userLimit));
        Holder asker = new(userLimit, databaseLimit);
        Assert.Same(databaseLimit, Ask(asker));
        _scheduler.Release(giver, ServerKind.Shared, now: 0);
        Assert.Same(userLimit, Ask(asker, now));

        _scheduler.OnHeartbeat(now);

        Assert.Equal(heldCount, databaseLimit.Count);
    }

    [Fact]
    public void A_closed_dedicated_server_does_not_settle_the_promise_for_a_shared_one()
    {
        ServerLimit limit = new(LimitLevel.User, 2);
        var giver = Open(new Holder(limit));
        Assert.True(_scheduler.TryTake(giver, ServerKind.Dedicated, claim: null, now: 0));
        Assert.Same(limit, Ask(new Holder(limit)));
        Assert.NotNull(_scheduler.TryYield(new SlotOffer(giver, IdleSince: 0), LongAfter));

        _scheduler.Release(giver, ServerKind.Dedicated, LongAfter);

        Assert.Single(giver.Promises);
    }

    [Fact]
    public void An_idle_server_stays_if_the_asker_has_room_by_now_and_could_not_use_its_host_slot()
    {
        ServerLimit hostLimit = new(LimitLevel.Host, 1);
        var giver = Open(new Holder(new ServerLimit(LimitLevel.User, 0)) { Host = hostLimit, PassesHostSlots = false });
        Holder asker = new(new ServerLimit(LimitLevel.User, 0)) { Host = hostLimit };
        Assert.Same(hostLimit, Ask(asker));
        hostLimit.Max = 2;

        Assert.Null(_scheduler.TryYield(new SlotOffer(giver, IdleSince: 0), LongAfter));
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

    /// <summary>A pool whose database and host have no limit by default.</summary>
    private sealed class Holder(ServerLimit userLimit, ServerLimit? databaseLimit = null)
        : SlotHolder(databaseLimit ?? new ServerLimit(LimitLevel.Database, 0), userLimit)
    {
        internal bool HasWaiters { get; set; }

        internal bool IsInBackground { get; init; }

        internal ServerLimit? Host { get; init; }

        internal bool PassesHostSlots { get; init; } = true;

        internal SlotClaim Claim => GetClaim(ServerKind.Shared);

        internal override ServerLimit? HostLimit => Host;

        internal override bool IsBackground => IsInBackground;

        internal override bool IsSessionPooling => false;

        internal override bool HasClients => HasWaiters;

        internal override bool IsOnlyForAuthQuery => false;

        internal override bool HasHostRoom => Host is not { IsReached: true };

        internal override long LastResponseAt => 0;

        internal void SetStalled(bool isStalled) => StalledCount = isStalled ? 1 : 0;

        internal void BecomeBusy()
        {
            while (!IsBusy)
            {
                OnServerClosed(now: 0);
                OnFirstServerNeeded(now: 0, quickPeriod: 1);
            }
        }

        internal override bool NeedsServer(ServerKind kind) => HasWaiters;

        internal override bool CanPassHostSlot(SlotHolder other) => PassesHostSlots;

        private protected override void AcquireHostSlot() => Host?.ForceAcquire();

        private protected override void ReleaseHostSlot() => Host?.Release();
    }
}
