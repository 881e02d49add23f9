using Dcp.Cluster;
using Dcp.Lab.Drill;

namespace Dcp.Tests.Cluster;

public sealed class DrillTests
{
    [Fact]
    public void A_summary_has_the_median_and_the_sums_of_each_fault()
    {
        var move = DrillSummary.From([
            CreateRound("move", 30),
            CreateRound("cut", 9),
            CreateRound("move", 10),
            CreateRound("move", 20, "oh"),
        ])[0];

        Assert.Equal(new DrillSummary("move", 3, 10, 20, 30, 3, 0, 0, 1), move);
    }

    [Fact]
    public void A_median_of_two_is_between_them() =>
        Assert.Equal(15, DrillSummary.From([CreateRound("move", 10), CreateRound("move", 20)])[0].MedianMs);

    [Fact]
    public void A_violation_is_listed_with_its_round()
    {
        DrillRound[] rounds = [CreateRound("move", 10, "two hosts answered")];
        DrillReport report = new(2, 1000, 0, DrillSummary.From(rounds), rounds);

        Assert.True(report.HasViolations);
        Assert.Contains("VIOLATION move (ha1): two hosts answered", report.ToText(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_that_does_not_settle_after_its_load_is_a_violation()
    {
        SoakReport report = new()
        {
            Nodes = 2,
            TokenMs = 1000,
            Minutes = 1,
            Burners = 4,
            Cores = 2,
            Fenced = [],
            Moves = 0,
            LongestGapMs = 30,
            Committed = 5,
            TransactionsFailed = 0,
            RowsLost = 0,
        };
        Assert.False(report.HasViolations);
        Assert.EndsWith("without a connection 30 ms\n", report.ToText(), StringComparison.Ordinal);

        var unsettled = report with { Trouble = "no quorum" };
        Assert.True(unsettled.HasViolations);
        Assert.EndsWith("30 ms\nVIOLATION no quorum\n", unsettled.ToText(), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_fault_has_a_name()
    {
        Assert.Equal(Enum.GetValues<DrillFault>(), DrillFaultNames.All.Select(DrillFaultNames.Parse));
        Assert.Throws<ClusterInputException>(() => DrillFaultNames.Parse("flood"));
    }

    private static DrillRound CreateRound(string fault, double outage, params string[] violations) =>
        new()
        {
            Fault = fault,
            Host = "ha1",
            OutageMs = outage,
            Committed = 5,
            TransactionsFailed = 1,
            Restarted = 0,
            RowsLost = 0,
            DoubleAnswers = 0,
            Fencings = 0,
            Violations = violations,
        };
}
