using Dcp.Server.Config;
using Dcp.Simulation;

namespace Dcp.Tests.Simulation;

/// <summary>Disconnecting clients at the end of their lifetime (client_lifetime).</summary>
public sealed class ClientLifetimeExpiryTests
{
    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task An_old_client_is_disconnected_while_it_is_idle(string mode)
    {
        await using var world = World.Start($"client_lifetime = 100\npool_mode = {mode}");
        var client = world.Login();
        Assert.Equal("one", client.Execute("echo one").Row);
        world.AdvanceSeconds(79);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(22);

        Assert.Equal(
            ("57P01", "client_lifetime: connect again"),
            (client.FatalError?.SqlState, client.FatalError?.Message)
        );
        Assert.Single(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task Client_lifetime_never_interrupts_a_transaction(string mode)
    {
        await using var world = World.Start($"client_lifetime = 10\npool_mode = {mode}");
        var client = world.Login();
        client.Execute("begin");
        world.AdvanceSeconds(200);
        Assert.Equal("one", client.Execute("echo one").Row);
        client.SendQuery("sleep 100000");
        world.AdvanceSeconds(101);
        Assert.Equal("slept", client.ReadResponse().Row);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        world.AdvanceSeconds(1.5);

        Assert.Equal("57P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_client_that_never_pauses_is_disconnected_between_two_transactions(string mode)
    {
        await using var world = World.Start($"client_lifetime = 10\npool_mode = {mode}");
        var client = world.Login();
        var seconds = 0.0;
        while (!client.IsClosed && seconds < 100)
        {
            client.SendQuery("echo busy");
            world.AdvanceSeconds(0.5);
            Assert.Equal(client.IsClosed ? 0 : 1, client.ResponseCount);
            Assert.True(client.IsClosed || client.ReadResponse().Row == "busy");
            seconds += 0.5;
        }

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.InRange(seconds, 68, 72);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction", 1, "sleep 70")]
    [InlineData("transaction", 5, "sleep 70")]
    [InlineData("transaction", 5, "begin;set search_path to mine;sleep 70;commit")]
    [InlineData("statement", 5, "sleep 70")]
    [InlineData("session", 1, "sleep 70")]
    public async Task Clients_that_are_always_running_or_queued_are_disconnected_too(string mode, int count, string sql)
    {
        await using var world = World.Start($"client_lifetime = 10\ndefault_pool_size = 1\npool_mode = {mode}");
        SimClient[] clients = [.. Enumerable.Range(0, count).Select(_ => world.Login())];
        List<Task> loops = [];
        MemoryTransport.RunInContext(world.Network.TestReactor, () => loops.AddRange(clients.Select(RunAsync)));

        world.AdvanceSeconds(67);
        Assert.All(clients, client => Assert.False(client.IsClosed));
        world.AdvanceSeconds(5);

        Assert.All(loops, loop => Assert.True(loop.IsCompletedSuccessfully));
        Assert.All(clients, client => Assert.Equal("client_lifetime: connect again", client.FatalError?.Message));
        world.AssertClean();

        async Task RunAsync(SimClient client)
        {
            do client.SendQuery(sql);
            while (await client.ReadResponseAsync() is { Error: null });
        }
    }

    [Fact]
    public async Task An_overdue_session_is_not_disconnected_while_its_next_request_could_run()
    {
        await using var world = World.Start("client_lifetime = 10\npool_mode = session");
        var client = world.Login();
        client.SendQuery("sleep 100000");
        client.SendQuery("sleep 1000");
        world.AdvanceSeconds(103);

        Assert.Equal(("slept", "slept"), (client.ReadResponse().Row, client.ReadResponse().Row));
        Assert.Equal("57P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task An_overdue_client_finishes_its_transaction_and_stays_if_its_database_is_paused()
    {
        await using var world = World.Start("client_lifetime = 10");
        var client = world.Login();
        client.Execute("begin");
        world.AdvanceSeconds(100);
        world.Pooler.Host.Registry.FindOrCreate("app")!.IsPaused = true;

        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        world.AdvanceSeconds(10);

        Assert.False(client.IsClosed);
        world.Pooler.Host.Registry.FindOrCreate("app")!.IsPaused = false;
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_that_have_connected_together_are_disconnected_one_after_the_other()
    {
        await using var world = World.Start("client_lifetime = 1000");
        SimClient[] clients = [.. Enumerable.Range(0, 40).Select(_ => world.Login())];
        world.AdvanceSeconds(799);
        Assert.DoesNotContain(clients, client => client.IsClosed);
        List<int> closedPerInterval = [];
        for (var interval = 0; interval < 10; interval++)
        {
            var closedBefore = clients.Count(client => client.IsClosed);
            world.AdvanceSeconds(20.2);
            closedPerInterval.Add(clients.Count(client => client.IsClosed) - closedBefore);
        }

        Assert.All(closedPerInterval, count => Assert.InRange(count, 2, 6));
        Assert.Equal(clients.Length, closedPerInterval.Sum());
        world.AssertClean();
    }

    [Fact]
    public async Task A_pinned_client_stays_connected()
    {
        await using var world = World.Start("client_lifetime = 10\ntransaction_state = pin");
        var (one, other) = (world.Login(), world.Login());
        one.Execute("create temp table t");
        world.AdvanceSeconds(100);

        Assert.True(other.IsClosed);
        Assert.Equal("one", one.Execute("echo one").Row);
        Assert.False(one.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_of_a_paused_database_stay_connected()
    {
        await using var world = World.Start("client_lifetime = 10");
        var client = world.Login();
        var database = world.Pooler.Host.Registry.FindOrCreate("app")!;
        database.IsPaused = true;
        world.AdvanceSeconds(100);
        Assert.False(client.IsClosed);
        database.IsPaused = false;
        world.AdvanceSeconds(1);

        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task A_changed_lifetime_applies_to_clients_that_are_connected()
    {
        await using var world = World.Start();
        var client = world.Login();
        world.AdvanceSeconds(100);
        Assert.Null(
            world.Reload(
                new WorldOptions { Settings = "client_lifetime = 50", UserEntries = "bob = client_lifetime=0" }
            )
        );
        world.AdvanceSeconds(1);

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.Equal(
            TimeSpan.Zero,
            world
                .Pooler.Host.Registry.Config.GetSettings(world.Pooler.Host.Registry.FindOrCreate("app")!.Config, "bob")
                .ClientLifetime
        );
        world.AssertClean();
    }
}
