using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>The script that <c>systemctl reload dcp</c> runs.</summary>
public sealed class ReloadScriptTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_reload_fails_and_names_the_line_while_the_file_has_an_error()
    {
        var config = PoolerConfig.For(postgres.Server, ("pool_mode", "transaction"));
        await using var pooler = await DcpProcess.StartAsync(config);
        var file = Path.Combine(pooler.Directory, "pooler.ini");
        await pooler.RewriteAsync(PoolerConfig.For(postgres.Server, ("pool_mode", "transactoin")));
        var failedReload = await ReloadAsync(pooler, file);
        Assert.NotEqual(0, failedReload.ExitCode);
        Assert.Contains(
            "error: invalid value \"transactoin\" for pool_mode",
            failedReload.Error,
            StringComparison.Ordinal
        );

        await pooler.RewriteAsync(PoolerConfig.For(postgres.Server, ("pool_mode", "statement")));
        (await ReloadAsync(pooler, file)).EnsureSuccess();
        await pooler.WaitForConsoleAsync("SHOW CONFIG", text =>
            text.Contains("pool_mode|statement", StringComparison.Ordinal)
        );

        // The reload that failed sent no signal.
        Assert.Equal(1, (await pooler.StopAndReadLogAsync()).AsSpan().Count("got SIGHUP"));
    }

    private static async Task<ToolResult> ReloadAsync(PoolerProcess pooler, string file)
    {
        var program = File.ResolveLinkTarget($"/proc/{pooler.Pid}/exe", returnFinalTarget: true)!.FullName;
        return await Tool.RunAsync(
            Path.Combine(DcpBinary.Root, "packaging/files/reload"),
            ["dcp.service", $"{pooler.Pid}", program, "serve", file]
        );
    }
}
