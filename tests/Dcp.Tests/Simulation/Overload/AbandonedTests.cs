using System.Buffers;
using CsCheck;
using Dcp.SystemTests.Support;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>Servers whose client disconnects while they work for it.</summary>
public sealed class AbandonedTests
{
    private const string OneServerSetting = "default_pool_size = 1";
    private const string DefaultSearchPath = "\"$user\", public";

    private static readonly string[] s_cancelSettings = ["", "cancel_abandoned=0", "cancel_abandoned=1"];

    private static readonly Action<IBufferWriter<byte>>[] s_requests =
    [
        Query("begin"),
        Query("commit"),
        Query("sleep 30"),
        Query("fail 22012"),
        Query("rows 3 40000"),
        Query("set search_path to mine"),
        Query("set TimeZone to 'Asia/Tokyo'"),
        Query("deallocate all"),
        Query("copy in"),
        Query("copy out 3 100"),
        output => WriteExtendedQuery(output, "echo shared", name: "mine"),
        output => WriteExtendedQuery(output, "sleep 30"),
        output => WriteExtendedQuery(output, "bad"),
        FrontendMessages.WriteSync,
        FrontendMessages.WriteSync,
    ];

    [Fact]
    public Task Whatever_a_client_leaves_behind_the_next_one_gets_a_fresh_session() =>
        Gen.Select(Gen.Int[0, s_requests.Length - 1].Array[1, 8], Gen.Int[0, 3], Gen.Int[0, 70], Gen.Int[0, 9999])
            .Seeded()
            .SampleAsync(
                async (requestIndexes, truncationCase, connectedMs, seed) =>
                {
                    await using var world = World.Start(
                        new WorldOptions
                        {
                            Databases = $"app = host=10.0.0.1 {s_cancelSettings[seed / 3 % 3]}",
                            Settings = $"{OneServerSetting}\npool_mode = {(seed % 5 == 0 ? "session" : "transaction")}",
                            ReactorCount = 1 + (seed % 3),
                            Seed = seed,
                        }
                    );
                    var (leavingClient, nextClient) = (world.Login(), world.Login());
                    var defaultTimeZone = nextClient.Parameters["TimeZone"];
                    world.AdvanceSeconds(seed % 7 == 0 ? 1 : 0);
                    var bytes = MessageBytes.From(output =>
                        Array.ForEach(requestIndexes, one => s_requests[one](output))
                    );
                    leavingClient.SendBytes(bytes.AsSpan(..^(truncationCase == 3 ? 2 : 0)));
                    if (connectedMs >= 10)
                        world.Advance(TimeSpan.FromMilliseconds(connectedMs - 10));
                    leavingClient.Close();
                    world.AdvanceSeconds(1);

                    nextClient.Send(output => WriteExtendedQuery(output, "echo shared", name: "mine"));
                    nextClient.Send(FrontendMessages.WriteSync);
                    world.Run();
                    var response = nextClient.ReadResponse();
                    Assert.Equal(("shared", TransactionStatus.Idle), (response.Row, response.Status));
                    Assert.Equal(
                        (DefaultSearchPath, defaultTimeZone),
                        (nextClient.Execute("show search_path").Row, nextClient.Execute("show TimeZone").Row)
                    );
                    Assert.Equal(1, world.Database.PeakSessions);
                    world.AssertClean();
                },
                iter: Effort.Scale(300),
                threads: 1
            );

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task The_state_of_an_abandoned_request_is_removed_from_its_server(string mode)
    {
        await using var world = World.Start($"{OneServerSetting}\npool_mode = {mode}");
        SendAndDisconnect(world, Query("set search_path to mine; sleep 100"));
        world.AdvanceSeconds(1);

        Assert.Equal(DefaultSearchPath, world.Login().Execute("show search_path").Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_batch_without_its_Sync_is_not_completed_for_the_client()
    {
        await using var world = World.Start(OneServerSetting);
        var client = world.Login();
        client.Send(output => WriteExtendedQuery(output, "sleep 100"));

        // dcp waits briefly for the Sync before it sends the batch.
        world.AdvanceSeconds(1);
        client.Close();
        world.AdvanceSeconds(1);

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Theory]
    [InlineData("sleep 10; rows 100 100000")]
    [InlineData("sleep 10; create table t")]
    [InlineData("begin; create table t; sleep 10")]
    public async Task A_server_is_closed_after_a_long_response_or_a_change_of_the_schema(string sql)
    {
        await using var world = World.Start(OneServerSetting);
        SendAndDisconnect(world, Query(sql));
        world.AdvanceSeconds(1);

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_is_closed_if_it_may_have_statements_under_the_names_of_its_client()
    {
        await using var world = World.Start($"{OneServerSetting}\nmax_prepared_statements = 0");
        SendAndDisconnect(world, output =>
        {
            WriteExtendedQuery(output, "begin", name: "mine");
            FrontendMessages.WriteSync(output);
        });

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Every_request_of_an_abandoned_pipeline_is_canceled()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 cancel_abandoned=1", Settings = OneServerSetting }
        );
        SendAndDisconnect(world, output =>
        {
            for (var i = 0; i < 3; i++)
            {
                WriteExtendedQuery(output, "sleep 60000");
                FrontendMessages.WriteSync(output);
            }
        });

        Assert.Equal("next", world.Login().Execute("echo next").Row);
        Assert.Equal((3, 1), (world.Database.CancelCount, world.Database.LoginCount));
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "begin; sleep 20000", 1)]
    [InlineData("", "sleep 20000", 0)]
    [InlineData("", "begin; sleep 20000; commit", 0)]
    [InlineData("cancel_abandoned=0", "begin; sleep 20000", 0)]
    [InlineData("cancel_abandoned=1", "sleep 20000", 1)]
    [InlineData("pool_mode=session", "begin; sleep 20000", 0)]
    [InlineData("transaction_state=ignore", "begin; sleep 20000", 0)]
    public async Task A_waiting_client_gets_the_slot_of_an_abandoned_statement(
        string entryOptions,
        string sql,
        int expectedCancels
    )
    {
        await using var world = StartIgnoringDisconnects(entryOptions);
        SendAndDisconnect(world, Query(sql));
        var nextClient = world.Login();
        nextClient.SendQuery("echo next");
        world.AdvanceSeconds(0.15);

        Assert.Equal("next", nextClient.ReadResponse().Row);
        Assert.Equal(
            (expectedCancels, 2 - expectedCancels),
            (world.Database.CancelCount, world.Database.Backends.Count)
        );
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_of_another_pool_gets_the_slot_at_a_shared_limit()
    {
        await using var world = StartIgnoringDisconnects("max_db_connections=1");
        var other = world.Login("bob");
        SendAndDisconnect(world, Query("begin; sleep 20000"));
        other.SendQuery("echo other");
        world.AdvanceSeconds(1.5);

        Assert.Equal(("other", 1), (other.ReadResponse().Row, world.Database.CancelCount));
        world.AssertClean();
    }

    [Fact]
    public async Task An_abandoned_statement_is_canceled_only_when_a_client_waits()
    {
        await using var world = StartIgnoringDisconnects();
        var nextClient = world.Login();
        SendAndDisconnect(world, Query("begin; sleep 20000"));
        world.AdvanceSeconds(5);
        Assert.Equal(0, world.Database.CancelCount);

        nextClient.SendQuery("echo next");
        world.AdvanceSeconds(0.05);
        Assert.Equal(("next", 1), (nextClient.ReadResponse().Row, world.Database.CancelCount));
        world.AssertClean();
    }

    [Fact]
    public async Task Abandoned_writes_use_at_most_max_abandoned_connections_beyond_the_pool()
    {
        await using var world = StartIgnoringDisconnects("max_abandoned_connections=3");
        var jobs = new Jobs(world, 1) { Statements = ["sleep 8000"], CancelShare = 0 }.StartWorkers(
            workers: 2,
            seconds: 20
        );
        world.AdvanceSeconds(22);

        Assert.Equal((1 + 3, 0), (world.Database.PeakSessions, world.Database.CancelCount));
        Assert.InRange(world.Database.GetExecuted("sleep").Count(), 2 * 4, 3 * 4);
        OrderTests.AssertDone(world, jobs);
    }

    [Fact]
    public async Task The_database_sees_the_disconnect_after_a_second()
    {
        await using var world = World.Start(OneServerSetting);
        SendAndDisconnect(world, Query("sleep 20000"));
        world.AdvanceSeconds(0.9);
        Assert.Single(world.Database.Backends);

        world.AdvanceSeconds(0.2);
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_hangs_is_closed_after_abandoned_timeout()
    {
        await using var world = World.Start(
            $"{OneServerSetting}\nabandoned_timeout = 3\nmax_abandoned_connections = 0"
        );
        world.Database.IgnoresDisconnects = true;
        SendAndDisconnect(world, Query("sleep 20000"));
        var nextClient = world.Login();
        nextClient.SendQuery("echo next");
        world.AdvanceSeconds(2.9);
        Assert.Equal(0, nextClient.ResponseCount);
        world.AdvanceSeconds(0.4);

        Assert.Equal("next", nextClient.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_statement_is_canceled_on_request_even_if_its_server_is_closed_immediately()
    {
        await using var world = StartIgnoringDisconnects("cancel_abandoned=1 abandoned_timeout=immediate");
        SendAndDisconnect(world, Query("sleep 20000"));
        world.AdvanceSeconds(0.1);

        Assert.Equal(1, world.Database.CancelCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_unconfirmed_cancel_request_cannot_reach_the_next_client()
    {
        await using var world = StartIgnoringDisconnects("cancel_abandoned=1");
        world.Database.CancelDelay = TimeSpan.FromSeconds(15);
        var nextClient = world.Login();
        SendAndDisconnect(world, Query("sleep 100"));
        nextClient.SendQuery("sleep 10000");
        world.AdvanceSeconds(25);

        Assert.Equal(("slept", 1), (nextClient.ReadResponse().Row, world.Database.CancelCount));
        world.AssertClean();
    }

    [Fact]
    public async Task A_pause_does_not_wait_for_an_abandoned_statement()
    {
        await using var world = World.Start(OneServerSetting);
        SendAndDisconnect(world, Query("sleep 60000"));
        world.Pools.PauseAll();
        world.AdvanceSeconds(0.3);

        Assert.Empty(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task A_conflict_is_not_retried_while_clients_give_up_waiting()
    {
        await using var world = OrderTests.Start(settings: "retry_serialization = 3");
        var client = world.Login();
        var jobs = new Jobs(world, 1).StartArrivals(200, 5);
        world.AdvanceSeconds(3);
        client.SendQuery("update during 1");
        world.AdvanceSeconds(5);
        Assert.Equal("40001", client.ReadResponse().SqlState);

        client.SendQuery("update after 1");
        world.AdvanceSeconds(1);
        Assert.Equal("UPDATE 1", client.ReadResponse().Tag);
        OrderTests.AssertDone(world, jobs);
    }

    private static World StartIgnoringDisconnects(string entryOptions = "")
    {
        var world = World.Start(
            new WorldOptions { Databases = $"app = host=10.0.0.1 {entryOptions}", Settings = OneServerSetting }
        );
        world.Database.IgnoresDisconnects = true;
        return world;
    }

    private static void SendAndDisconnect(World world, Action<IBufferWriter<byte>> request)
    {
        var client = world.Login();
        client.Send(request);
        world.Run();
        client.Close();
        world.Run();
    }

    private static Action<IBufferWriter<byte>> Query(string sql) => output => FrontendMessages.WriteQuery(output, sql);

    private static void WriteExtendedQuery(IBufferWriter<byte> output, string sql, string name = "")
    {
        FrontendMessages.WriteParse(output, name, sql);
        FrontendMessages.WriteBind(output, "", name, [], [], []);
        FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
        FrontendMessages.WriteExecute(output, ""u8);
    }
}
