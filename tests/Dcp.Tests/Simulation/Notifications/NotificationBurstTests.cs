namespace Dcp.Tests.Simulation.Notifications;

/// <summary>A burst of notifications is queued up to a bound. The rest waits in the database.</summary>
[WholeMessages("A burst has megabytes")]
public sealed class NotificationBurstTests
{
    private const int Bound = 2 << 20;

    private static readonly string[] s_payloads =
    [
        .. Enumerable.Range(0, 1200).Select(i => $"{i}".PadRight(7000, 'x')),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Below_the_bound_absent_listeners_share_one_copy_and_delay_no_other_client(int reactorCount)
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = reactorCount });
        SimClient[] absent = [.. Enumerable.Range(0, 4).Select(_ => Listen(world, isPaused: true))];
        var (fast, busy) = (Listen(world), Listen(world));
        busy.Execute("begin");
        SendBurst(world);

        AssertComplete(fast);
        Assert.Equal("LISTEN", world.Login().Execute("listen b").Tag);
        world.AdvanceSeconds(60);
        Assert.InRange(world.Pooler.Host.Memory.UsedBytes, 8 << 20, 10 << 20);
        busy.Execute("commit");
        Array.ForEach(absent, listener => listener.ResumeReading());
        world.Run();
        Assert.All([busy, .. absent], AssertComplete);
        world.AssertClean();
    }

    [Fact]
    public async Task A_lagging_listener_can_add_a_channel_and_keeps_the_order()
    {
        await using var world = World.Start();
        var listener = Listen(world);
        listener.Execute("begin");
        SendBurst(world);
        listener.Execute("listen b;notify a, '1';notify b, '2';notify a, '3';commit");

        Assert.Equal([.. s_payloads, "1", "2", "3"], listener.Notifications.Select(one => one.Payload));
        world.AssertClean();
    }

    [Fact]
    public async Task At_the_bound_only_the_stalled_listeners_furthest_behind_are_disconnected()
    {
        await using var world = StartBounded(new() { Settings = "default_pool_size = 7" });
        var (fast, bystander) = (Listen(world), world.Login());
        SimClient[] stalled = [.. Enumerable.Range(0, 5).Select(_ => Listen(world))];
        Array.ForEach(stalled, listener => listener.Execute("begin"));
        bystander.Execute("listen b");
        bystander.Execute("begin");
        fast.Execute("notify b, 'kept'");
        SendBurst(world);
        world.AdvanceSeconds(1.5);

        AssertComplete(fast);
        Assert.All(stalled, listener => Assert.Equal("54000", listener.FatalError?.SqlState));
        bystander.Execute("commit");
        Assert.Equal("kept", Assert.Single(bystander.Notifications).Payload);
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_burst_that_precedes_the_handover_has_the_same_bound(bool exceedsBound)
    {
        await using var world = exceedsBound ? StartBounded(new()) : World.Start();
        world.Database.HangOnText = "pg_listening_channels";
        var listener = Listen(world, isPaused: true);
        SendBurst(world);

        world.Database.HangOnText = null;
        world.Database.SetStalled(false);
        world.Run();
        listener.ResumeReading();
        world.Run();

        var payloads = listener.Notifications.Select(one => one.Payload).ToArray();
        Assert.Equal(exceedsBound ? s_payloads[..payloads.Length] : s_payloads, payloads);
        Assert.Equal(exceedsBound, payloads.Sum(payload => payload.Length) < 1.5 * Bound);
        Assert.Equal(exceedsBound ? "54000" : null, listener.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_burst_right_after_the_marker_postpones_a_reconnect()
    {
        await using var world = World.Start();
        var (listener, database) = (Listen(world), world.Database);
        var oldConnection = Assert.Single(world.PoolStats().ListeningServers);
        var markerCount = 0;
        database.NotificationDelay = () =>
        {
            if (++markerCount == database.Backends.Count)
                Array.ForEach(s_payloads, payload => database.Notify(database.Backends[0], "a", payload));
            return TimeSpan.Zero;
        };

        foreach (var pool in world.Pools.All)
            pool.CloseAll("database configuration changed");
        world.Run();
        Assert.Same(oldConnection, Assert.Single(world.PoolStats().ListeningServers));
        world.AdvanceSeconds(3);

        Assert.NotSame(oldConnection, Assert.Single(world.PoolStats().ListeningServers));
        AssertComplete(listener);
        world.AssertClean();
    }

    [Fact]
    public async Task A_full_backlog_does_not_pause_another_shared_connection()
    {
        await using var world = StartBounded(new());
        var (slow, other) = (Listen(world, isPaused: true), world.Login("alice", "app", ("client_encoding", "LATIN1")));
        other.Execute("listen a");
        SendBurst(world);

        AssertComplete(other);
        slow.Abort();
        world.AssertClean();
    }

    [Fact]
    public async Task A_LISTEN_that_waits_for_a_backlog_can_be_canceled()
    {
        await using var world = StartBounded(new() { Settings = "default_pool_size = 1" });
        var (slow, late, holder) = (Listen(world, isPaused: true), world.Login(), world.Login());
        SendBurst(world);
        late.SendQuery("listen b");
        world.Run();
        world.Cancel(late);
        world.Run();
        Assert.Equal("57014", late.ReadResponse().Error?.SqlState);

        holder.Execute("begin");
        late.SendQuery("echo queued");
        slow.ResumeReading();
        world.Run();
        holder.Execute("commit");
        Assert.Equal("queued", late.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_LISTEN_in_a_transaction_is_served_by_its_own_server_until_the_backlog_is_gone()
    {
        await using var world = StartBounded(new());
        var (slow, late, sender) = (Listen(world, isPaused: true), world.Login(), world.Login());
        SendBurst(world);
        late.Execute("begin");
        late.Execute("listen b;commit");
        sender.Execute("notify b, 'pinned'");
        Assert.Single(late.Notifications);

        slow.ResumeReading();
        world.AdvanceSeconds(0.5);
        sender.Execute("notify b, 'shared'");
        Assert.Equal(["pinned", "shared"], late.Notifications.Select(one => one.Payload));
        Assert.Equal(0, world.PoolStats().ActiveCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Equally_slow_listeners_get_everything_in_order_with_bounded_memory(int reactorCount)
    {
        await using var world = StartBounded(new() { ReactorCount = reactorCount });
        SimClient[] listeners = [Listen(world, isPaused: true), Listen(world, isPaused: true)];
        SendBurst(world);

        for (var second = 0; second < 200; second++)
        {
            Assert.InRange(world.Pooler.Host.Memory.UsedBytes, 0, 2 * Bound);
            ReadSlowly(world, listeners);
        }

        Assert.All(listeners, AssertComplete);
        Array.ForEach(listeners, listener => listener.ResumeReading());
        world.AssertClean();
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 30)]
    public async Task A_listener_delays_a_faster_one_only_for_a_while(bool readsSlowly, int seconds)
    {
        await using var world = StartBounded(new());
        var (fast, slow) = (Listen(world), Listen(world, isPaused: true));
        SendBurst(world);

        for (var second = 1; second < seconds; second++)
            ReadSlowly(world, readsSlowly ? [slow] : []);
        Assert.InRange(fast.Notifications.Count, 1, s_payloads.Length - 1);
        for (var second = 0; second < 2; second++)
            ReadSlowly(world, readsSlowly ? [slow] : []);

        AssertComplete(fast);
        slow.ResumeReading();
        world.Run();
        Assert.Equal("54000", slow.FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData(9, null)]
    [InlineData(11, "54000")]
    public async Task A_listener_that_delays_no_other_client_may_pause_for_ten_seconds(int seconds, string? error)
    {
        await using var world = StartBounded(new());
        var listener = Listen(world, isPaused: true);
        SendBurst(world);

        world.AdvanceSeconds(seconds);
        listener.ResumeReading();
        world.Run();

        Assert.Equal(error, listener.FatalError?.SqlState);
        Assert.Equal(error is null, listener.Notifications.Count == s_payloads.Length);
        world.AssertClean();
    }

    [Fact]
    public async Task A_listener_that_leaves_releases_the_others_at_once()
    {
        await using var world = StartBounded(new());
        var (fast, slow) = (Listen(world), Listen(world, isPaused: true));
        SendBurst(world);
        slow.Abort();
        world.Run();

        AssertComplete(fast);
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_channel_waits_for_a_backlog_without_a_server_and_beyond_the_connect_timeout()
    {
        await using var world = StartBounded(new() { Settings = "server_connect_timeout = 2" });
        var (slow, late) = (Listen(world, isPaused: true), world.Login());
        SendBurst(world);
        late.SendQuery("listen b");
        for (var second = 0; second < 7; second++)
            ReadSlowly(world, [slow]);
        Assert.Equal(0, world.PoolStats().ActiveCount);
        slow.ResumeReading();
        world.Run();
        world.Login().Execute("notify b, 'late'");

        AssertComplete(slow);
        Assert.Equal("late", Assert.Single(late.Notifications).Payload);
        Assert.Equal(0, world.PoolStats().ActiveCount);
        world.AssertClean();
    }

    [Fact]
    public async Task One_notification_reaches_many_listeners_over_several_turns()
    {
        await using var world = World.Start("max_client_conn = 500");
        SimClient[] listeners = [.. Enumerable.Range(0, 400).Select(_ => Listen(world))];
        List<long> turns = [];
        foreach (var listener in listeners)
            listener.OnInput = () => turns.Add(world.Pooler.Host.Reactors[0].TurnCount);
        world.Login().Execute("notify a, 'all'");

        Assert.All(listeners, listener => Assert.Single(listener.Notifications));
        Assert.InRange(turns.CountBy(turn => turn).Max(pair => pair.Value), 1, 128);
    }

    private static World StartBounded(WorldOptions options)
    {
        var world = World.Start(options);
        world.Pooler.Host.Memory.Limit = 4 * Bound;
        return world;
    }

    private static SimClient Listen(World world, bool isPaused = false)
    {
        var listener = world.Login();
        listener.Execute("listen a");
        if (isPaused)
            listener.PauseReading();
        return listener;
    }

    private static void SendBurst(World world)
    {
        var sender = world.Login();
        foreach (var payload in s_payloads)
            sender.Execute($"notify a, '{payload}'");
    }

    /// <summary>Reads what has arrived, which is about 64 kB, and lets a second pass.</summary>
    private static void ReadSlowly(World world, SimClient[] listeners)
    {
        foreach (var listener in listeners)
        {
            listener.ResumeReading();
            listener.PauseReading();
        }

        world.AdvanceSeconds(1);
    }

    private static void AssertComplete(SimClient listener) =>
        Assert.Equal(s_payloads, listener.Notifications.Select(notification => notification.Payload));
}
