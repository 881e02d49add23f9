using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Simulation;

/// <summary>A replication client never releases its server, so a change of host disconnects it.</summary>
public sealed class ReplicationTests
{
    [Theory]
    [InlineData("reload", "yes")]
    [InlineData("reload", "database")]
    [InlineData("reconnect", "database")]
    [InlineData("maint", "database")]
    [InlineData("drain", "yes")]
    public async Task A_stream_ends_when_its_host_may_no_longer_be_used(string change, string mode)
    {
        await using var world = World.Start();
        var client = world.Login("alice", "app", ("replication", mode));
        var pool = world.PoolStats().Pool;
        // An earlier reason that spares the stream must not hide the later one.
        pool.CloseAll(CloseReason.ServerLost);

        if (change == "reload")
            world.Reload(new WorldOptions { Databases = "app = host=10.0.0.2" });
        else if (change == "reconnect")
            pool.Reconnect();
        else
            pool.Database.Targets!.TrySetStateOrWeight("10.0.0.1", Enum.Parse<AdminState>(change, true), null);
        world.AdvanceSeconds(1);

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_stream_outlasts_a_pause_and_trouble_of_other_servers()
    {
        await using var world = World.Start();
        var client = world.Login("alice", "app", ("replication", "database"), ("application_name", "feed"));
        var (pool, server) = (world.PoolStats().Pool, world.PoolStats().Servers[0]);

        pool.DrainTarget(server.TargetState!, CloseReason.ServerLost, abortsBusy: false);
        pool.Reconnect(CloseReason.DefaultsChanged);
        Assert.False(pool.TryRebalanceOne(server.TargetState!, onlyIdle: false));
        PoolSet.Pause([pool.Database]);
        world.AdvanceSeconds(5);
        Assert.Same(server, Assert.Single(ServerWaitReporter.GetUnparkedServers([pool])));
        Assert.Contains(world.Log.Lines, line =>
            line.Contains(
                $"; feed (client {server.LinkedClientId}) has been replicating for ",
                StringComparison.Ordinal
            )
        );
        PoolSet.Resume([pool.Database]);

        Assert.Null(server.CloseReason);
        Assert.Equal("streaming", client.Execute("echo streaming").Row);
        world.AssertClean();
    }
}
