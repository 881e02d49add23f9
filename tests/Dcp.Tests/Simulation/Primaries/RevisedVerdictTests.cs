using System.Net;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Primaries;

/// <summary>dcp asks a replaced primary again while its entry is in use, and accepts only harmless answers.</summary>
public sealed class RevisedVerdictTests
{
    private const string WriteSql = "update orders 0";
    private const int EntryCount = 5;

    [Fact]
    public async Task A_second_failover_needs_no_timelines_also_in_entries_that_were_idle()
    {
        await using var world = FailOver(timeline: 0, out var old, out var current, out var clients);
        SetRole(old, isStandby: true, timeline: 0);
        Write(world, clients[..1], seconds: 3);

        current.Stop();
        SetRole(old, isStandby: false, timeline: 0);
        Write(world, clients, seconds: 1);

        Assert.Equal(EntryCount, old.GetExecuted(WriteSql).Count());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Another_address_of_the_new_primary_is_used_again(uint timeline)
    {
        await using var world = FailOver(timeline, out var old, out var current, out var clients);

        old.Route = () => current;
        Write(world, clients, seconds: 3);

        Assert.Empty(GetReplaced(world));
        current.StopListening();
        foreach (var pool in world.Pools.All)
            pool.CloseAll("the test wants new ones");
        Write(world, clients, seconds: 1);
        Assert.Empty(GetReplaced(world));
    }

    [Theory]
    [InlineData(0, 0, 1)] // the old primary without timelines
    [InlineData(2, 1, 1)] // the old primary
    [InlineData(2, 2, 1)] // a copy that was promoted at the same time
    [InlineData(2, 3, 1)] // a restored copy of the new primary
    [InlineData(2, 1, 7)] // a new cluster
    public async Task No_other_answer_moves_writes_from_a_working_primary(uint timeline, uint shown, long systemId)
    {
        await using var world = FailOver(timeline, out var old, out _, out var clients);
        SetRole(old, isStandby: false, shown);
        old.Schema.SystemId = systemId;

        Write(world, clients, seconds: 10);

        Assert.Equal(EntryCount, GetReplaced(world).Count());
        Assert.Empty(old.GetExecuted(WriteSql));
    }

    [Fact]
    public async Task Silence_brings_no_primary_back()
    {
        await using var world = FailOver(timeline: 2, out var old, out _, out var clients);
        old.IgnoresNewConnections = true;

        Write(world, clients, seconds: 40);

        Assert.Equal(EntryCount, GetReplaced(world).Count());
    }

    [Theory]
    [InlineData(0, 5)]
    [InlineData(2, 0)]
    public async Task All_entries_share_one_question_and_idle_ones_ask_none(uint timeline, int successorLogins)
    {
        await using var world = FailOver(timeline, out var old, out var current, out var clients);
        Write(world, clients, seconds: 1);
        var (oldCount, currentCount) = (old.LoginCount, current.LoginCount);

        Write(world, clients, seconds: 10);

        Assert.InRange(old.LoginCount - oldCount, 4, 5);
        Assert.InRange(current.LoginCount - currentCount, 0, successorLogins);
        world.AdvanceSeconds(3);
        var total = old.LoginCount + current.LoginCount;
        world.AdvanceSeconds(60);
        Assert.Equal(total, old.LoginCount + current.LoginCount);
    }

    /// <summary>Each entry has a client, and knows that the old primary has been replaced. It runs again.</summary>
    /// <param name="timeline">That of the new primary; 0 if the hosts report none.</param>
    private static World FailOver(
        uint timeline,
        out ScriptedDatabase old,
        out ScriptedDatabase current,
        out SimClient[] clients
    )
    {
        string[] names = [.. Enumerable.Range(0, EntryCount).Select(number => $"app{number}")];
        var entries = names.Select(name => $"{name} = host=10.0.0.2,10.0.0.1 target_session_attrs=read-write");
        var world = World.Start(new WorldOptions { Databases = string.Join('\n', entries) });
        old = world.Database;
        current = new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        SetRole(old, isStandby: false, Math.Min(timeline, 1));
        SetRole(current, isStandby: true, Math.Min(timeline, 1));
        clients = [.. names.Select(name => world.Login("alice", name))];

        old.Stop();
        SetRole(current, isStandby: false, timeline);
        Write(world, clients, seconds: 1);
        old.Start();
        Assert.Equal(EntryCount, GetReplaced(world).Count());
        return world;
    }

    private static void SetRole(ScriptedDatabase host, bool isStandby, uint timeline)
    {
        ReadRoutingWorld.SetRole(host, isStandby, timeline);
        host.Schema.Timeline = timeline;
        host.Schema.SystemId = 1;
    }

    /// <summary>Lets each client write once a second. Each write must succeed within that second.</summary>
    private static void Write(World world, SimClient[] clients, int seconds)
    {
        world.Run();
        for (var i = 0; i < seconds; i++)
        {
            foreach (var client in clients)
                client.SendQuery(WriteSql);
            world.AdvanceSeconds(1);
            Assert.All(clients, client => Assert.Null(client.ReadResponse().Error));
        }
    }

    private static IEnumerable<TargetState> GetReplaced(World world) =>
        world
            .Pooler.Host.Registry.Databases.SelectMany(database => database.Targets?.States ?? [])
            .Where(target => target.Successor is not null);
}
