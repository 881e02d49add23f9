using Dcp.SystemTests.Support;
using Dcp.Workload.Running;

namespace Dcp.SystemTests.Workload;

/// <summary>A database that restarts during a run.</summary>
public sealed class RestartTests
{
    [Fact]
    public async Task A_run_survives_a_database_restart_and_counts_errors_by_SQLSTATE()
    {
        await using var server = await PostgresServer.StartAsync();
        var uri = FlightsFixture.GetUri(server.Port, "app");
        await FlightsFixture.InitAsync(uri, 1_000);
        using CancellationTokenSource stop = new();
        RestartOnce restart = new(server, connections: 6, stop);
        RunOptions options = new()
        {
            Workload = "flights",
            Uri = uri,
            Arguments = new Dictionary<string, string> { ["delay"] = "1", ["batch_size"] = "4" },
            Connections = 6,
            Workers = 2,
            Duration = RestartOnce.MaxDuration,
            Launcher = new InProcessLauncher(),
        };

        var result = await new WorkloadRunner(TimeProvider.System).RunAsync(options, restart, stop.Token);
        await restart.RestartTask!;

        Assert.Equal("interrupted", result.Partial);
        Assert.True(restart.CyclesAtEnd > restart.CyclesBeforeRestart, "no cycle ended after the restart");
        Assert.InRange(result.Reconnects, 6, 12);
        Assert.Contains(result.Errors, e => e.Operation != "__connect__" && e.SqlState is "57P01" or "-----");
        Assert.All(result.Errors, e => Assert.Contains(e.SqlState, (string[])["57P01", "57P03", "-----"]));
        Assert.Equal(6 + result.Reconnects, result.Connect.Count);
    }
}
