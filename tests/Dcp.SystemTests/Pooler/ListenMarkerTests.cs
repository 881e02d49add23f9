using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>The notification that dcp sends for each new listener.</summary>
public sealed class ListenMarkerTests
{
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 5)]
    public async Task Markers_share_an_entry_of_the_statistics_if_the_role_may_call_pg_notify(bool mayCall, int count)
    {
        await using var server = await PostgresServer.StartAsync(
            new() { Settings = new Dictionary<string, string> { ["shared_preload_libraries"] = "pg_stat_statements" } }
        );
        await using var admin = await server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync("create extension pg_stat_statements");
        if (!mayCall)
            await admin.ExecuteAsync("revoke execute on function pg_notify from public");
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server));
        for (var i = 0; i < 5; i++)
        {
            await using var client = await pooler.ConnectAsync();
            await client.ExecuteAsync("listen jobs");
            await client.ExecuteAsync("select");
            await admin.ExecuteAsync("notify jobs");
            await client.WaitAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(
            $"{count}",
            await admin.ScalarAsync(
                "select count(*) from pg_stat_statements where query ~ '^(NOTIFY|SELECT.*pg_notify)'"
            )
        );
        Assert.Equal(mayCall ? 0 : 1, server.Log.AsSpan().Count("permission denied"));
    }
}
