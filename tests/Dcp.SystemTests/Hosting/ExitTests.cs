using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>The reactors' threads may still be ending while the process exits.</summary>
public sealed class ExitTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("shutdown")]
    [InlineData("takeover")]
    public async Task A_thread_that_has_used_OpenSSL_can_end_during_the_exit(string cause)
    {
        using SharedTempDirectory directory = new();
        var source = Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Hosting", "slow-exit.c");
        var library = directory["slow-exit.so"];
        (await Tool.RunAsync("gcc", ["-Wall", "-Werror", "-shared", "-fPIC", source, "-o", library])).EnsureSuccess();
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "scram-sha-256"),
            ("unix_socket_dir", directory.Path)
        );
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command =>
            ["/usr/bin/env", $"LD_PRELOAD={library}", .. command]
        );
        await using (var client = await pooler.ConnectAsync(await postgres.CreateDatabaseAsync(), Users.Scram))
            Assert.Equal("1", await client.ScalarAsync("select 1"));

        await using var successor = cause == "takeover" ? await DcpProcess.TakeOverAsync(config, pooler) : null;

        Assert.Equal(0, await (successor is null ? pooler.StopAsync() : pooler.WaitForExitAsync()));
        await pooler.WaitForLogAsync("the delayed threads have ended");
    }
}
