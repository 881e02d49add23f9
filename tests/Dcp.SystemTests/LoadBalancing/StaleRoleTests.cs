using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>PgBouncer reports the parameters of its first login, also after its host has become a standby.</summary>
public sealed class StaleRoleTests
{
    [Theory]
    [InlineData("")]
    [InlineData("check=query")]
    public async Task A_standby_that_a_pooler_reports_as_a_primary_is_used_as_a_standby(string check)
    {
        await using var cluster = await ClusterFixture.StartAsync(hasFeedback: true);
        await using var direct = await cluster.Primary.ConnectAsync("app", Users.Trust);
        await direct.ExecuteAsync("set synchronous_commit = on; create table t (a int)");
        await cluster.WaitForReplayAsync();
        await using LossyRelay host = new(cluster.Primary.Port);
        await using var pgBouncer = await StartPgBouncerAsync(cluster, host.Port);
        await Eventually.EqualAsync("false", () => IsInRecoveryAsync(pgBouncer));
        host.DatabasePort = cluster.Standbys[0].Port;
        await Eventually.EqualAsync("true", () => IsInRecoveryAsync(pgBouncer));

        var config = PoolerConfig.For(cluster.Primary);
        config.Databases["app"] =
            $"host=127.0.0.1,127.0.0.1 port={pgBouncer.Port},{cluster.Primary.Port} "
            + $"reads=declared max_lag=60s check_user={Users.Trust} {check}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync();
        Assert.Equal("false", await client.ScalarAsync("select pg_is_in_recovery()::text"));

        for (var count = 1; count <= 3; count++)
        {
            await ReadRoutingTests.BeginOnStandbyAsync(client, "select current_setting('in_hot_standby')");
            await direct.ExecuteAsync("insert into t values (1)");
            Assert.Equal($"{count}", await client.ScalarAsync("select count(*) from t"));
            await client.ExecuteAsync("commit");
        }

        Assert.DoesNotContain(
            $"{pgBouncer.Port} is now a primary",
            await pooler.StopAndReadLogAsync(),
            StringComparison.Ordinal
        );
    }

    private static Task<PoolerProcess> StartPgBouncerAsync(ClusterFixture cluster, int hostPort)
    {
        // Each client gets a new server connection. RECONNECT would also refresh the parameters.
        var config = PoolerConfig.For(cluster.Primary, ("pool_mode", "session"), ("server_lifetime", 0));
        config.Databases["*"] = $"host=127.0.0.1 port={hostPort}";
        return PgBouncerProcess.StartAsync(config);
    }

    private static async Task<string?> IsInRecoveryAsync(PoolerProcess pgBouncer)
    {
        await using var connection = await pgBouncer.ConnectAsync();
        return await connection.ScalarAsync("select pg_is_in_recovery()::text");
    }
}
