using Dcp.Server.Config;

namespace Dcp.Tests.Simulation;

/// <summary>A reload is refused if its additions do not fit into the heap, and only then.</summary>
public sealed class ReloadMemoryTests
{
    [Theory]
    [InlineData(7000, 1)]
    [InlineData(1, 90_000)]
    public async Task Additions_that_do_not_fit_leave_the_running_configuration(int entryCount, int userCount)
    {
        await using var world = World.Start(Create(1, 1));
        world.Pools.Memory.Limit = 100 << 20;
        var client = world.Login("alice", "d0");

        var problem = Assert.Single(world.Reload(Create(entryCount, userCount))!);

        Assert.Equal(ProblemSeverity.Error, problem.Severity);
        Assert.Matches(@"more than the 6\d MB that are free .* of the heap's 100 MB in use; raise the", problem.Text);
        Assert.Single(world.Pools.Registry.Databases);
        Assert.Equal("in", client.Execute("echo in").Row);
        Assert.Null(world.Reload(Create(200, 200)));
    }

    [Fact]
    public async Task Reloads_in_quick_succession_count_together()
    {
        await using var world = World.Start(Create(1, 1));
        world.Pools.Memory.Limit = 10 << 20;

        Assert.Null(world.Reload(Create(300, 1)));
        Assert.NotNull(world.Reload(Create(600, 1)));
    }

    [Fact]
    public async Task A_full_heap_allows_removals_and_small_changes()
    {
        await using var world = World.Start(Create(200, 5000));
        world.Pools.Memory.Limit = world.Pools.Memory.OtherBytes = 100 << 20;
        var secret = world.Pools.Registry.Config.Secrets.Find("u1");

        Assert.Null(world.Reload(Create(200, 5000)));
        Assert.Null(world.Reload(Create(210, 5010)));
        Assert.Null(world.Reload(Create(100, 4000)));

        Assert.Same(secret, world.Pools.Registry.Config.Secrets.Find("u1"));
        Assert.NotNull(world.Reload(Create(100, 4000, password: "changed")));
    }

    private static WorldOptions Create(int entryCount, int userCount, string password = "secret") =>
        new()
        {
            Databases = string.Join('\n', Enumerable.Range(0, entryCount).Select(i => $"d{i} = host=10.0.0.1")),
            Userlist = Enumerable
                .Range(0, userCount)
                .Select(i => KeyValuePair.Create($"u{i}", password))
                .Concat(new WorldOptions().Userlist)
                .ToDictionary(),
        };
}
