using Dcp.Server.PreparedStatements;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Idle clients hold little memory, and a shortage harms only the clients that ask for more.</summary>
[WholeMessages("The statements have megabytes")]
public sealed class MemoryLimitTests
{
    [Fact]
    public async Task Statements_of_all_clients_share_one_limit_and_make_room_when_they_leave()
    {
        await using var world = StartWithLimit(megabytes: 2);
        var (bystander, first, second) = (world.Login(), world.Login(), world.Login());
        for (var i = 0; i < 80; i++)
            Assert.Null(Parse(first, $"s{i}", GetSql(i, 10_000)).Error);

        var error = Enumerable
            .Range(100, 80)
            .Select(i => Parse(second, $"s{i}", GetSql(i, 10_000)).Error)
            .First(one => one is not null)!;

        Assert.Equal(("53200", "out of memory in dcp"), (error.SqlState, error.Message));
        Assert.Contains("heap limit of 2 MB, and refuses large requests", error.Detail, StringComparison.Ordinal);
        Assert.Equal(1, world.Pooler.Log.Problems.GetActiveCount(ProblemKind.Memory));
        Assert.Null(Parse(bystander, "small", "echo small").Error);
        Assert.Null(Parse(bystander, "shared", GetSql(1, 10_000)).Error);
        Assert.Equal("new", world.Login().Execute("echo new").Row);
        first.Terminate();
        world.Run();
        Assert.Null(Parse(second, "later", GetSql(999, 10_000)).Error);
        world.AssertClean();
    }

    [Fact]
    public async Task Small_named_statements_count_toward_the_limit_too()
    {
        await using var world = StartWithLimit(megabytes: 100);
        var client = world.Login();
        world.Pooler.Host.Memory.OtherBytes = 100 << 20;

        Assert.Equal("53200", Parse(client, "s", "echo named").SqlState);
        Assert.Null(Parse(client, "", "echo unnamed").Error);
        world.Pooler.Host.Memory.OtherBytes = 0;
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "26000")]
    [InlineData("s", null)]
    public async Task A_refused_Parse_drops_the_unnamed_statement_only_if_it_would_have_replaced_it(
        string name,
        string? sqlState
    )
    {
        await using var world = StartWithLimit(megabytes: 100);
        var client = world.Login();
        Assert.Null(Parse(client, "", "echo earlier").Error);
        world.Pooler.Host.Memory.OtherBytes = 70 << 20;

        Assert.Equal("53200", Parse(client, name, GetSql(0, 10_000)).SqlState);

        Assert.Equal(sqlState, BindUnnamed(client).SqlState);
        world.Pooler.Host.Memory.OtherBytes = 0;
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_that_does_not_fit_disconnects_only_its_client(bool isExtended)
    {
        await using var world = StartWithLimit(megabytes: 2);
        var (bystander, client) = (world.Login(), world.Login());
        if (isExtended)
            client.SendExtended(GetSql(0, 900_000));
        else
            client.SendQuery(GetSql(0, 900_000));
        world.Run();

        Assert.Equal("53200", client.FatalError?.SqlState);
        Assert.Equal("fine", bystander.Execute("echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task New_clients_are_refused_before_connected_ones_and_the_console()
    {
        await using var world = StartWithLimit(megabytes: 100);
        var client = world.Login();
        world.Pooler.Host.Memory.OtherBytes = 70 << 20;

        Assert.Equal("53200", world.BeginLogin().FatalError?.SqlState);
        Assert.Null(Parse(client, "s", "echo small").Error);
        Assert.Contains(
            "refuses new clients",
            world.Login("alice", "pgbouncer").Execute("SHOW PROBLEMS").Rows[5],
            StringComparison.Ordinal
        );
        world.Pooler.Host.Memory.OtherBytes = 0;
        world.Login();
        world.AssertClean();
    }

    [Fact]
    public async Task A_shortage_disconnects_only_clients_with_much_session_state()
    {
        await using var world = StartWithLimit(megabytes: 100);
        var (small, large) = (world.Login(), world.Login());
        small.Execute("set search_path = 'a'");
        Assert.Null(large.Execute($"set search_path = '{new string('a', 70_000)}'").Error);
        world.AdvanceSeconds(1);
        Assert.False(large.IsClosed);

        world.Pooler.Host.Memory.OtherBytes = 70 << 20;
        world.AdvanceSeconds(1);

        Assert.Equal("53200", large.FatalError?.SqlState);
        Assert.Equal("fine", small.Execute("echo fine").Row);
    }

    [Fact]
    public async Task Large_requests_that_wait_for_a_server_stay_within_the_limit()
    {
        await using var world = StartWithLimit(megabytes: 2);
        SimClient[] clients = [.. Enumerable.Range(0, 60).Select(_ => world.Login())];
        var (holder, small) = (world.Login(), world.Login());
        holder.Execute("begin");
        small.SendQuery("echo small");
        foreach (var client in clients)
        {
            client.SendQuery(GetSql(0, 30_000));
            world.Run();
            Assert.True(world.Pooler.Host.Memory.HasRoom(MemoryUse.NewClient));
        }

        holder.Execute("commit");
        Assert.Equal("small", small.ReadResponse().Row);
        Assert.Null(clients[0].ReadResponse().Error);
        Assert.Equal("53200", clients[^1].FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task Only_recent_large_unnamed_statements_are_kept_once_they_have_run()
    {
        await using var world = StartWithLimit(megabytes: 1000);
        var (notRun, small) = (world.Login(), world.Login());
        Parse(notRun, "", GetSql(100, 900_000));
        small.ExecuteExtended(GetSql(101, 900_000));
        small.ExecuteExtended("echo small");
        SimClient[] clients = [.. Enumerable.Range(0, 24).Select(_ => world.Login())];
        foreach (var client in clients)
            Assert.Null(client.ExecuteExtended(GetSql(1, 900_000)).Error);

        Assert.InRange(world.Pooler.Host.Memory.UsedBytes, 0, StatementLimits.MaxIdleUnnamedBytes + (4 << 20));
        Assert.Null(BindUnnamed(clients[^1]).Error);
        var error = BindUnnamed(clients[0]).Error;
        Assert.Equal("26000", error?.SqlState);
        Assert.Contains("prepare it again", error!.Message, StringComparison.Ordinal);
        Assert.Equal("again", clients[0].ExecuteExtended("echo again").Row);
        Assert.Null(BindUnnamed(notRun).Error);
        Assert.Equal("small", BindUnnamed(small).Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(20_000)]
    [InlineData(40_000)]
    public async Task A_waiting_request_takes_less_than_twice_its_size(int length)
    {
        await using var world = StartWithLimit(megabytes: 100);
        var clients = Enumerable.Range(0, 50).Select(_ => world.Login()).ToList();
        world.Login().Execute("begin");
        var before = world.Pooler.Host.Memory.ChargedBytes;

        foreach (var client in clients)
        {
            client.SendQuery(GetSql(1, length));
            world.Run();
        }

        Assert.InRange((world.Pooler.Host.Memory.ChargedBytes - before) / clients.Count, 1, 2 * length);
    }

    private static World StartWithLimit(int megabytes)
    {
        var world = World.Start("default_pool_size = 1\nadmin_users = alice");
        world.Pooler.Host.Memory.Limit = megabytes << 20;
        return world;
    }

    private static string GetSql(int number, int length) => $"echo {number}".PadRight(length);

    private static SimResponse Parse(SimClient client, string name, string sql)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, name, sql);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        return client.ReadResponse();
    }

    private static SimResponse BindUnnamed(SimClient client)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", "", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        return client.ReadResponse();
    }
}
