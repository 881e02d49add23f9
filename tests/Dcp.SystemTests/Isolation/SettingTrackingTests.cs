using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// dcp infers most settings from SQL text, command tags and the catalog. These cases mislead it. The client must still
/// keep its settings, and the next client must see none of them.
/// </summary>
public sealed class SettingTrackingTests(PostgresFixture postgres)
{
    private const string SettingsSql =
        "select current_user, current_setting('work_mem'), coalesce(current_setting('app.a20', true), ''), "
        + "current_setting('session_replication_role')";

    private static readonly string s_schemaSql = $"""
        create function many() returns void language plpgsql as $$begin
            {string.Concat(Enumerable.Range(1, 20).Select(i => $"set app.a{i} = 'x';"))} end$$;
        create function inner_one() returns void language sql as '';
        create function outer_one() returns void language plpgsql as $$begin perform inner_one(); set app.a20 = 'x'; end$$;
        create function step(int, int) returns int language sql as $$select length(set_config('app.a20', 'x', false))$$;
        create function never(really bool) returns void language plpgsql security definer
            as $$begin if really then set session_replication_role = replica; end if; end$$;
        create extension pg_trgm;
        grant all on schema public to public;
        alter function inner_one owner to {Users.Trust};
        alter function many owner to {Users.Trust}
        """;

    [Theory]
    [InlineData("select many()")]
    [InlineData("set role pg_database_owner|set work_mem = 5120|reset transaction_read_only")]
    [InlineData("select pg_advisory_lock(1)|begin; selec 1|set work_mem = 5120|select pg_advisory_unlock(1)")]
    [InlineData(
        "set work_mem = 5120|begin|create or replace function inner_one() returns void language sql as 'set local search_path = public'|select outer_one()|commit"
    )]
    [InlineData("begin|alter function many rename to renamed|select renamed()|commit")]
    [InlineData("begin|create aggregate total(int) (sfunc = step, stype = int)|select total(1)|commit")]
    [InlineData("select never(false)|select never(false)")]
    [InlineData("load 'plpgsql'|select never(false)|set plpgsql.variable_conflict = use_column")]
    [InlineData("begin|set work_mem = 5120|savepoint a|set work_mem = 6144|rollback to a|commit")]
    [InlineData("begin|set work_mem = 5120|commit and chain|set work_mem = 6144|rollback")]
    [InlineData("begin; set work_mem = 5120; commit; set app.a20 = 'x'; select 1 / 0")]
    public Task A_client_keeps_the_same_settings_as_on_a_direct_connection(string lines) =>
        AssertLikeDirectAsync([.. lines.Split('|').Select(Request.Query)], SettingsSql);

    [Fact]
    public Task A_statement_that_is_bound_and_not_executed_changes_nothing() =>
        AssertLikeDirectAsync(
            [
                Request.Query("set role pg_database_owner"),
                Request.Create("bound", 1, Send.Parse("", "reset role"), Send.Bind(""), Send.Sync),
                Request.Create("bound", 1, Send.Parse("", "set work_mem = 5120"), Send.Bind(""), Send.Sync),
            ],
            SettingsSql
        );

    [Fact]
    public Task A_setting_of_a_module_follows_its_client_after_calls_that_changed_nothing() =>
        AssertLikeDirectAsync(
            [
                Request.Query("do $$begin execute reverse('1 tceles'); end$$"),
                Request.Query("do $$begin execute reverse('1 tceles'); end$$"),
                Request.Query("select set_limit(0.3)"),
                Request.Query("reset all"),
                Request.Query("select set_limit(0.8)"),
            ],
            "select show_limit()"
        );

    private async Task AssertLikeDirectAsync(Request[] requests, string stateQuery)
    {
        string[] databases = [await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync()];
        foreach (var database in databases)
        {
            await using var admin = await postgres.ConnectAsync(database, Users.Admin);
            await admin.ExecuteAsync($"{s_schemaSql}; alter database {database} owner to {Users.Trust}");
        }

        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        using var client = await RawClient.LogInAsync(pooler.Port, databases[0], Users.Trust);
        using var otherClient = await RawClient.LogInAsync(pooler.Port, databases[0], Users.Trust);
        using var direct = await RawClient.LogInAsync(postgres.Port, databases[1], Users.Trust);
        var freshState = await direct.QueryAsync(stateQuery);
        foreach (var request in requests)
            Assert.Equal(await direct.QueryAsync(request), await client.QueryAsync(request));

        Assert.Equal(freshState, await otherClient.QueryAsync(stateQuery));
        Assert.Equal(await direct.QueryAsync(stateQuery), await client.QueryAsync(stateQuery));
    }
}
