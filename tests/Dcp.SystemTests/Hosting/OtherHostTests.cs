using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>Imitates sandboxes and large hosts. <c>bench/kernels</c> tries real kernels.</summary>
public sealed class OtherHostTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("io_uring_setup", "auto", "using sockets instead of io_uring: ")]
    [InlineData("io_uring_register", "auto", "using sockets instead of io_uring: ")]
    [InlineData("io_uring_enter", "auto", "using sockets instead of io_uring: ")]
    [InlineData("io_setup", "sockets", "transport: sockets")]
    [InlineData("io_submit", "sockets", "transport: sockets")]
    [InlineData("io_getevents", "sockets", "transport: sockets")]
    [InlineData("io_destroy", "sockets", "transport: sockets")]
    [InlineData("setsockopt", "sockets", "continuing without the socket option TCP_DEFER_ACCEPT")]
    [InlineData("setsockopt", "auto", "continuing without the socket option TCP_USER_TIMEOUT")]
    public async Task A_refused_system_call_costs_no_client(string call, string transport, string logLine)
    {
        using SharedTempDirectory directory = new();
        await using var pooler = await StartWithoutAsync(call, transport, directory);
        await pooler.WaitForLogAsync(logLine);

        // With one server, a response and the next client's request are sent in the same turn.
        await Task.WhenAll(Enumerable.Range(0, 8).Select(RunClientAsync));
        Assert.Equal(0, await pooler.StopAsync());

        async Task RunClientAsync(int number)
        {
            await using var client = await pooler.ConnectAsync();
            for (var i = 0; i < 20; i++)
                Assert.Equal($"{number} {i}", await client.ScalarAsync($"select '{number} {i}'"));
        }
    }

    [Fact]
    public async Task A_required_io_uring_that_is_refused_stops_the_start_with_the_reason()
    {
        using SharedTempDirectory directory = new();
        var failure = await Assert.ThrowsAsync<PoolerStartException>(() =>
            StartWithoutAsync("io_uring_setup", "io_uring", directory)
        );
        Assert.Contains(
            "dcp: io_uring cannot be used: io_uring is not permitted",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(2, "auto", 1)]
    [InlineData(12, "auto", 3)]
    [InlineData(128, "auto", 4)]
    [InlineData(128, "6", 6)]
    public async Task Only_the_setting_starts_more_than_four_event_loops(int cores, string reactors, int expected)
    {
        var config = PoolerConfig.For(postgres.Server, (PoolerConfig.ReactorsSetting, reactors));
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command =>
            ["/usr/bin/env", $"DOTNET_PROCESSOR_COUNT={cores}", .. command]
        );
        Assert.Matches($@"event loops: {expected}\b", await pooler.StopAndReadLogAsync());
    }

    private async Task<PoolerProcess> StartWithoutAsync(string call, string transport, SharedTempDirectory directory)
    {
        var source = Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Hosting", "refuse.c");
        (await Tool.RunAsync("gcc", ["-Wall", "-Werror", source, "-o", directory["refuse"]])).EnsureSuccess();
        var config = PoolerConfig.For(
            postgres.Server,
            ("transport", transport),
            (PoolerConfig.ReactorsSetting, 1),
            ("default_pool_size", 1),
            ("tcp_user_timeout", 90_000)
        );
        return await DcpProcess.StartWithCommandAsync(config, command =>
            ["/usr/bin/env", "--unset=DCP_TRANSPORT", directory["refuse"], call, .. command]
        );
    }
}
