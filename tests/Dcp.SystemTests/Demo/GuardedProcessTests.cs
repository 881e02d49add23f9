using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Demo;

public sealed class GuardedProcessTests
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(0.3);
    private static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_process_that_ignores_the_stop_signal_is_killed_after_the_timeout()
    {
        var directory = GuardedProcess.CreateDirectory("dcp-guard-test-");
        var process = await StartAsync(
            directory,
            ShortTimeout,
            "trap '' TERM; echo ready; while :; do sleep 0.1; done"
        );
        await WaitUntilReadyAsync(directory);

        await process.DisposeAsync();

        Assert.False(Directory.Exists($"/proc/{process.Pid}"));
        Assert.False(Directory.Exists(directory));
    }

    [Fact]
    public async Task A_process_that_fails_reports_the_end_of_its_log()
    {
        var directory = GuardedProcess.CreateDirectory("dcp-guard-test-");
        await using var process = await StartAsync(directory, LongTimeout, "echo it was the butler; exit 7");

        var log = await process.WaitForExitAsync(Cancellation);

        Assert.Equal("it was the butler", log);
        Assert.True(process.HasExited);
        Assert.False(Directory.Exists(directory));
    }

    [Fact]
    public async Task A_process_that_succeeds_reports_no_error()
    {
        var directory = GuardedProcess.CreateDirectory("dcp-guard-test-");
        await using var process = await StartAsync(directory, LongTimeout, "echo all is well");

        Assert.Equal("", await process.WaitForExitAsync(Cancellation));
    }

    [Fact]
    public async Task The_configured_stop_signal_reaches_the_process()
    {
        var directory = GuardedProcess.CreateDirectory("dcp-guard-test-");
        var markerFile = Path.GetTempFileName();
        var process = await StartAsync(
            directory,
            LongTimeout,
            $"trap 'echo stopped >{markerFile}; exit 0' TERM; echo ready; while :; do sleep 0.1; done"
        );
        await WaitUntilReadyAsync(directory);

        await process.DisposeAsync();

        Assert.Equal("stopped", File.ReadAllText(markerFile).Trim());
        File.Delete(markerFile);
    }

    [Fact]
    public async Task The_process_starts_with_no_stop_signal_ignored()
    {
        var directory = GuardedProcess.CreateDirectory("dcp-guard-test-");
        await using var process = await StartAsync(
            directory,
            LongTimeout,
            "grep SigIgn /proc/self/status; echo ready; while :; do sleep 0.1; done"
        );
        await WaitUntilReadyAsync(directory);

        var mask = (await File.ReadAllLinesAsync(Path.Combine(directory, "log"), Cancellation))[0].Split('\t')[1];

        // Bit N-1 stands for signal N: HUP 1, INT 2, QUIT 3, TERM 15.
        Assert.Equal(0, Convert.ToInt64(mask, 16) & 0x4007);
    }

    private static async Task WaitUntilReadyAsync(string directory)
    {
        var log = Path.Combine(directory, "log");
        await Eventually.TrueAsync(async () =>
            File.Exists(log)
            && (await File.ReadAllTextAsync(log, Cancellation)).Contains("ready", StringComparison.Ordinal)
        );
    }

    private static Task<GuardedProcess> StartAsync(string directory, TimeSpan stopTimeout, string script) =>
        GuardedProcess.StartAsync(directory, owner: null, "TERM", stopTimeout, ["sh", "-c", script]);
}
