using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Takeover;

/// <summary>A prepared statement means the same after <c>-R</c>, although a new server has to parse it again.</summary>
[Trait("Category", "Smoke")]
public sealed class PreparedTakeoverTests(PostgresFixture postgres) : IClassFixture<PostgresFixture>
{
    private const int StatementCount = 150;

    [Theory]
    [InlineData("select extract(epoch from timestamptz '2020-01-01 00:00'), $1::int", "set timezone = 'Asia/Tokyo'")]
    [InlineData("select to_char(date '01/02/03', 'YYYY-MM-DD'), $1::int", "set datestyle = 'ISO, DMY'")]
    [InlineData(@"select length('a\\b'), $1::int", "set standard_conforming_strings = off")]
    [InlineData("select null = null, $1::int", "set transform_null_equals = on")]
    [InlineData("select * from item where n = $1", "alter table item add column other int")]
    [InlineData("select count(*) from item where n = $1", "alter table item alter n type text")]
    public async Task A_statement_keeps_its_constants_columns_and_parameters(string sql, string changeSql)
    {
        using SharedTempDirectory socketDirectory = new();
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", socketDirectory.Path));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        using var direct = await PrepareAsync(postgres.Port);
        using var pooled = await PrepareAsync(oldPooler.Port);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());

        var execute = Request.Create("execute", 1, Send.Bind("s", "1"), Send.Execute, Send.Sync);
        Assert.Equal(await direct.QueryAsync(execute), await pooled.QueryAsync(execute));

        async Task<RawClient> PrepareAsync(int port)
        {
            var client = await RawClient.LogInAsync(port, await postgres.CreateDatabaseAsync(), Users.Admin);
            await client.QueryAsync("create table item as select 1 as n");
            Assert.Empty(await client.QueryAsync(Request.Create(sql, 1, Send.Parse("s", sql), Send.Sync)));
            Assert.Empty(await client.QueryAsync(changeSql));
            return client;
        }
    }

    [Fact]
    public async Task Each_of_many_statements_keeps_its_own_settings()
    {
        using SharedTempDirectory socketDirectory = new();
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", socketDirectory.Path));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        using var client = await RawClient.LogInAsync(oldPooler.Port, "app", Users.Admin);
        await PrepareInTwoZonesAsync(client);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());

        await AssertZonesAreKeptAsync(client);
    }

    /// <summary>Statement i returns i plus an hour if it was parsed in the second zone.</summary>
    internal static async Task PrepareInTwoZonesAsync(RawClient client)
    {
        for (var i = 0; i < StatementCount; i++)
        {
            Assert.Empty(await client.QueryAsync($"set timezone = '{(i % 2 == 0 ? "UTC" : "Etc/GMT+1")}'"));
            var sql = $"select extract(epoch from timestamptz '1970-01-01 00:00')::int + {i}";
            Assert.Empty(await client.QueryAsync(Request.Create(sql, 1, Send.Parse($"s{i}", sql), Send.Sync)));
        }
    }

    internal static async Task AssertZonesAreKeptAsync(RawClient client)
    {
        for (var i = 0; i < StatementCount; i++)
            Assert.Equal(
                [$"{i + (i % 2 * 3600)}"],
                await client.QueryAsync(Request.Create("execute", 1, Send.Bind($"s{i}"), Send.Execute, Send.Sync))
            );
    }
}
