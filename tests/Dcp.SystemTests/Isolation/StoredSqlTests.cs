using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>SQL from a table sets a custom setting, whose name dcp learns when such a client reads it.</summary>
public sealed class StoredSqlTests(PostgresFixture postgres)
{
    private const string CreateSql =
        "create table jobs as select 'set app.region = north' as command; grant select on jobs to public;"
        + "create function work() returns void language plpgsql as 'begin execute (select command from jobs); end'";

    [Theory]
    [InlineData("show app.region")]
    [InlineData("select current_setting('app.region')")]
    [InlineData("SELECT nullif(pg_catalog.CURRENT_SETTING('app.region', true), '')")]
    public async Task The_setting_follows_its_clients_after_the_first_read(string readSql)
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        await admin.QueryAsync(CreateSql);
        await using var pooler = await StartAsync();
        using var first = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        using var second = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        await first.QueryAsync("select work()");
        await first.QueryAsync(readSql);

        await second.QueryAsync("select work()");

        Assert.DoesNotContain("north", await first.QueryAsync(readSql));
        Assert.Equal(["north"], await second.QueryAsync(readSql));
    }

    [Fact]
    public async Task A_tested_setting_with_a_default_costs_no_login()
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        await admin.QueryAsync($"{CreateSql}; alter database {database} set app.edition = 'free'");
        await using var pooler = await StartAsync();
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        HashSet<string> answers = [];

        for (var i = 0; i < 4; i++)
        {
            await client.QueryAsync("select work()");
            answers.UnionWith(
                await client.QueryAsync("select current_setting('app.edition', true) || pg_backend_pid()")
            );
        }

        Assert.StartsWith("free", Assert.Single(answers), StringComparison.Ordinal);
    }

    private Task<PoolerProcess> StartAsync() =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", 1)));
}
