using System.Text;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Transactions that fail with 40001 run again as a whole (retry_transactions), if that changes no response.
/// </summary>
public sealed class TransactionRetryTests
{
    private const string ThreeRetriesEntry = "app = host=10.0.0.1 pool_size=1 retry_transactions=3";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_is_retried_and_its_client_does_not_notice(bool isExtended)
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Assert.Equal("BEGIN", Execute(world, client, "begin", isExtended).Tag);
        Assert.Equal("first", Execute(world, client, "echo first", isExtended).Row);
        var response = Execute(world, client, "update one 2", isExtended);
        Assert.Equal(("UPDATE 1", TransactionStatus.InTransaction), (response.Tag, response.Status));
        Assert.Equal("second", Execute(world, client, "echo second", isExtended).Row);
        Assert.Equal("COMMIT", Execute(world, client, "commit", isExtended).Tag);

        string[] attemptStatements = ["begin", "echo first", "update one 2"];
        Assert.Equal(
            [
                .. attemptStatements,
                "ROLLBACK",
                .. attemptStatements,
                "ROLLBACK",
                .. attemptStatements,
                "echo second",
                "commit",
            ],
            world.Database.GetExecuted("").Where(sql => !sql.StartsWith("SELECT", StringComparison.Ordinal))
        );
        Assert.Equal((2, 1, 0), GetRetryCounts(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData(3, "COMMIT", null)]
    [InlineData(4, null, "40001")]
    public async Task A_failed_commit_retries_the_whole_transaction(int failures, string? tag, string? sqlState)
    {
        await using var world = Start(ThreeRetriesEntry);
        world.Database.FailingCommits = failures;
        var client = world.Login();
        Execute(world, client, "begin");
        Execute(world, client, "echo first");
        var response = Execute(world, client, "commit");

        Assert.Equal((tag, sqlState), (response.SqlState is null ? response.Tag : null, response.SqlState));
        Assert.Equal(TransactionStatus.Idle, response.Status);
        Assert.Equal(4, world.Database.GetExecuted("echo first").Count());
        Assert.Equal((3, tag is null ? 0 : 1, tag is null ? 1 : 0), GetRetryCounts(world));
        Assert.Equal("fine", Execute(world, client, "echo fine").Row);
        world.AssertClean();
    }

    /// <summary>Results that the client has already received must stay true, because it may have used them.</summary>
    [Theory]
    [InlineData("update one 1", TransactionStatus.Failed)]
    [InlineData("commit", TransactionStatus.Idle)]
    public async Task A_replay_with_different_results_returns_the_original_error(
        string lastSql,
        TransactionStatus status
    )
    {
        await using var world = Start(ThreeRetriesEntry);
        world.Database.FailingCommits = lastSql == "commit" ? 1 : 0;
        var client = world.Login();
        Execute(world, client, "begin");
        Assert.Equal("1", Execute(world, client, "tick").Row);
        var response = Execute(world, client, lastSql);

        Assert.Equal(("40001", status), (response.SqlState, response.Status));
        Assert.Equal((1, 0, 1), GetRetryCounts(world));
        if (status == TransactionStatus.Failed)
        {
            Assert.Equal(SqlState.InFailedTransaction, Execute(world, client, "echo no").SqlState);
            Assert.Equal("ROLLBACK", Execute(world, client, "rollback").Tag);
        }

        Assert.Equal("fine", Execute(world, client, "echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task After_the_last_retry_the_client_gets_the_error()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        var response = Execute(world, client, "update one 9");
        Assert.Equal(("40001", TransactionStatus.Failed), (response.SqlState, response.Status));
        Assert.Equal(4, world.Database.AttemptCounts["one"]);
        Assert.Equal((3, 0, 1), GetRetryCounts(world));
        Execute(world, client, "rollback");

        Execute(world, client, "begin");
        Assert.Equal("UPDATE 1", Execute(world, client, "update two 3").Tag);
        Execute(world, client, "commit");
        Assert.Equal((6, 1, 1), GetRetryCounts(world));
        world.AssertClean();
    }

    /// <summary>A statement with a name outlives the transaction in which it was prepared.</summary>
    [Fact]
    public async Task Statements_prepared_in_a_replayed_transaction_stay_usable()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        Assert.Equal("hello you", ExecutePrepared(world, client, "echo hello $1", "you").Row);
        Assert.Equal("UPDATE 1", Execute(world, client, "update one 1").Tag);
        Assert.Equal("hello again", ExecutePrepared(world, client, null, "again").Row);
        Execute(world, client, "commit");
        Assert.Equal("hello there", ExecutePrepared(world, client, null, "there").Row);
        Assert.Equal((1, 1, 0), GetRetryCounts(world));
        world.AssertClean();
    }

    /// <summary>A committed change must not be executed twice.</summary>
    [Theory]
    [InlineData("begin; echo a; commit; begin", "update one 1")]
    [InlineData("begin", "echo a; commit; begin; update one 1")]
    [InlineData("echo a", "echo a; update one 1")]
    public async Task A_transaction_after_a_committed_change_is_not_replayed(string firstSql, string secondSql)
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, firstSql);
        Assert.Equal("40001", Execute(world, client, secondSql).SqlState);
        Execute(world, client, "rollback");

        Assert.Equal((0, 0, 0), GetRetryCounts(world));
        Assert.Equal(1, world.Database.AttemptCounts["one"]);
        world.AssertClean();
    }

    [Theory]
    [InlineData("set TimeZone to 'Asia/Tokyo'", "what the session is told of it")]
    [InlineData("rows 100 1000", "a long answer")]
    [InlineData("copy out 10 10", "a copy")]
    [InlineData("LONG", "a long request")]
    public async Task A_transaction_that_cannot_be_recorded_is_not_retried(string sql, string reason)
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        Assert.Null(Execute(world, client, sql == "LONG" ? $"echo {new string('x', 70_000)}" : sql).Error);
        Assert.True(Execute(world, client, "update one 1").SqlState == "40001", reason);
        Execute(world, client, "rollback");
        Assert.Equal((0, 0, 0), GetRetryCounts(world));
        Assert.Equal("fine", Execute(world, client, "echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Retries_are_enabled_per_database_and_user()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1\nother = host=10.0.0.1 retry_transactions=1",
                UserEntries = "alice = retry_transactions=2\nbob = retry_transactions=0",
            }
        );
        Assert.Equal(("UPDATE 1", 2), RunTransaction("alice", "app", 2));
        Assert.Equal(("40001", 0), RunTransaction("bob", "other", 1));
        world.AssertClean();

        (string, long) RunTransaction(string user, string database, int failures)
        {
            var client = world.Login(user, database);
            Execute(world, client, "begin");
            var response = Execute(world, client, $"update {user} {failures}");
            Execute(world, client, "rollback");
            var pool = world.Pools.All.Single(pool => pool.User.Name == user);
            Counters sum = new();
            foreach (var counters in pool.CountersByReactor)
                counters.AddTo(sum);
            return (response.SqlState ?? response.Tag, sum.TransactionRetries);
        }
    }

    [Fact]
    public async Task A_cancel_request_between_two_attempts_ends_the_retry()
    {
        await using var world = Start("app = host=10.0.0.1 pool_size=1 retry_transactions=100");
        var client = world.Login();
        Execute(world, client, "begin");
        client.SendQuery("update one 1000");
        world.AdvanceSeconds(0.2);
        world.Cancel(client);
        world.AdvanceSeconds(0.2);
        Assert.Equal(SqlState.QueryCanceled, client.ReadResponse().SqlState);
        Execute(world, client, "rollback");
        Assert.Equal("fine", Execute(world, client, "echo fine").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_or_server_that_disconnects_during_a_retry_leaves_nothing_behind(bool isClientDisconnect)
    {
        await using var world = Start("app = host=10.0.0.1 pool_size=1 retry_transactions=100");
        var client = world.Login();
        Execute(world, client, "begin");
        client.SendQuery("update one 1000");
        world.AdvanceSeconds(0.2);
        if (isClientDisconnect)
            client.Abort();
        else
            world.Database.Backends[0].Kill(null);
        world.AdvanceSeconds(0.2);
        if (!isClientDisconnect)
            Assert.Equal(SqlState.ConnectionFailure, client.FatalError?.SqlState);
        Assert.Equal("fine", world.Login().Execute("echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_transaction_that_reads_an_earlier_sequence_value_is_not_replayed()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        Assert.Null(Execute(world, client, "SELECT pg_catalog.lastval()").Error);

        Assert.Equal(SqlState.SerializationFailure, Execute(world, client, "update one 1").SqlState);

        Assert.Equal((0, 0, 0), GetRetryCounts(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData(6, null)]
    [InlineData(7, "40001")]
    public async Task The_limit_of_64_kB_applies_to_all_requests_of_a_transaction_together(int count, string? sqlState)
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        for (var i = 0; i < count; i++)
            Execute(world, client, $"echo short /* {new string('x', 10_000)} */");

        Assert.Equal(sqlState, Execute(world, client, "update one 1").SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_replay_stops_when_its_client_disconnects()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        Execute(world, client, "sleep 500");
        Execute(world, client, "echo second");
        client.SendQuery("update one 1");
        world.AdvanceSeconds(0.2);
        Assert.Equal(2, world.Database.GetExecuted("sleep").Count());

        client.Abort();
        world.AdvanceSeconds(2);

        Assert.Single(world.Database.GetExecuted("echo second"));
        Assert.Equal((1, 0, 0), GetRetryCounts(world));
        world.AssertClean();
    }

    /// <summary>CockroachDB commits a block before a schema change, and dblink on a connection of its own.</summary>
    [Theory]
    [InlineData(true, "create index on t (a)")]
    [InlineData(false, "select dblink_exec('insert')")]
    public async Task A_failed_statement_that_may_have_committed_is_not_replayed(bool isCockroach, string sql)
    {
        await using var world = Start(ThreeRetriesEntry);
        if (isCockroach)
            world.Database.BecomeCockroach();
        world.Database.Schema.Functions = [new("dblink_exec", Extension: "dblink")];
        world.Database.GetError = text => text == sql ? SqlState.SerializationFailure : null;
        var client = world.Login();
        Execute(world, client, "begin");
        Execute(world, client, "update one 0");

        Assert.Equal(SqlState.SerializationFailure, Execute(world, client, sql).SqlState);
        Assert.Equal(1, world.Database.AttemptCounts["one"]);
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [WholeRequests("Only a batch that has arrived whole could run again.")]
    public async Task A_batch_whose_statement_has_committed_by_itself_is_not_replayed(bool followsRollback)
    {
        const string sql = "create index concurrently on t (a)";
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        string[] batch = [sql, "begin", "update one 1"];
        if (followsRollback)
            Execute(world, client, "begin");
        client.Send(output =>
        {
            foreach (var statement in followsRollback ? batch.Prepend("rollback") : batch)
            {
                FrontendMessages.WriteParse(output, "", statement);
                FrontendMessages.WriteBind(output, "", "", [], [], []);
                FrontendMessages.WriteExecute(output, ""u8);
            }

            FrontendMessages.WriteSync(output);
        });
        world.AdvanceSeconds(1);

        Assert.Equal(SqlState.SerializationFailure, client.ReadResponse().SqlState);
        Assert.Single(world.Database.GetExecuted(sql));
        world.AssertClean();
    }

    [Fact]
    public async Task A_replay_never_leaves_out_a_write_that_ran_while_retries_were_disabled()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        Assert.Null(world.Reload(new WorldOptions { Databases = "app = host=10.0.0.1 pool_size=1" }));
        Assert.Equal("UPDATE 1", Execute(world, client, "update unrecorded 0").Tag);
        Assert.Null(world.Reload(new WorldOptions { Databases = ThreeRetriesEntry }));

        Assert.Equal(SqlState.SerializationFailure, Execute(world, client, "update one 1").SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_request_is_not_retried_if_its_server_has_received_more_than_was_recorded()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        world.Database.SetStalled(true);
        client.SendQuery("update one 1");
        world.Run();
        client.Send(FrontendMessages.WriteFlush);
        world.Run();
        world.Database.SetStalled(false);
        world.AdvanceSeconds(1);

        Assert.Equal(SqlState.SerializationFailure, client.ReadResponse().SqlState);
        Assert.Equal((0, 0, 0), GetRetryCounts(world));
        world.AssertClean();
    }

    /// <summary>The server skips the query, and sends no ReadyForQuery until the client sends a Sync.</summary>
    [Fact]
    [WholeRequests("Only a request that has arrived whole is held back.")]
    public async Task The_error_of_a_batch_that_ends_with_a_query_is_not_held_back()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Execute(world, client, "begin");
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "", "bad");
            FrontendMessages.WriteQuery(output, "echo skipped");
        });
        world.AdvanceSeconds(1);

        Assert.Equal(SqlState.SyntaxError, client.PartialResponse.SqlState);
    }

    [Fact]
    public async Task A_recorded_request_can_wait_for_a_new_server_to_describe_its_statement()
    {
        await using var world = Start(ThreeRetriesEntry);
        var client = world.Login();
        Assert.Equal("SELECT 1", ExecutePrepared(world, client, "values $1 0 1 3", "a").Tag);
        world.Pools.All.Single().CloseAll("the next server has no statements");
        Execute(world, client, "begin");

        Assert.Equal("SELECT 1", ExecutePrepared(world, client, null, "b").Tag);
        world.AssertClean();
    }

    private static World Start(string databases) => World.Start(new WorldOptions { Databases = databases });

    private static SimResponse Execute(World world, SimClient client, string sql, bool isExtended = false)
    {
        if (isExtended)
            client.SendExtended(sql);
        else
            client.SendQuery(sql);
        world.AdvanceSeconds(1);
        return client.ReadResponse();
    }

    private static SimResponse ExecutePrepared(World world, SimClient client, string? sql, string value)
    {
        client.Send(output =>
        {
            if (sql is not null)
                FrontendMessages.WriteParse(output, "mine", sql);
            FrontendMessages.WriteBind(output, "", "mine", [], [Encoding.UTF8.GetBytes(value)], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.AdvanceSeconds(1);
        return client.ReadResponse();
    }

    private static (long Retries, long Recovered, long Exhausted) GetRetryCounts(World world)
    {
        Counters sum = new();
        foreach (var counters in world.Pools.All[0].CountersByReactor)
            counters.AddTo(sum);
        return (sum.TransactionRetries, sum.TransactionsRecovered, sum.TransactionRetriesExhausted);
    }
}
