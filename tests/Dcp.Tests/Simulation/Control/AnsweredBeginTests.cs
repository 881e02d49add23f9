using System.Net;
using Dcp.Server.Pools;
using Dcp.Wire;
using static Dcp.Tests.Simulation.PlannedDisconnectTests;

namespace Dcp.Tests.Simulation;

/// <summary>A planned disconnect answers node-postgres's BEGIN, and refuses the request behind it.</summary>
public sealed class AnsweredBeginTests
{
    private static readonly (string, string)[] s_nodePostgres =
    [
        ("application_name", "shop"),
        ("client_encoding", "UTF8"),
    ];

    [Theory]
    [MemberData(nameof(Events), MemberType = typeof(PlannedDisconnectTests))]
    public async Task Nothing_runs_and_the_next_request_is_refused(string settings, string command, double _)
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, command, s_nodePostgres);
        var beginCount = world.Database.GetExecuted("begin").Count();

        var response = client.Execute("begin");
        Assert.Equal(("BEGIN", TransactionStatus.InTransaction), (response.Tag, response.Status));
        Assert.False(client.IsClosed);
        client.SendQuery("echo next");
        world.Run();

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.Equal(beginCount, world.Database.GetExecuted("begin").Count());
        Assert.Empty(world.Database.GetExecuted("echo"));
    }

    [Theory]
    [MemberData(nameof(Events), MemberType = typeof(PlannedDisconnectTests))]
    public async Task A_silence_behind_it_ends_the_client_too(string settings, string command, double silence)
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, command, s_nodePostgres);
        world.AdvanceSeconds(0.9 * silence);
        client.Execute("begin");

        world.AdvanceSeconds(0.9 * silence);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds((0.1 * silence) + 0.7);

        Assert.Equal("57P01", client.FatalError?.SqlState);
    }

    [Theory]
    [InlineData("BEGIN;", "BEGIN")]
    [InlineData("begin isolation level serializable read only", "BEGIN")]
    [InlineData("START TRANSACTION ISOLATION LEVEL REPEATABLE READ", null)]
    [InlineData("begin; set transaction read only", null)]
    [InlineData("begin; echo work", null)]
    [InlineData("echo work", null)]
    public async Task Only_a_lone_BEGIN_is_answered(string sql, string? tag)
    {
        await using var world = Start("");
        var client = RunCallDuring(world, LongDrain, s_nodePostgres);

        client.SendQuery(sql);
        world.Run();

        Assert.Equal(tag, client.IsClosed ? null : client.ReadResponse().Tag);
    }

    [Theory]
    [InlineData("", "client_encoding=UTF8", true)]
    [InlineData("application_name_add_host = 1", "client_encoding=UTF8", true)]
    [InlineData("", "client_encoding=UTF8 application_name=postgres.js", false)]
    [InlineData("", "datestyle=ISO client_encoding=UTF8", false)]
    [InlineData("", "client_encoding=utf8", false)]
    [InlineData("", "application_name=rails", false)]
    public async Task Other_drivers_lose_the_BEGIN_itself(string settings, string startup, bool isAnswered)
    {
        await using var world = Start(settings);
        var parameters = startup.Split(' ').Select(text => (text.Split('=')[0], text.Split('=')[1]));
        var client = RunCallDuring(world, LongDrain, [.. parameters]);

        client.SendQuery("begin");
        world.Run();

        Assert.Equal((isAnswered ? 1 : 0, !isAnswered), (client.ResponseCount, client.IsClosed));
    }

    [Theory]
    [InlineData("", "echo next")]
    [InlineData("", "reset all")]
    [InlineData("", "begin")]
    [InlineData(SessionPooling, "echo next")]
    public async Task Nothing_runs_behind_it_even_if_the_drain_is_canceled(string settings, string sql)
    {
        await using var world = Start(settings);
        var admin = world.Login("alice", "pgbouncer");
        var client = RunCallDuring(world, LongDrain, s_nodePostgres);
        client.Execute("begin");
        Assert.Null(admin.Execute(Accept).Error);

        client.SendQuery(sql);
        world.Run();

        Assert.Equal((0, "57P01"), (client.ResponseCount, client.FatalError?.SqlState));
        Assert.Empty(world.Database.GetExecuted("echo"));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData(SessionPooling, false)]
    public async Task Neither_a_full_pool_nor_a_pause_holds_up_the_drain(string settings, bool isPaused)
    {
        await using var world = Start($"{settings}\ndefault_pool_size = 1\nlisten_addr = 10.0.0.9, 10.0.0.8");
        var client = world.Login(parameters: s_nodePostgres);
        world.PoolerEndPoint = new(IPAddress.Parse("10.0.0.8"), world.PoolerEndPoint.Port);
        var other = world.Login();
        if (isPaused)
            PoolSet.Pause(world.Pooler.Host.Registry.Databases);
        else
            other.Execute("begin");
        client.SendQuery("begin");
        world.Run();
        var loginCount = world.Database.LoginCount;

        var admin = Begin(world, Drain);
        Assert.Equal("BEGIN", client.ReadResponse().Tag);
        world.AdvanceSeconds(0.2);

        Assert.Equal(("DRAIN", "57P01"), (admin.ReadResponse().Tag, client.FatalError?.SqlState));
        Assert.Equal((0, loginCount), (world.PoolStats().WaitingCount, world.Database.LoginCount));
    }

    [Fact]
    public async Task No_server_is_closed_for_it()
    {
        await using var world = Start("");
        var client = RunCallDuring(world, LongDrain, s_nodePostgres);
        var backend = Assert.Single(world.Database.Backends);

        client.Execute("begin");
        world.AdvanceSeconds(1);

        Assert.True(client.IsClosed);
        Assert.Same(backend, Assert.Single(world.Database.Backends));
    }
}
