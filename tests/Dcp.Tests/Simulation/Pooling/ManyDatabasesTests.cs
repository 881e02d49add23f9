namespace Dcp.Tests.Simulation;

/// <summary>Number of loops over all pools, with databases that are created from the fallback entry.</summary>
public sealed class ManyDatabasesTests
{
    [Fact]
    public async Task The_number_of_pool_scans_does_not_grow_with_the_databases() =>
        Assert.Equal(await CountPoolScansAsync(databaseCount: 3), await CountPoolScansAsync(databaseCount: 60));

    /// <summary>Counts scans of all pools, from the first login until all databases are removed.</summary>
    private static async Task<long> CountPoolScansAsync(int databaseCount)
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "* = host=10.0.0.1",
                Settings = """
                pool_idle_timeout = 5
                server_idle_timeout = 5
                autodb_idle_timeout = 60
                max_user_connections = 3
                """,
            }
        );
        for (var i = 0; i < databaseCount; i++)
        {
            var client = world.Login("alice", $"app{i}");
            Assert.Equal("well", client.Execute("echo well").Row);
            client.Terminate();
        }

        var registry = world.Pooler.Host.Registry;
        Assert.All(registry.Databases, database => Assert.Same(database, Assert.Single(database.Pools.All).Database));
        // Most pools have no server left, so they are skipped when another pool needs one.
        Assert.InRange(world.Pools.SlotDispatcher.StepCount, 0, 30 * databaseCount);
        world.AdvanceSeconds(80);
        Assert.Empty(registry.Databases);
        Assert.Empty(registry.GetAccount("alice").ServerLimit.Holders);
        var scans = world.Pools.EnumerationCount;
        Assert.Empty(world.Pools.All);
        world.AssertClean();
        return scans;
    }
}
