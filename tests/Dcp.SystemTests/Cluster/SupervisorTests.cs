using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cluster;

/// <summary>dcp under its supervisor: a crash is no outage, and an end is an end.</summary>
public sealed class SupervisorTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_crashed_dcp_is_started_again_and_new_clients_wait_for_it()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await using var lost = await pooler.ConnectAsync();
        for (var i = 0; i < 3; i++)
        {
            var before = FindChild(pooler.Pid) ?? throw new InvalidOperationException("no dcp under the supervisor");
            Signals.Send(before, Signals.Kill);
            await Processes.WaitForEndAsync(before);

            // No client is refused, even directly after the start.
            await using var connection = await pooler.ConnectAsync();
            Assert.Equal("1", await connection.ScalarAsync("select 1"));
            Assert.NotEqual(before, FindChild(pooler.Pid));
        }

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => lost.ScalarAsync("select 1"));
        Assert.Equal(0, await pooler.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task A_stopped_dcp_continues_and_keeps_its_clients()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync();
        var child = FindChild(pooler.Pid) ?? throw new InvalidOperationException("no dcp under the supervisor");

        Signals.Send(child, Signals.Stop);

        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        Assert.Equal(child, FindChild(pooler.Pid));
    }

    [Fact]
    public async Task Dcp_ends_with_its_supervisor()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync();
        var child = FindChild(pooler.Pid) ?? throw new InvalidOperationException("no dcp under the supervisor");

        pooler.Signal(Signals.Kill);
        await pooler.WaitForExitAsync();

        await Processes.WaitForEndAsync(child);
    }

    [Fact]
    public async Task A_shutdown_by_the_console_ends_both()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await pooler.ConsoleAsync("SHUTDOWN WAIT_FOR_SERVERS");

        Assert.Equal(0, await pooler.WaitForExitAsync());
    }

    private static int? FindChild(int pid) => Processes.GetChildren(pid) is [var child, ..] ? child : null;
}
