using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>dcp waits for the rest of a request, but a client that sends no Sync or Flush is still served.</summary>
public sealed class SplitRequestTests
{
    private static readonly TimeSpan s_maxWait = 2 * RequestWait.Timeout;

    [Fact]
    public async Task A_request_takes_no_server_before_its_Sync()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (client, other) = (world.Login(), world.Login());

        // Each request begins while the timer of an earlier one is running, or just after it has expired.
        for (var i = 0; i < 10; i++)
        {
            SendWithoutSync(client, "echo mine");
            world.Advance(RequestWait.Timeout * 0.7);
            Assert.Equal("other", other.Execute("echo other").Row);
            Assert.Equal("mine", SendSyncAndRead(client).Row);
        }

        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction", "echo idle", 0)]
    [InlineData("transaction", "echo idle", 3)]
    [InlineData("transaction", "begin", 0)]
    [InlineData("transaction", "sleep 1", 0)]
    [InlineData("session", "echo idle", 0)]
    public async Task A_statement_without_Sync_runs_and_reports_its_error(
        string mode,
        string previousSql,
        int sentSyncBytes
    )
    {
        await using var world = World.Start($"pool_mode = {mode}");
        var client = world.Login();
        var sync = MessageBytes.From(FrontendMessages.WriteSync);
        client.ExecuteExtended("echo earlier");
        client.SendQuery(previousSql);
        SendWithoutSync(client, "fail");
        client.SendBytes(sync.AsSpan(0, sentSyncBytes));
        world.Advance(s_maxWait);

        Assert.Null(client.ReadResponse().Error);
        Assert.NotNull(client.PartialResponse.Error);
        client.SendBytes(sync.AsSpan(sentSyncBytes));
        world.Run();
        Assert.NotNull(client.ReadResponse().Error);
        world.AssertClean();
    }

    [Fact]
    public async Task More_messages_do_not_extend_the_wait()
    {
        await using var world = World.Start();
        var client = world.Login();
        for (var i = 0; i < 4; i++)
        {
            SendWithoutSync(client, "echo more");
            world.Advance(s_maxWait / 4);
        }

        Assert.Equal(4, world.Database.GetExecuted("echo more").Count());
        world.AssertClean();
    }

    [Fact]
    public async Task A_long_batch_does_not_wait()
    {
        await using var world = World.Start();
        var client = world.Login();
        var sql = $"echo {new string('x', StatementHeader.MaxLength / 2)}";
        SendWithoutSync(client, sql);
        SendWithoutSync(client, sql);

        Assert.Equal(2, world.Database.GetExecuted(sql).Count());
        world.AssertClean();
    }

    [Theory]
    [InlineData("echo idle")]
    [InlineData("begin")]
    public async Task A_cancel_request_ends_a_statement_that_waits_for_its_Sync(string previousSql)
    {
        await using var world = World.Start();
        var client = world.Login();
        client.Execute(previousSql);
        SendWithoutSync(client, "sleep 60000");

        world.Cancel(client);
        world.Run();
        world.Advance(RequestWait.Timeout);

        Assert.Equal(SqlState.QueryCanceled, SendSyncAndRead(client).SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_commit_without_Sync_runs_although_its_client_disconnects()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.Execute("begin");
        SendWithoutSync(client, "commit");

        client.Close();
        world.Run();

        Assert.Single(world.Database.GetExecuted("commit"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_pause_holds_a_request_that_has_begun_to_arrive()
    {
        await using var world = World.Start();
        var client = world.Login();
        SendWithoutSync(client, "echo mine");

        PoolSet.Pause(world.Pooler.Host.Registry.Databases);
        world.AdvanceSeconds(1);
        Assert.Empty(world.Database.Backends);
        PoolSet.Resume(world.Pooler.Host.Registry.Databases);

        Assert.Equal("mine", SendSyncAndRead(client).Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_shutdown_refuses_a_new_request_without_Sync_and_lets_a_transaction_commit()
    {
        await using var world = World.Start();
        var (idle, busy) = (world.Login(), world.Login());
        busy.Execute("begin");
        SendWithoutSync(busy, "commit");
        SendWithoutSync(idle, "echo late");

        world.Pooler.Shutdown(ShutdownMode.WaitForServers);
        world.Advance(s_maxWait);

        Assert.Equal("57P01", idle.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted("echo late"));
        Assert.Equal("COMMIT", SendSyncAndRead(busy).Tag);
    }

    [Fact]
    public async Task The_split_rollback_of_a_lost_transaction_does_not_wait_for_the_database()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 retry_transactions=3" }
        );
        var client = world.Login();
        client.Execute("begin");
        world.Database.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        world.Run();

        SendWithoutSync(client, "rollback");

        Assert.Equal("ROLLBACK", SendSyncAndRead(client).Tag);
        world.AssertClean();
    }

    private static void SendWithoutSync(SimClient client, string sql)
    {
        client.Send(output => FrontendMessages.WriteParse(output, "", sql));
        client.RunWorld();
        client.Send(output => FrontendMessages.WriteBind(output, "", "", [], [], []));
        client.RunWorld();
        client.Send(output => FrontendMessages.WriteExecute(output, ""u8));
        client.RunWorld();
    }

    private static SimResponse SendSyncAndRead(SimClient client)
    {
        client.Send(FrontendMessages.WriteSync);
        client.RunWorld();
        return client.ReadResponse();
    }
}
