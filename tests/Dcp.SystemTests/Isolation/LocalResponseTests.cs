using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>Requests that dcp answers without a server have the same results as on a direct connection.</summary>
public sealed class LocalResponseTests(TwoServerFixture pooler) : IClassFixture<TwoServerFixture>
{
    private static readonly string[] s_names = ["s1", "s2", "Quoted", "select"];

    [Theory]
    [InlineData("DEALLOCATE s1", true)]
    [InlineData("/* app */ deallocate prepare S1 ;", true)]
    [InlineData("deallocate \"Quoted\"", true)]
    [InlineData("deallocate sql1", true)]
    [InlineData("deallocate s3", false)]
    [InlineData("deallocate select", false)]
    [InlineData("deallocate s1 s2", false)]
    [InlineData("deallocate s1 /*", false)]
    [InlineData("deallocate \"s1", false)]
    [InlineData("deallocate s1; select 7", false)]
    public async Task DEALLOCATE_needs_a_server_only_if_it_might_fail(string sql, bool isLocal)
    {
        await CompareAsync(Request.Query(sql), isLocal);
        await CompareAsync(
            Request.Create(sql, 1, [Send.Parse("", sql), Send.Bind(""), Send.Execute, Send.Sync]),
            isLocal
        );
    }

    [Theory]
    [InlineData("s1", true)]
    [InlineData("s1 sql1 s1 select", true)]
    [InlineData("s1 s3", false)]
    public Task Closing_known_statements_needs_no_server(string names, bool isLocal) =>
        CompareAsync(
            Request.Create(names, 1, [.. names.Split(' ').Select(name => Send.Close(name)), Send.Sync]),
            isLocal
        );

    [Theory]
    [InlineData("set role other_superuser", "reset role", true)]
    [InlineData("set role other_superuser", "discard all", true)]
    [InlineData("set role other_superuser", "reset all", false)]
    [InlineData("set role other_superuser", "set local role to default", false)]
    [InlineData("set session authorization other_superuser", "reset role", false)]
    [InlineData($"set role {Users.Trust}", "reset role", false)]
    public Task Resetting_a_role_needs_no_server_unless_it_changes_is_superuser(
        string setup,
        string sql,
        bool isLocal
    ) => CompareAsync(Request.Query(sql), isLocal, setup);

    private async Task CompareAsync(Request request, bool isLocal, string setup = "select 1")
    {
        var database = await pooler.ResetDatabaseAsync();
        Assert.Equal(await RunAsync(pooler.Postgres.Port), await RunAsync(pooler.Port));

        async Task<List<string>> RunAsync(int port)
        {
            using var client = await RawClient.LogInAsync(port, database, Users.Admin);
            using var first = await RawClient.LogInAsync(port, database, Users.Admin);
            using var second = await RawClient.LogInAsync(port, database, Users.Admin);
            await first.QueryAsync("create role other_superuser superuser");
            await client.QueryAsync(
                Request.Create("parse", 1, [.. s_names.Select(name => Send.Parse(name, "select 1")), Send.Sync])
            );
            await client.QueryAsync("prepare sql1 as select 2");
            await client.QueryAsync(setup);
            await first.QueryAsync("begin");
            await second.QueryAsync(isLocal ? "begin" : "");
            List<string> responses = [.. await client.QueryAsync(request)];
            await first.QueryAsync("commit");
            await second.QueryAsync("commit");
            responses.AddRange(await client.QueryAsync("select name from pg_prepared_statements order by 1"));
            responses.AddRange(await client.QueryAsync("select current_user"));
            responses.AddRange(await client.QueryAsync(request));
            responses.AddRange(await client.QueryAsync("prepare sql1 as select 3; execute sql1"));
            return responses;
        }
    }
}
