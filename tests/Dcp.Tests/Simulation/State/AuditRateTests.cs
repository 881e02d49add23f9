namespace Dcp.Tests.Simulation;

/// <summary>
/// Audits of session state read pg_settings, which costs a quiet database more than its own queries, so they are
/// rate-limited across pools.
/// </summary>
public sealed class AuditRateTests
{
    [Theory]
    [InlineData(5, 5)]
    [InlineData(40, 11)]
    public async Task About_ten_pools_are_audited_in_the_first_minute(int poolCount, int expectedAudits)
    {
        await using var world = World.Start(new WorldOptions { Databases = "* = host=10.0.0.1" });
        SimClient[] clients = [.. Enumerable.Range(0, poolCount).Select(i => world.Login(database: $"d{i}"))];
        world.AdvanceSeconds(61);
        world.Database.Queries.Clear();
        foreach (var client in clients)
            client.Execute("echo x");

        Assert.Equal(
            expectedAudits,
            world.Database.Queries.Count(sql => sql.Contains("pg_settings", StringComparison.Ordinal))
        );
        world.AssertClean();
    }
}
