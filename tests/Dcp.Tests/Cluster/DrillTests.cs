using System.Text.Json;
using Dcp.Cluster;
using Dcp.Lab;
using Dcp.Lab.Drill;
using Dcp.Tests.Sampling;

namespace Dcp.Tests.Cluster;

public sealed class DrillTests
{
    [Fact]
    public void A_summary_has_the_median_and_the_sums_of_each_fault()
    {
        var moveSummary = DrillSummary.From([
            CreateRound("move", 30),
            CreateRound("cut", 9),
            CreateRound("move", 10),
            CreateRound("move", 20, "oh"),
        ])[0];

        Assert.Equal(
            new DrillSummary("move", 3, 10, 20, 30, 3, 0, 0, 1, 20, 40, 60, new(Connect: 12, Begin: 6, Commit: 3)),
            moveSummary
        );
    }

    [Fact]
    public void A_median_of_two_is_between_them() =>
        Assert.Equal(15, DrillSummary.From([CreateRound("move", 10), CreateRound("move", 20)])[0].MedianOutageMs);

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

        var unsettledReport = report with { Trouble = "no quorum" };
        Assert.True(unsettledReport.HasViolations);
        Assert.EndsWith("30 ms\nVIOLATION no quorum\n", unsettledReport.ToText(), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_fault_has_a_name()
    {
        Assert.Equal(Enum.GetValues<DrillFault>(), DrillFaultNames.All.Select(DrillFaultNames.Parse));
        Assert.Throws<ClusterInputException>(() => DrillFaultNames.Parse("flood"));
    }

    [Fact]
    public void A_report_shows_BEGIN_errors_and_keeps_its_released_JSON_keys()
    {
        DrillRound[] rounds = [CreateRound("move", 10) with { Errors = new(1, 2, 3, 4) }];
        DrillReport report = new(2, 1000, 0, DrillSummary.From(rounds), rounds);

        Assert.Matches(@"connect +BEGIN +statement +COMMIT\nmove +20 +20 +20 +1 +2 +3 +4\n", report.ToText());
        var json = JsonSerializer.SerializeToElement(report, DrillReportJson.Default.DrillReport);
        var round = json.GetProperty("rounds")[0];
        Assert.Equal(2, round.GetProperty("errors").GetProperty("begin").GetInt32());
        Assert.Equal(2, round.GetProperty("restarted").GetInt32());
        Assert.Equal(7, round.GetProperty("transactionsFailed").GetInt32());
        Assert.Equal(7, json.GetProperty("summary")[0].GetProperty("transactionsFailed").GetInt32());
    }

    [Fact]
    public void MaxGap_starts_at_the_first_success_and_includes_the_current_gap()
    {
        ManualTime clock = new();
        GapTimer timer = new(clock);
        clock.Advance(9);
        timer.RecordSuccess();
        clock.Advance(3);
        Assert.Equal(3, timer.MaxGap.TotalSeconds);

        timer.RecordSuccess();
        clock.Advance(1);
        Assert.Equal(3, timer.MaxGap.TotalSeconds);

        timer.Reset();
        Assert.Equal(1, timer.MaxGap.TotalSeconds);
    }

    [Fact]
    public void A_database_failover_requires_a_standby()
    {
        LabInfo lab = new(Nodes: 2, TokenMs: 1000, IsProduction: true);
        var allFaults = Enum.GetValues<DrillFault>();

        Assert.Equal(allFaults, DrillPlan.SelectFaults([], lab with { HasStandby = true }));
        Assert.Equal(
            [
                DrillFault.DatabaseFailover,
                DrillFault.DatabaseSwitchover,
                DrillFault.PrimaryMissing,
                DrillFault.PrimaryRejects,
            ],
            allFaults.Except(DrillPlan.SelectFaults([], lab))
        );
        var error = Assert.Throws<ClusterInputException>(() => DrillPlan.SelectFaults(allFaults, lab));
        Assert.Contains("--standby", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pulled_cable_requires_a_production_lab()
    {
        var error = Assert.Throws<ClusterInputException>(() =>
            DrillPlan.SelectFaults([DrillFault.CablePulled], new(2, 1000))
        );
        Assert.Contains("--production", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_report_counts_moves_aborted_transactions_and_log_lines()
    {
        var round = CreateRound("cable-pulled", 10) with { Moves = 2, DatabaseLogLines = 7, StatusMs = 900 };
        DrillRound[] rounds = [round, round with { StatusMs = 1200 }];

        Assert.Matches(
            @"status fails\ncable-pulled +4 +2 +14 +1200\n",
            new DrillReport(2, 1000, 0, DrillSummary.From(rounds), rounds).ToText()
        );
    }

    private static DrillRound CreateRound(string fault, double outageMs, params string[] violations) =>
        new()
        {
            Fault = fault,
            Host = "ha1",
            OutageMs = outageMs,
            StallMs = 2 * outageMs,
            Committed = 5,
            Errors = new(Connect: 4, Begin: 2, Commit: 1),
            RowsLost = 0,
            DuplicateArpReplies = 0,
            Fencings = 0,
            Violations = violations,
        };
}
