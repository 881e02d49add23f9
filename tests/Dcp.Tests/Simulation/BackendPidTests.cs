namespace Dcp.Tests.Simulation;

/// <summary>Queries that refer to another client by its process id, as in pg_cancel_backend.</summary>
public sealed class BackendPidTests
{
    [Fact]
    public async Task A_client_is_not_terminated_when_its_substitute_server_responds_too_late()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (requester, victim) = (world.Login(), world.Login());
        requester.SendQuery($"sleep 100 pg_cancel_backend({victim.ProcessId})");
        world.Run();
        Assert.Equal(2, world.Database.Backends.Count);
        world.Database.Backends[^1].HasStoppedReading = true;
        world.AdvanceSeconds(20);

        Assert.Equal("slept", requester.ReadResponse().Row);
        Assert.Equal("in", victim.Execute("echo in").Row);
        world.AssertClean();
    }
}
