using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>dcp's own statements and logins follow what a client does, and make none of its statements fail.</summary>
public sealed class OwnStatementCostTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_PREPARE_is_restored_only_when_it_is_used()
    {
        await using var server = await PostgresServer.StartAsync(
            new() { Settings = new Dictionary<string, string> { ["log_statement"] = "all" } }
        );
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 1)));
        using var client = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        await client.QueryAsync("prepare used as select 1");
        await client.QueryAsync("prepare unused as select 2");

        for (var i = 0; i < 5; i++)
        {
            await other.QueryAsync("select 1");
            Assert.Equal(["1"], await client.QueryAsync("execute used"));
        }

        Assert.Equal(1, server.Log.AsSpan().Count("unused as select"));
        Assert.Equal(["2"], await client.QueryAsync("execute unused"));
    }

    [Fact]
    public async Task A_PREPARE_is_restored_for_the_description_of_its_EXECUTE()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("server_reset_query_always", 1))
        );

        var result = await Tool.RunAsync(
            "psql",
            ["-XAtq", $"host=127.0.0.1 port={pooler.Port} dbname=app user={Users.Admin}"],
            input: "prepare one as select 1 as first;\nexecute one \\gdesc\n"
        );

        Assert.Equal("first|integer", result.EnsureSuccess().Output.Trim());
    }

    [Theory]
    [InlineData(false, "reset all", "begin isolation level serializable")]
    [InlineData(true, "reset all", "begin isolation level serializable")]
    [InlineData(false, "begin", "reset all", "set transaction isolation level serializable")]
    [InlineData(true, "begin", "reset all", "set transaction isolation level serializable")]
    public async Task A_client_can_choose_its_isolation_level_after_a_reset(bool isBatch, params string[] statements)
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("ignore_startup_parameters", ""))
        );
        using var client = await RawClient.LogInAsync(
            pooler.Port,
            "app",
            Users.Admin,
            [new("options", "-c lock_timeout=7s -c search_path=a,public")]
        );
        statements = [.. statements, "show transaction_isolation", "show lock_timeout"];

        var response = await client.QueryAsync(
            isBatch
                ? Request.Create(
                    "",
                    1,
                    [
                        .. statements.SelectMany(sql => new[] { Send.Parse("", sql), Send.Bind(""), Send.Execute }),
                        Send.Sync,
                    ]
                )
                : Request.Query(string.Join(';', statements))
        );

        Assert.Equal(["serializable", "7s"], response);
    }

    [Fact]
    public async Task One_server_is_replaced_for_a_request_although_none_can_serve_it()
    {
        const string pidsSql =
            "select string_agg(pid::text, ' ') from pg_stat_activity where datname = current_database()";
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 3))
        );
        var clients = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => RawClient.LogInAsync(pooler.Port, database, Users.Admin))
        );
        foreach (var sql in (string[])["begin; create temp table t on commit drop as select 1", "commit", "select 1"])
            await Task.WhenAll(clients.Select(client => client.QueryAsync(sql)));
        var before = (await clients[0].QueryAsync(pidsSql))[0].Split(' ');

        var after = (await clients[0].QueryAsync($"set temp_buffers = '16MB'; {pidsSql}"))[0].Split(' ');

        Assert.Single(after.Except(before));
        Assert.InRange(before.Except(after).Count(), 0, 1);
        Array.ForEach(clients, client => client.Dispose());
    }
}
