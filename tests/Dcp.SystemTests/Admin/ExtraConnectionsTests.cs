using System.Net;
using Dcp.Client;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Admin;

/// <summary>The console and the metrics show the connections that dcp holds beyond a pool's size.</summary>
public sealed class ExtraConnectionsTests
{
    [Fact]
    public async Task Abandoned_and_overflow_connections_and_pinned_clients_are_counted()
    {
        await using var postgres = await PostgresServer.StartAsync();
        var webPort = Ports.Reserve();
        var config = PoolerConfig.For(
            postgres,
            ("pool_mode", "transaction"),
            ("default_pool_size", 1),
            ("max_host_connections", 5),
            ("abandoned_timeout", 0)
        );
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{webPort}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var direct = await postgres.ConnectAsync("app", Users.Admin);
        await direct.ExecuteAsync("create table items as select 1 as n; grant all on items to public");
        await using var holder = await postgres.ConnectAsync("app", Users.Admin);
        await holder.ExecuteAsync("begin; update items set n = 2");
        await using var pinnedClient = await pooler.ConnectAsync();
        await using var otherClient = await pooler.ConnectAsync();
        SimpleQuerySettings login = new(
            new IPEndPoint(IPAddress.Loopback, pooler.Port),
            Users.Trust,
            "app",
            Users.Password,
            "writer"
        );
        Task write;
        using (var writer = await SimpleQueryClient.ConnectAsync(login, Cancellation))
        {
            write = writer.QueryAsync("update items set n = 3", Cancellation);
            await direct.WaitUntilWaitingForLockAsync("app");
        }

        await Assert.ThrowsAnyAsync<Exception>(() => write);
        await pinnedClient.ExecuteAsync("select pg_advisory_lock(1)");
        await otherClient.ExecuteAsync("select 1");

        // The last columns are pool_size, cl_pinned, sv_overflow, sv_abandoned, shedding, cl_session and the followers.
        await WaitForAsync("SHOW POOLS", "|1|1|1|1|0|0|0|0\n");
        await WaitForAsync("SHOW SERVERS", "|abandoned|");
        Assert.Matches(@"\|5\|2\|app\|2\|\d+\|1\n", (await pooler.ConsoleAsync("SHOW HOSTS")).Output);
        using HttpClient http = new();
        var metrics = await http.GetStringAsync($"http://127.0.0.1:{webPort}/metrics", Cancellation);
        Assert.Matches(@"dcp_server_count\{.*state=""abandoned""\} 1\n", metrics);
        Assert.Matches(@"dcp_pool_pinned_count\{.*\} 1\n", metrics);
        Assert.Matches(@"dcp_pool_overflow_count\{.*\} 1\n", metrics);

        await holder.ExecuteAsync("rollback");
        await pinnedClient.ExecuteAsync("discard all");
        await WaitForAsync("SHOW POOLS", "|1|0|0|0|0|0|0|0\n");

        Task WaitForAsync(string command, string text) =>
            Eventually.MatchAsync(
                async () => (await pooler.ConsoleAsync(command)).Output.Split("\npgbouncer|")[0] + "\n",
                output => output.Contains(text, StringComparison.Ordinal)
            );
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;
}
