using System.Buffers;
using CsCheck;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>Servers whose client disconnects while they work for it.</summary>
public sealed class AbandonedTests
{
    private const string One = "default_pool_size = 1";
    private const string UsualPath = "\"$user\", public";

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
        output => Execute(output, "echo shared", name: "mine"),
        output => Execute(output, "sleep 30"),
        output => Execute(output, "bad"),
        FrontendMessages.WriteSync,
        FrontendMessages.WriteSync,
    ];

    [Fact]
    public Task Whatever_a_client_leaves_behind_the_next_one_gets_a_fresh_session() =>
        Gen.Select(Gen.Int[0, s_requests.Length - 1].Array[1, 8], Gen.Int[0, 3], Gen.Int[0, 70], Gen.Int[0, 9999])
            .Seeded()
            .SampleAsync(
                async (requests, missing, stay, seed) =>
                {
                    await using var world = World.Start(
                        new WorldOptions
                        {
                            Databases = $"app = host=10.0.0.1 cancel_abandoned={seed % 2}",
                            Settings = $"{One}\npool_mode = {(seed % 5 == 0 ? "session" : "transaction")}",
                            Reactors = 1 + (seed % 3),
                            Seed = seed,
                        }
                    );
                    var (leaving, next) = (world.Login(), world.Login());
                    var zone = next.Parameters["TimeZone"];
                    world.AdvanceSeconds(seed % 7 == 0 ? 1 : 0);
                    var bytes = Written.Bytes(output => Array.ForEach(requests, one => s_requests[one](output)));
                    leaving.SendBytes(bytes.AsSpan(..^(missing == 3 ? 2 : 0)));
                    if (stay >= 10)
                        world.Advance(TimeSpan.FromMilliseconds(stay - 10));
                    leaving.Close();
                    world.AdvanceSeconds(1);

                    next.Send(output => Execute(output, "echo shared", name: "mine"));
                    next.Send(FrontendMessages.WriteSync);
                    world.Run();
                    var answer = next.Take();
                    Assert.Equal(("shared", TransactionStatus.Idle), (answer.Row, answer.Status));
                    Assert.Equal((UsualPath, zone), (next.Ask("show search_path").Row, next.Ask("show TimeZone").Row));
                    Assert.Equal(1, world.Database.Peak);
                    world.AssertClean();
                },
                iter: 300,
                threads: 1
            );

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task The_state_of_an_abandoned_request_is_removed_from_its_server(string mode)
    {
        await using var world = World.Start($"{One}\npool_mode = {mode}");
        Abandon(world, Query("set search_path to mine; sleep 100"));
        world.AdvanceSeconds(1);

        Assert.Equal(UsualPath, world.Login().Ask("show search_path").Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_batch_without_its_Sync_is_not_completed_for_the_client()
    {
        await using var world = World.Start(One);
        Abandon(world, output => Execute(output, "sleep 100"));
        world.AdvanceSeconds(1);

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Theory]
    [InlineData("sleep 10; rows 100 100000")]
    [InlineData("sleep 10; create table t")]
    [InlineData("begin; create table t; sleep 10")]
    public async Task A_server_is_closed_after_a_long_answer_or_a_change_of_the_schema(string sql)
    {
        await using var world = World.Start(One);
        Abandon(world, Query(sql));
        world.AdvanceSeconds(1);

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_is_closed_if_it_may_have_statements_under_the_names_of_its_client()
    {
        await using var world = World.Start($"{One}\nmax_prepared_statements = 0");
        Abandon(world, output =>
        {
            Execute(output, "begin", name: "mine");
            FrontendMessages.WriteSync(output);
        });

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Every_request_of_an_abandoned_pipeline_is_canceled()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 cancel_abandoned=1", Settings = One }
        );
        Abandon(world, output =>
        {
            for (var i = 0; i < 3; i++)
            {
                Execute(output, "sleep 60000");
                FrontendMessages.WriteSync(output);
            }
        });

        Assert.Equal("next", world.Login().Ask("echo next").Row);
        Assert.Equal((3, 1), (world.Database.Cancels, world.Database.LoginCount));
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_hangs_is_closed_after_abandoned_timeout()
    {
        await using var world = World.Start($"{One}\nabandoned_timeout = 3");
        world.Database.Unanswered = "never";
        Abandon(world, Query("echo never"));
        var next = world.Login();
        next.Query("echo next");
        world.AdvanceSeconds(2.9);
        Assert.Equal(0, next.Answers);
        world.AdvanceSeconds(0.4);

        Assert.Equal("next", next.Take().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pause_does_not_wait_for_an_abandoned_statement()
    {
        await using var world = World.Start(One);
        Abandon(world, Query("sleep 60000"));
        world.Pools.PauseAll();
        world.AdvanceSeconds(0.3);

        Assert.Empty(world.Pool().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task A_conflict_is_not_retried_while_clients_give_up_waiting()
    {
        await using var world = OrderTests.Start(settings: "retry_serialization = 3");
        var client = world.Login();
        var jobs = new Jobs(world, 1).Arrive(200, 5);
        world.AdvanceSeconds(3);
        client.Query("update during 1");
        world.AdvanceSeconds(5);
        Assert.Equal("40001", client.Take().SqlState);

        client.Query("update after 1");
        world.AdvanceSeconds(1);
        Assert.Equal("UPDATE 1", client.Take().Tag);
        OrderTests.End(world, jobs);
    }

    private static void Abandon(World world, Action<IBufferWriter<byte>> request)
    {
        var client = world.Login();
        client.Send(request);
        world.Run();
        client.Close();
        world.Run();
    }

    private static Action<IBufferWriter<byte>> Query(string sql) => output => FrontendMessages.WriteQuery(output, sql);

    private static void Execute(IBufferWriter<byte> output, string sql, string name = "")
    {
        FrontendMessages.WriteParse(output, name, sql);
        FrontendMessages.WriteBind(output, "", name, [], [], []);
        FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
        FrontendMessages.WriteExecute(output, ""u8);
    }
}
