using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>A script's shell starts background programs with SIGINT and SIGQUIT ignored.</summary>
public sealed class BackgroundSignalTests(PostgresFixture postgres)
{
    /// <summary>
    /// Starts the pooler in the background, writes its process ID to a file, and exits with its exit code.
    /// </summary>
    private const string BackgroundScript = "\"$0\" \"$@\" & echo $! > \"${2%/*}/child.pid\"; wait $!";

    [Theory]
    [InlineData(Signals.Int, "serve")]
    [InlineData(Signals.Quit, "serve")]
    [InlineData(Signals.Int, "supervise")]
    public async Task A_pooler_in_the_background_of_a_script_handles_the_signal(int signal, string verb)
    {
        var config = PoolerConfig.For(postgres.Server);
        await using var shell = await DcpProcess.StartWithCommandAsync(
            config,
            command => ["/bin/sh", "-c", BackgroundScript, .. command],
            verb: verb
        );
        await shell.WaitForLogAsync("process up");
        var pid = await ReadChildPidAsync(Path.Combine(shell.Directory, "child.pid"));
        var sigIgnLine = File.ReadLines($"/proc/{pid}/status")
            .First(line => line.StartsWith("SigIgn:", StringComparison.Ordinal));
        Assert.Equal(0L, Convert.ToInt64(sigIgnLine.Split('\t')[1], 16) & 0b111);

        Signals.Send(pid, signal);
        Assert.Equal(0, await shell.WaitForExitAsync());
        Assert.Contains("shutting down", shell.Log, StringComparison.Ordinal);
    }

    /// <summary>
    /// The shell writes the process ID at the same time as the pooler starts, so the file may appear before or after
    /// the pooler listens.
    /// </summary>
    private static async Task<int> ReadChildPidAsync(string path)
    {
        await Eventually.TrueAsync(() => File.Exists(path) && File.ReadAllText(path).EndsWith('\n'));
        return int.Parse(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken), null);
    }
}
