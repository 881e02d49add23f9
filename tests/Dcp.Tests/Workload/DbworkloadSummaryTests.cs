using Dcp.Tests.Conventions;
using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Tests.Workload;

/// <summary>
/// The summary matches dbworkload's exactly, except for the password and the workload's name.
/// </summary>
public sealed class DbworkloadSummaryTests
{
    private static readonly DateTimeOffset StartTime = new(2025, 11, 24, 13, 19, 51, TimeSpan.Zero);

    [Fact]
    public void The_summary_has_dbworkloads_form()
    {
        // The expected text is in a file because it is too wide for source code.
        var expected = Repository.Read("tests/Dcp.Tests/Workload/summary.txt");

        Assert.Equal(expected, DbworkloadSummary.Format(CreateRun()));
    }

    [Fact]
    public void A_run_of_zero_duration_causes_no_division_by_zero() =>
        Assert.Contains(
            "test_duration  0\n",
            DbworkloadSummary.Format(CreateRun() with { EndTime = StartTime }),
            StringComparison.Ordinal
        );

    [Fact]
    public void The_extra_metrics_report_what_the_summary_leaves_out()
    {
        const string Expected = """
            Measure                        Value
            -----------------------------  ---------------------------------------------------------
            server                         CockroachDB v25.2.1
            workers                        4 processes
            cycles/s, wall clock           8.18
            operations/s, wall clock       32.74
            connections opened             260
            connect time (ms)              mean 12.50, p50 11.00, p95 20.00, p99 30.00, max 1,040.25
            wait for a pooled server (ms)  mean 2.50, 1,000 assignments
            requests                       32,768 answered, 1 failed, 0 unanswered
            transactions skipped           0
            retries                        17
            reconnects                     4
            errors                         5
            partial                        interrupted

            """;
        const string ExpectedErrors = """
            FAILED: the clients lost 4 connections. The results cover only successful operations and are unreliable.

            Operation    SQLSTATE  Count  Example
            -----------  --------  -----  ------------------------
            __connect__  -----         4  Connection refused
            status       40001         1  restart transaction: try


            """;
        var run = CreateRun() with
        {
            PoolWait = new PoolWait(2500, 1000, 812),
            Retries = 17,
            Reconnects = 4,
            Errors =
            [
                new("__connect__", "-----", 4, "Connection refused"),
                new("status", "40001", 1, "restart transaction:\ntry"),
            ],
            Partial = "interrupted",
        };

        Assert.Equal(Expected, RunExtraMetrics.Format(run));
        Assert.Equal(ExpectedErrors, RunErrors.Format(run));
        Assert.StartsWith(ExpectedErrors, RunText.Format(run), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(120)]
    [InlineData(200)]
    public void Terminal_output_fits_the_width_and_spells_out_parameter_names(int width)
    {
        var run = CreateRun() with { Errors = [new("status", "57014", 2, new string('x', 30) + " and more of it")] };
        var text = RunText.Format(run, width);

        Assert.All(text.Split('\n'), line => Assert.True(line.Length <= width, line));
        Assert.Contains("schedule freq 10, status freq 90", text.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.Contains("99(ms)", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_report_of_a_failed_run_begins_with_FAILED()
    {
        var run = CreateRun() with
        {
            Errors = [new("pay", "57014", 2, "no"), new("status", "57014", 8192, "canceled")],
        };

        Assert.StartsWith(
            "FAILED: 50 % of status operations failed (8,192: canceled, SQLSTATE 57014). "
                + "The results cover only successful operations and are unreliable.",
            RunText.Format(run),
            StringComparison.Ordinal
        );
    }

    private static RunResult CreateRun() =>
        new()
        {
            RunName = "Transactions.20251124_131951",
            Target = "direct",
            Workload = "flights",
            Uri = "postgresql://pgb@host.docker.internal:26257/defaultdb?sslmode=prefer",
            ServerVersion = "CockroachDB v25.2.1",
            Arguments = new Dictionary<string, string>
            {
                ["schedule_freq"] = "10",
                ["status_freq"] = "90",
                ["inventory_freq"] = "75",
                ["price_freq"] = "25",
                ["batch_size"] = "64",
                ["delay"] = "100",
                ["txn_pooling"] = "false",
            },
            Options = new Dictionary<string, string>
            {
                ["iterations"] = "8192",
                ["duration"] = "",
                ["ramp"] = "0",
                ["app_name"] = "Transactions",
                ["autocommit"] = "true",
            },
            Workers = 4,
            Connections = 256,
            StartTime = StartTime,
            EndTime = StartTime.AddSeconds(1001),
            Operations =
            [
                CreateOperation("__cycle__", 27418.33, 25233.66, 48900.82, 57079.37, 73237.60, 135899.16),
                CreateOperation("schedule", 1375.15, 0.03, 1739.33, 12267.97, 24721.06, 63367.84),
                CreateOperation("status", 12525.96, 11044.13, 24193.88, 28637.84, 42020.49, 85503.72),
                CreateOperation("inventory", 10100.36, 9058.83, 22061.79, 25814.86, 36782.19, 52089.72),
                CreateOperation("price", 3302.30, 0.02, 13612.77, 19371.13, 28394.78, 49571.70),
            ],
            Connect = new OperationResult("__connect__", 256, 260, 12.5, 11, 18, 20, 30, 1040.25, ""),
            Errors = [],
            Retries = 0,
            Reconnects = 0,
            Timeline = [],
        };

    private static OperationResult CreateOperation(
        string id,
        double mean,
        double p50,
        double p90,
        double p95,
        double p99,
        double max
    ) => new(id, 256, 8192, mean, p50, p90, p95, p99, max, "");
}
