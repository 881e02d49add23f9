namespace Dcp.Tests.Simulation;

/// <summary>Number of loops over all pools, with databases that are created from the fallback entry.</summary>
public sealed class ManyDatabasesTests
{
    [Fact]
    public async Task Twenty_times_the_databases_make_no_more_walks_through_all_pools() =>
        Assert.Equal(await CountPoolScansAsync(databases: 3), await CountPoolScansAsync(databases: 60));

    /// <summary>From the first login until all databases are given up.</summary>
    private static async Task<long> CountPoolScansAsync(int databases)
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
        for (var i = 0; i < databases; i++)
        {
            var client = world.Login("alice", $"app{i}");
            Assert.Equal("well", client.Execute("echo well").Row);
            client.Terminate();
        }

        var catalog = world.Pooler.Host.Registry;
        Assert.All(catalog.Databases, database => Assert.Same(database, Assert.Single(database.Pools.All).Database));
        // Most have no server any more, and are no longer looked at when another needs one.
        Assert.InRange(catalog.GetAccount("alice").ActivePools.VisitCount, 0, 30 * databases);
        world.AdvanceSeconds(80);
        Assert.Empty(catalog.Databases);
        Assert.Empty(catalog.GetAccount("alice").ActivePools.GetActive());
        var scans = world.Pools.EnumerationCount;
        Assert.Empty(world.Pools.All);
        world.AssertClean();
        return scans;
    }
}
