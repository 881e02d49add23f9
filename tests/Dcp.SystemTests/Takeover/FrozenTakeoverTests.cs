using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Takeover;

/// <summary>Neither process of an online restart waits forever for the other.</summary>
public sealed class FrozenTakeoverTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_new_process_gives_up_on_a_frozen_old_one()
    {
        var config = CreateConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync("app");

        oldPooler.Signal(Signals.Stop);
        try
        {
            await using var successor = await StartSuccessorAsync(config, oldPooler);
            Assert.Equal(3, await successor.WaitForExitAsync());
            Assert.Contains("did not respond within 10 s", successor.Log, StringComparison.Ordinal);
        }
        finally
        {
            oldPooler.Signal(Signals.Cont);
        }

        Assert.Equal("1", await client.ScalarAsync("select 1"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_old_process_gives_up_on_a_new_one_that_hangs_during_its_start()
    {
        var config = CreateConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync("app");

        // The pid file is read after the sockets have been offered, and a pipe blocks until it has a writer.
        var fifoPath = Path.Combine(_directory.Path, "pid");
        (await Tool.RunAsync("mkfifo", ["-m", "666", fifoPath])).EnsureSuccess();
        await using var hangingSuccessor = await StartSuccessorAsync(CreateConfig(("pidfile", fifoPath)), oldPooler);
        await oldPooler.WaitForLogAsync("nothing has changed");

        // The late process fails, and leaves the old one's socket file for the next attempt.
        (await Tool.RunAsync("cp", ["/dev/null", fifoPath])).EnsureSuccess();
        Assert.Equal(3, await hangingSuccessor.WaitForExitAsync());
        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("1", await client.ScalarAsync("select 1"));
    }

    private static Task<PoolerProcess> StartSuccessorAsync(PoolerConfig config, PoolerProcess oldPooler) =>
        DcpProcess.StartWithCommandAsync(config, command => [.. command, "-R"], oldPooler.Port);

    private PoolerConfig CreateConfig(params (string, object)[] extraSettings) =>
        PoolerConfig.For(postgres.Server, [("unix_socket_dir", _directory.Path), .. extraSettings]);
}
