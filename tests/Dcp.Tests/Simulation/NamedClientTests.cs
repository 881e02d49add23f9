namespace Dcp.Tests.Simulation;

/// <summary>Requests that name other clients by their process ids.</summary>
public sealed class NamedClientTests
{
    [Fact]
    public async Task A_client_stays_when_the_server_that_stood_for_it_answers_too_late()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (asking, named) = (world.Login(), world.Login());
        asking.Query($"sleep 100 pg_cancel_backend({named.ProcessId})");
        world.Run();
        Assert.Equal(2, world.Database.Backends.Count);
        world.Database.Backends[^1].IsDeaf = true;
        world.AdvanceSeconds(20);

        Assert.Equal("slept", asking.Take().Row);
        Assert.Equal("in", named.Ask("echo in").Row);
        world.AssertClean();
    }
}
