using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cluster;

/// <summary>dcp under its supervisor: it is restarted after a crash, but not after a shutdown.</summary>
[Trait("Category", "Smoke")]
public sealed class SupervisorTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_crashed_dcp_is_started_again_and_new_clients_wait_for_it()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await using var lostConnection = await pooler.ConnectAsync();
        for (var i = 0; i < 3; i++)
        {
            var oldPid = FindChildPid(pooler.Pid) ?? throw new InvalidOperationException("no dcp under the supervisor");
            Signals.Send(oldPid, Signals.Kill);
            await Processes.WaitForEndAsync(oldPid);

            // No client is refused, even directly after the start.
            await using var connection = await pooler.ConnectAsync();
            Assert.Equal("1", await connection.ScalarAsync("select 1"));
            Assert.NotEqual(oldPid, FindChildPid(pooler.Pid));
        }

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => lostConnection.ScalarAsync("select 1"));
        Assert.Equal(0, await pooler.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task An_online_restart_is_refused_because_it_would_end_the_supervisor()
    {
        using SharedTempDirectory sockets = new();
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", sockets.Path));
        await using var pooler = await DcpProcess.StartSupervisedAsync(config);
        await using var client = await pooler.ConnectAsync();

        await using var other = await DcpProcess.StartWithCommandAsync(
            config,
            command => [.. command, "-R"],
            pooler.Port
        );

        Assert.NotEqual(0, await other.WaitForExitAsync());
        await other.WaitForLogAsync("dcp supervise would exit after an online restart");
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.False(pooler.HasExited);
    }

    [Fact]
    public async Task A_stopped_dcp_continues_and_keeps_its_clients()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync();
        var childPid = FindChildPid(pooler.Pid) ?? throw new InvalidOperationException("no dcp under the supervisor");

        Signals.Send(childPid, Signals.Stop);

        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        Assert.Equal(childPid, FindChildPid(pooler.Pid));
    }

    [Fact]
    public async Task Dcp_ends_with_its_supervisor()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync();
        var childPid = FindChildPid(pooler.Pid) ?? throw new InvalidOperationException("no dcp under the supervisor");

        pooler.Signal(Signals.Kill);
        await pooler.WaitForExitAsync();

        await Processes.WaitForEndAsync(childPid);
    }

    [Fact]
    public async Task A_console_shutdown_ends_dcp_and_its_supervisor()
    {
        await using var pooler = await DcpProcess.StartSupervisedAsync(PoolerConfig.For(postgres.Server));
        await pooler.ConsoleAsync("SHUTDOWN WAIT_FOR_SERVERS");

        Assert.Equal(0, await pooler.WaitForExitAsync());
    }

    private static int? FindChildPid(int pid) => Processes.GetChildren(pid) is [var childPid, ..] ? childPid : null;
}
