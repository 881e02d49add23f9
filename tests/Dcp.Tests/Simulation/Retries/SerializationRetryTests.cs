using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Statements that fail with 40001 outside of a transaction block are run again (retry_serialization).
/// </summary>
public sealed class SerializationRetryTests
{
    private const string ThreeRetriesSettings = "retry_serialization = 3\ndefault_pool_size = 1";

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    [InlineData(3, 4)]
    public async Task A_query_is_retried_until_it_succeeds(int failures, int attempts)
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.SendQuery($"update one {failures}");
        world.AdvanceSeconds(1);

        Assert.Equal("UPDATE 1", client.ReadResponse().Tag);
        Assert.Equal(attempts, world.Database.AttemptCounts["one"]);
        Assert.Equal((failures, failures > 0 ? 1 : 0, 0), GetRetryCounts(world));
        world.AssertClean();
    }

    [Fact]
    public async Task After_the_last_retry_the_client_gets_the_error()
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.SendQuery("update one 9");
        world.AdvanceSeconds(1);

        Assert.Equal("40001", client.ReadResponse().SqlState);
        Assert.Equal(4, world.Database.AttemptCounts["one"]);
        Assert.Equal((3, 0, 1), GetRetryCounts(world));
        Assert.Equal("fine", client.Execute("echo fine").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("begin", "update one 1", "commit")]
    [InlineData(null, "update one 1 40003", null)]
    [InlineData(null, "update one 1 23505", null)]
    [InlineData(null, "update one 1; echo more", null)]
    [InlineData(null, "fail 40001", null)]
    public async Task Requests_in_a_transaction_or_with_other_errors_are_not_retried(
        string? setupSql,
        string sql,
        string? cleanupSql
    )
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        if (setupSql is not null)
            client.Execute(setupSql);
        client.SendQuery(sql);
        world.AdvanceSeconds(1);

        Assert.NotNull(client.ReadResponse().Error);
        Assert.InRange(world.Database.AttemptCounts.GetValueOrDefault("one"), 0, 1);
        Assert.Equal(0, GetRetryCounts(world).Retries);
        if (cleanupSql is not null)
            client.Execute(cleanupSql);
        world.AssertClean();
    }

    [Fact]
    public async Task Retries_are_off_by_default_and_can_be_enabled_per_database()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1\nother = host=10.0.0.1 retry_serialization=1" }
        );
        var (noRetryClient, retryClient) = (world.Login(), world.Login("alice", "other"));
        noRetryClient.SendQuery("update one 1");
        retryClient.SendQuery("update two 1");
        world.AdvanceSeconds(1);

        Assert.Equal("40001", noRetryClient.ReadResponse().SqlState);
        Assert.Equal("UPDATE 1", retryClient.ReadResponse().Tag);
        world.AssertClean();
    }

    [Theory]
    [InlineData(5, 100, true)]
    [InlineData(5, 10_000, false)]
    public async Task A_query_is_only_retried_while_all_its_rows_are_buffered(int rows, int size, bool isRetried)
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.SendQuery($"values one 1 {rows} {size}");
        world.AdvanceSeconds(1);

        var response = client.ReadResponse();
        Assert.Equal(isRetried ? null : "40001", response.SqlState);
        Assert.Equal(rows, response.Rows.Count);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction", 200)]
    [InlineData("transaction", 0)]
    [InlineData("session", 200)]
    public async Task A_batch_is_retried_and_its_client_sees_one_response(string mode, int maxPrepared)
    {
        await using var world = World.Start(
            $"{ThreeRetriesSettings}\npool_mode = {mode}\nmax_prepared_statements = {maxPrepared}"
        );
        var client = world.Login();
        client.Transcript = [];
        Send(client, "", "update unnamed 2", withParse: true);
        Send(client, "mine", "update named 2", withParse: true);
        Send(client, "mine", "update named 2", withParse: false);

        string[] types = [.. client.Transcript.Select(line => line[..1])];
        Assert.Equal("12nCZ12nCZ2nCZ", string.Concat(types));
        Assert.Equal((3, 4), (world.Database.AttemptCounts["unnamed"], world.Database.AttemptCounts["named"]));
        world.AssertClean();

        void Send(SimClient sender, string name, string sql, bool withParse)
        {
            sender.Send(output =>
            {
                if (withParse)
                    FrontendMessages.WriteParse(output, name, sql);
                FrontendMessages.WriteBind(output, "", name, [], [], []);
                FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
                FrontendMessages.WriteExecute(output, ""u8);
                FrontendMessages.WriteSync(output);
            });
            world.AdvanceSeconds(1);
            Assert.Null(sender.ReadResponse().Error);
        }
    }

    /// <summary>
    /// The server has another client's statement of the same text: the Parse is answered by the pooler, exactly once.
    /// </summary>
    [Fact]
    public async Task A_retried_Parse_of_a_cached_statement_gets_one_ParseComplete()
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var (first, second) = (world.Login(), world.Login());
        foreach (var client in new[] { first, second })
        {
            client.Transcript = [];
            world.Database.AttemptCounts.Clear();
            client.Send(output =>
            {
                FrontendMessages.WriteParse(output, "mine", "update one 5");
                FrontendMessages.WriteBind(output, "", "mine", [], [], []);
                FrontendMessages.WriteExecute(output, ""u8);
                FrontendMessages.WriteSync(output);
            });
            world.AdvanceSeconds(1);
            // The position of the failure within the server's answers differs; in both cases the client gets only one
            // ParseComplete.
            Assert.Equal(
                "1EZ",
                string.Concat(client.Transcript.Select(line => line[..1])).Replace("2", "", StringComparison.Ordinal)
            );
            Assert.Equal(4, world.Database.AttemptCounts["one"]);
            client.ReadResponse();
        }

        world.AssertClean();
    }

    [Fact]
    public async Task A_pipelined_request_is_not_retried()
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.SendQuery("update one 1");
        client.SendQuery("echo two");
        world.AdvanceSeconds(1);

        Assert.Equal("40001", client.ReadResponse().SqlState);
        Assert.Equal("two", client.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Disabling_retries_during_a_retry_still_delivers_a_complete_response()
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.Transcript = [];
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "mine", "update one 9");
            FrontendMessages.WriteBind(output, "", "mine", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        Assert.Equal(0, client.ResponseCount);
        world.Reload(new WorldOptions { Settings = "default_pool_size = 1" });
        world.AdvanceSeconds(1);

        Assert.Equal("40001", client.ReadResponse().SqlState);
        Assert.Equal("1", client.Transcript[0][..1]);
        Assert.Equal(2, world.Database.AttemptCounts["one"]);
        world.AssertClean();
    }

    [Fact]
    public async Task Requests_that_arrive_during_the_backoff_wait()
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.SendQuery("update one 1");
        world.Run();
        Assert.Equal(0, client.ResponseCount);
        client.SendQuery("echo two");
        world.AdvanceSeconds(1);

        Assert.Equal("UPDATE 1", client.ReadResponse().Tag);
        Assert.Equal("two", client.ReadResponse().Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("cancel")]
    [InlineData("vanish")]
    [InlineData("kill")]
    public async Task A_cancel_a_disconnect_or_a_lost_server_interrupts_the_backoff(string interruption)
    {
        await using var world = World.Start(ThreeRetriesSettings);
        var client = world.Login();
        client.SendQuery("update one 9");
        world.Run();
        Assert.Equal(0, client.ResponseCount);
        if (interruption == "cancel")
            world.Cancel(client);
        else if (interruption == "vanish")
            client.Abort();
        else
            world.Database.Backends[0].Kill(null);
        world.AdvanceSeconds(1);

        if (interruption != "vanish")
            Assert.Equal(interruption == "cancel" ? "57014" : "40001", client.ReadResponse().SqlState);
        if (interruption != "vanish")
            Assert.Equal("fine", client.Execute("echo fine").Row);

        // After a lost server the retries continue on another one, and earlier attempts still count.
        Assert.Equal(interruption == "kill" ? 4 : 1, world.Database.AttemptCounts["one"]);
        Assert.Equal(interruption == "kill" ? 2 : 1, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>
    /// With a seed the network delivers in pieces, and a request that arrived in pieces is not retried: the client gets
    /// the error at once.
    /// </summary>
    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Many_clients_each_get_their_own_response(int? seed)
    {
        await using var world = World.Start(
            new WorldOptions
            {
                ReactorCount = 2,
                Seed = seed,
                Settings = "retry_serialization = 5\ndefault_pool_size = 3",
            }
        );
        System.Random random = new(seed ?? 0);
        SimClient[] clients = [.. Enumerable.Range(0, 12).Select(_ => world.Login())];
        for (var round = 0; round < 20; round++)
        {
            var requests = clients
                .Select(
                    (client, i) =>
                    {
                        var failures = random.Next(8);
                        var returnsRows = random.Next(2) == 0;
                        var sql = returnsRows
                            ? $"values c{i}-{round} {failures} {i + 1} 10"
                            : $"update c{i}-{round} {failures}";
                        if (random.Next(2) == 0)
                            client.SendQuery(sql);
                        else
                            client.SendExtended(sql);
                        return (Failures: failures, ReturnsRows: returnsRows);
                    }
                )
                .ToArray();
            world.AdvanceSeconds(3);
            for (var i = 0; i < clients.Length; i++)
            {
                var response = clients[i].ReadResponse();
                var attempts = world.Database.AttemptCounts[$"c{i}-{round}"];
                var arrivedInOnePiece = seed is null || attempts > 1;
                Assert.Equal(arrivedInOnePiece ? Math.Min(requests[i].Failures + 1, 6) : 1, attempts);
                Assert.Equal(requests[i].Failures >= attempts ? "40001" : null, response.SqlState);
                if (requests[i].ReturnsRows)
                    Assert.Equal(i + 1, response.Rows.Count);
                else if (response.SqlState is null)
                    Assert.Equal("UPDATE 1", response.Tag);
            }
        }

        Assert.True(GetRetryCounts(world).Retries > 100);
        world.AssertClean();
    }

    [Theory]
    [InlineData("update one 0", 4)]
    [InlineData("notify log, 'once'", 1)]
    [InlineData("lock one", 1)]
    [InlineData("begin", 1)]
    [InlineData("call transfer()", 1)]
    public async Task Only_a_statement_that_reads_or_writes_rows_is_retried(string sql, int attempts)
    {
        await using var world = World.Start(ThreeRetriesSettings);
        world.Database.GetError = text => text == sql ? SqlState.SerializationFailure : null;
        var client = world.Login();
        client.SendQuery(sql);
        world.AdvanceSeconds(1);

        Assert.Equal(SqlState.SerializationFailure, client.ReadResponse().SqlState);
        Assert.Equal(attempts, world.Database.GetExecuted(sql).Count());
        world.AssertClean();
    }

    [Fact]
    public async Task A_conflict_on_a_standby_is_retried_there()
    {
        await using var world = ReadRoutingWorld.Start("statement retry_serialization=3", out var standby);
        var client = ReadRoutingWorld.Login(world);
        client.SendQuery("values one 1 1 3");
        world.AdvanceSeconds(1);

        Assert.Equal("xxx", client.ReadResponse().Row);
        Assert.Equal((0, 2), ReadRoutingWorld.CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    private static (long Retries, long Succeeded, long Exhausted) GetRetryCounts(World world)
    {
        Server.Telemetry.Counters sum = new();
        foreach (var counters in world.Pools.All[0].CountersByReactor)
            counters.AddTo(sum);
        return (sum.StatementRetries, sum.RetriesSucceeded, sum.RetriesExhausted);
    }
}
