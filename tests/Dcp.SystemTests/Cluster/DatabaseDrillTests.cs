using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

[Trait("Category", "Slow")]
public sealed class DatabaseDrillTests
{
    [Fact]
    public async Task The_database_fails_over_and_back_without_losing_a_row()
    {
        await using var lab = await LabScope.UpAsync("--standby");

        var drill = await lab.RunAsync("drill", "--faults", "database-failover", "--rounds", "2", "--patience", "1000");

        Assert.True(drill.ExitCode == 0, $"{drill.Output}\n{drill.Error}");
        Assert.Matches("(?s)database-failover on db:.*database-failover on db2:", drill.Error);
    }
}
