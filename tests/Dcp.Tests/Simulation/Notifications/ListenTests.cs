using Dcp.Tests.Simulation.Random;

namespace Dcp.Tests.Simulation.Notifications;

/// <summary>LISTEN of clients that share servers.</summary>
public sealed class ListenTests
{
    [Fact]
    public async Task A_client_that_listens_keeps_no_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());

        Assert.Equal("LISTEN", one.Execute("listen a").Tag);
        Assert.Equal("NOTIFY", two.Execute("notify a, 'hello'").Tag);

        Assert.Equal(("a", "hello"), GetChannelAndPayload(Assert.Single(one.Notifications)));
        Assert.Empty(two.Notifications);
        Assert.Single(world.PoolStats().ListeningServers);
        world.AssertClean();
    }

    [Fact]
    public async Task All_clients_share_one_connection()
    {
        await using var world = World.Start("default_pool_size = 2");
        SimClient[] clients = [.. Enumerable.Range(0, 20).Select(_ => world.Login())];
        foreach (var client in clients)
            client.Execute($"listen a");

        world.Login().Execute("notify a, 'x';notify a, 'y'");

        Assert.All(clients, client =>
            Assert.Equal([("a", "x"), ("a", "y")], client.Notifications.Select(GetChannelAndPayload))
        );
        Assert.Equal(1, world.Pools.All.Sum(pool => pool.Snapshot().ListeningServers.Count));
        Assert.InRange(world.Database.Backends.Count, 1, 3);
        world.AssertClean();
    }

    [Fact]
    public async Task Notifications_wait_for_the_end_of_a_transaction()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("listen a");
        one.Execute("begin");

        two.Execute("notify a, 'x'");
        world.AdvanceSeconds(1);
        Assert.Empty(one.Notifications);
        one.Execute("commit");

        Assert.Equal(("a", "x"), GetChannelAndPayload(Assert.Single(one.Notifications)));
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    public async Task A_listener_gets_its_own_notifications_of_a_further_channel_before_the_response_ends(int delayMs)
    {
        await using var world = World.Start("default_pool_size = 1");
        var listener = world.Login();
        listener.Execute("listen a");
        world.Database.NotificationDelay = () => TimeSpan.FromMilliseconds(delayMs);
        listener.Transcript = [];

        listener.SendQuery("begin;notify a, '1';listen b;notify b, '2';notify a, '3';commit");
        world.AdvanceSeconds(5);

        var id = listener.ProcessId;
        Assert.Equal([(id, "a", "1"), (id, "b", "2"), (id, "a", "3")], listener.Notifications);
        Assert.Equal("Z I", listener.Transcript[^1]);
        Assert.Equal(0, world.PoolStats().ActiveCount);
        world.AssertClean();
    }

    [Fact]
    public async Task LISTEN_and_UNLISTEN_have_no_effect_after_a_rollback()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("listen a");
        two.Execute("echo other");
        one.Execute("begin");
        one.Execute("unlisten a");
        one.Execute("listen b");
        one.Execute("rollback");

        two.Execute("notify b, 'no';notify a, 'x'");
        Assert.Equal(("a", "x"), GetChannelAndPayload(Assert.Single(one.Notifications)));
        one.Execute("unlisten *");
        two.Execute("notify a, 'y'");

        Assert.Single(one.Notifications);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_gets_no_notifications_for_the_channels_of_others()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("listen a");

        Assert.Equal("NOTIFY", two.Execute("notify a, 'x'").Tag);
        Assert.Empty(two.Notifications);
        Assert.Empty(world.Database.Backends.Single(backend => backend.Channels.Count == 0).Channels);
        world.AssertClean();
    }

    [Fact]
    public async Task When_the_listening_connection_is_lost_its_clients_get_an_error()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("listen a");
        world
            .Database.Backends.Single(backend =>
                backend.Channels.Any(channel => channel.StartsWith("dcp_", StringComparison.Ordinal))
                && backend.Channels.Count == 2
            )
            .Kill(null);
        world.Run();

        Assert.True(one.IsClosed);
        Assert.Equal("57P01", one.FatalError!.SqlState);
        Assert.Equal("fine", two.Execute("echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Without_a_slot_for_the_listening_connection_the_client_is_pinned()
    {
        await using var world = World.Start("default_pool_size = 1\nmax_db_connections = 1\nquery_wait_timeout = 0");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("listen a");
        world.Run();
        two.SendQuery("notify a, 'x'");
        world.AdvanceSeconds(2);
        Assert.Equal("LISTEN", one.ReadResponse().Tag);
        Assert.Equal(0, two.ResponseCount);

        Assert.Equal("NOTIFY", one.Execute("notify a, 'own'").Tag);
        Assert.Equal(("a", "own"), GetChannelAndPayload(Assert.Single(one.Notifications)));
        one.Execute("unlisten a");

        Assert.Equal("NOTIFY", two.ReadResponse().Tag);
        Assert.Single(one.Notifications);
        world.AssertClean();
    }

    [Fact]
    public async Task An_idle_listening_connection_runs_a_query_every_server_check_delay()
    {
        await using var world = World.Start("server_check_delay = 5");
        var listener = world.Login();
        listener.Execute("listen a");

        // Only a query can find out that the database no longer responds.
        world.AdvanceSeconds(100);
        world.Database.SetStalled(true);
        world.AdvanceSeconds(59);
        Assert.False(listener.IsClosed);
        world.AdvanceSeconds(7);

        Assert.Equal("57P01", listener.FatalError?.SqlState);
        world.Database.SetStalled(false);
        world.AssertClean();
    }

    [Fact]
    public async Task A_reconnect_moves_listening_to_another_connection()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("listen a");
        var oldConnection = Assert.Single(world.PoolStats().ListeningServers);
        two.Execute("notify a, 'x'");
        foreach (var pool in world.Pools.All)
            pool.CloseAll("database configuration changed");
        two.Execute("notify a, 'y'");
        world.Run();

        Assert.NotSame(oldConnection, Assert.Single(world.PoolStats().ListeningServers));
        two.Execute("notify a, 'z'");
        Assert.Equal([("a", "x"), ("a", "y"), ("a", "z")], one.Notifications.Select(GetChannelAndPayload));
        world.AssertClean();
    }

    [Fact]
    public async Task A_listening_connection_is_kept_until_another_one_can_replace_it()
    {
        await using var world = World.Start("default_pool_size = 1\nmax_db_connections = 2");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("listen a");
        two.Execute("begin");
        foreach (var pool in world.Pools.All)
            pool.CloseAll("database configuration changed");
        world.AdvanceSeconds(5);
        two.Execute("notify a, 'x'");
        two.Execute("commit");
        world.AdvanceSeconds(5);
        two.Execute("notify a, 'y'");

        Assert.Equal([("a", "x"), ("a", "y")], one.Notifications.Select(GetChannelAndPayload));
        Assert.Null(Assert.Single(world.PoolStats().ListeningServers).CloseReason);
        world.AssertClean();
    }

    [Fact]
    public async Task Each_encoding_has_a_connection_of_its_own()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login("alice", "app", ("client_encoding", "LATIN1")));
        one.Execute("listen a");
        two.Execute("listen a");
        one.Execute("notify a, 'x'");
        Assert.Equal(("a", "x"), GetChannelAndPayload(Assert.Single(one.Notifications)));
        Assert.Equal(("a", "x"), GetChannelAndPayload(Assert.Single(two.Notifications)));
        Assert.Equal(2, world.PoolStats().ListeningServers.Count);
        world.AssertClean();
    }

    /// <summary><see cref="RandomTests"/> says how to repeat a seed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_notification_reaches_its_listeners_once_and_in_order(bool isCapped)
    {
        var firstSeed = RandomTests.ReadIntVariable("DCP_SIM_FIRST", 1);
        for (var seed = firstSeed; seed < firstSeed + RandomTests.SeedCount; seed++)
        {
            ListenRun run = new(seed, isCapped);
            var failure = await Record.ExceptionAsync(run.RunAsync);
            Assert.True(failure is null, $"Seed {seed} failed: {failure}\n\n{run.Trace}");
        }
    }

    private static (string, string) GetChannelAndPayload(
        (int ProcessId, string Channel, string Payload) notification
    ) => (notification.Channel, notification.Payload);
}
