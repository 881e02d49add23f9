using Dcp.Net;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Simulation;

/// <summary>Work for all clients is spread over many turns of an event loop, and delays are reported.</summary>
public sealed class ManyClientsTests
{
    private const int ClientCount = 1000;

    [Fact]
    public async Task Sweeps_visit_each_client_once_in_slices_and_in_order()
    {
        await using var world = StartWithClients();
        Dictionary<long, long> turnById = [];
        world.Pooler.Host.ForEachSession(session => turnById.Add(session.Id, session.Reactor.TurnCount));
        world.Pooler.Host.StopSessions(StopRequest.Killed, session => turnById.ContainsKey(session.Id));
        var remaining = world.Pooler.Host.CollectAsync(session => session.Id);
        world.Run();

        Assert.Empty(await remaining);
        Assert.Equal(ClientCount, turnById.Count);
        Assert.Equal(SessionSet.SliceLength, turnById.Values.CountBy(turn => turn).Max(pair => pair.Value));
        world.AssertClean();
    }

    [Theory]
    [InlineData(20)]
    [InlineData(ClientCount)]
    public async Task A_wave_of_disconnects_ends_one_slice_at_once_and_the_rest_later(int countPerTurn)
    {
        await using var world = StartWithClients();
        var host = world.Pooler.Host;
        List<ClientSession> sessions = [];
        host.ForEachSession(sessions.Add);
        world.Run();
        foreach (var turn in sessions.Chunk(countPerTurn))
        {
            host.Reactors[0].Post(() => Array.ForEach(turn, host.End));
            world.Run();
        }

        Assert.Equal(ClientCount - SessionSet.SliceLength, host.ClientCount);
        world.AdvanceSeconds(0.1);
        Assert.Equal(0, host.ClientCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("max_user_client_connections")]
    [InlineData("max_db_client_connections")]
    public async Task A_client_at_its_limit_can_reconnect_during_a_wave_of_disconnects(string limit)
    {
        await using var world = World.Start($"max_client_conn = 2000\n{limit} = {ClientCount}");
        var others = Enumerable.Range(0, ClientCount).Select(_ => world.Login()).ToList();
        var limited = Enumerable.Range(0, ClientCount).Select(_ => world.Login("bob", "other")).ToList();
        others.ForEach(client => client.Close());
        limited[0].Close();
        world.Run();

        Assert.Null(world.BeginLogin("bob", "other").FatalError);
        world.AdvanceSeconds(0.1);
        Assert.Equal("53300", world.BeginLogin("bob", "other").FatalError?.SqlState);
    }

    [Fact]
    public async Task A_timeout_reaches_the_clients_of_all_slices()
    {
        await using var world = StartWithClients("client_idle_timeout = 2");
        world.AdvanceSeconds(2.5);

        Assert.Equal(0, world.Pooler.Host.ClientCount);
    }

    [Fact]
    public async Task A_long_console_result_is_written_as_it_is_read()
    {
        await using var world = StartWithClients("admin_users = alice");
        var console = world.Login("alice", "pgbouncer");
        console.PauseReading();
        console.SendQuery("SHOW CLIENTS");
        world.Run();

        var session = world.Pooler.Host.CancelKeys.Find(console.ProcessId, console.CancelKey.Span)!;
        Assert.InRange(session.Connection.UnsentBytes, 1, Connection.HighWaterMark + (SessionSet.SliceLength * 300));
        console.ResumeReading();
        world.Run();
        Assert.Equal(ClientCount + 1, console.ReadResponse().Rows.Count(cell => cell == "C"));
        world.AssertClean();
    }

    [Fact]
    public async Task Repeated_stalls_are_a_problem_until_a_minute_has_none()
    {
        await using var world = World.Start();
        var (delay, problems) = (world.Pooler.Host.LoopDelays[0], world.Pooler.Log.Problems);
        world.Pooler.Host.Reactors[0].Post(delay.Start);
        delay.Record(TimeSpan.FromSeconds(2));
        Assert.Equal((TimeSpan.FromSeconds(2), 0), (delay.RecentMax, problems.GetActiveCount(ProblemKind.Delay)));

        for (var i = 0; i < 4; i++)
            delay.Record(TimeSpan.FromMilliseconds(300));
        Assert.Contains("by up to 2000 ms", Assert.Single(problems.All).Text, StringComparison.Ordinal);

        world.AdvanceSeconds(125);
        Assert.Equal((TimeSpan.Zero, 0), (delay.RecentMax, problems.GetActiveCount(ProblemKind.Delay)));
    }

    private static World StartWithClients(string settings = "")
    {
        var world = World.Start($"max_client_conn = 2000\n{settings}");
        for (var i = 0; i < ClientCount; i++)
            world.Login();
        return world;
    }
}
