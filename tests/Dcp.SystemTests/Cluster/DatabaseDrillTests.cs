using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Faults of a primary that has a standby. The drill fails if it finds a violation.</summary>
public sealed class DatabaseDrillTests
{
    [Fact]
    public async Task The_VIP_leaves_only_a_node_that_alone_has_lost_the_primary()
    {
        await using var lab = await LabScope.UpAsync("--standby");

        var drill = await lab.RunAsync("drill", "--faults", "primary-missing", "primary-rejects", "--patience", "2000");

        Assert.True(drill.ExitCode == 0, $"{drill.Output}\n{drill.Error}");
        Assert.Matches("(?s)\nprimary-missing +0 .*\nprimary-rejects +1 ", drill.Output.Split(" moves ")[1]);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("database-failover")]
    [InlineData("database-switchover")]
    public async Task The_primary_changes_twice_without_losing_a_row_or_moving_the_VIP(string fault)
    {
        await using var lab = await LabScope.UpAsync("--standby");

        var drill = await lab.RunAsync("drill", "--faults", fault, "--rounds", "2", "--patience", "1000");

        Assert.True(drill.ExitCode == 0, $"{drill.Output}\n{drill.Error}");
        Assert.Matches($"(?s){fault} on db:.*{fault} on db2:", drill.Error);
    }
}
