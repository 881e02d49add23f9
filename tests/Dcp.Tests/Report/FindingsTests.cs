using Dcp.Workload.Report;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Report;

public sealed class FindingsTests
{
    private static readonly RunResult[] FasterRuns =
    [
        .. SampleRuns.Rounds("direct", 1.00, 1.02, 0.99),
        .. SampleRuns.Rounds("managed", 0.40, 0.42, 0.41),
    ];

    private static readonly RunResult[] SlowerRuns =
    [
        .. SampleRuns.Rounds("direct", 1.00, 1.02, 0.99),
        .. SampleRuns.Rounds("managed", 1.40, 1.42, 1.41),
    ];

    [Fact]
    public void The_headline_says_throughput_mean_and_tail() =>
        Assert.Equal(
            "With 512 connections, the database did 2.4 times as much work through dcp, and the 99th percentile "
                + "latency was 3.0 s instead of 7.4 s. "
                + "Throughput was 81.7 cycles per second without a pooler and 200 through dcp "
                + "(95 % confidence interval of the difference: 2.3–2.6 times). "
                + "A cycle took 2,751 ms on average without a pooler and 1,124 ms through dcp (59 % less time). "
                + "The 99th percentiles were 7,427 ms and 3,035 ms.",
            Findings.Headline(CreateGroup(FasterRuns))
        );

    [Fact]
    public void The_headline_reports_what_became_slower()
    {
        var headline = Findings.Headline(CreateGroup(SlowerRuns));

        Assert.Contains(
            "the database did 29 % less work through dcp, and the 99th percentile latency was 10.4 s "
                + "instead of 7.4 s",
            headline,
            StringComparison.Ordinal
        );
        Assert.Contains("(41 % more time)", headline, StringComparison.Ordinal);
    }

    [Fact]
    public void One_round_per_target_shows_no_significant_difference()
    {
        var group = CreateGroup(SampleRuns.Direct(), SampleRuns.Managed());
        var findingsText = string.Join(' ', Findings.DescribeAll(group));

        Assert.StartsWith(
            "One round cannot show a statistically significant difference",
            Findings.Headline(group),
            StringComparison.Ordinal
        );
        Assert.Contains("102 through dcp (25 % more)", findingsText, StringComparison.Ordinal);
        Assert.DoesNotContain(" worse", findingsText, StringComparison.Ordinal);
    }

    [Fact]
    public void Overlapping_rounds_show_no_significant_difference()
    {
        var group = CreateGroup([
            .. SampleRuns.Rounds("direct", 1.00, 1.30, 0.95),
            .. SampleRuns.Rounds("managed", 1.10, 1.25, 1.05),
        ]);

        Assert.StartsWith(
            "With 512 connections, there was no significant difference between the runs without a pooler "
                + "and through dcp.",
            Findings.Headline(group),
            StringComparison.Ordinal
        );
        Assert.Contains("No operation's", string.Join(' ', Findings.DescribeDetails(group)), StringComparison.Ordinal);
    }

    [Fact]
    public void Lower_costs_come_first_and_unclear_differences_last()
    {
        var group = CreateGroup([
            .. SampleRuns.Rounds("direct", 1.00, 1.02, 0.99).Select(run => ScaleDatabaseCost(run, 1)),
            .. SampleRuns.Rounds("managed", 1.01, 1.00, 0.98).Select(run => ScaleDatabaseCost(run, 0.4)),
        ]);

        Assert.Equal(
            "With 512 connections through dcp, the database and the pooler together used 52 % less CPU for the same "
                + "work and 113 MB of memory instead of 206 MB. Throughput did not differ significantly.",
            Findings.DescribeAll(group)[0]
        );

        static RunResult ScaleDatabaseCost(RunResult run, double factor) =>
            run with
            {
                Samples =
                [
                    .. run.Samples.Select(sample =>
                        sample with
                        {
                            Values = new Dictionary<string, double>(sample.Values)
                            {
                                [MetricKeys.DatabaseCpu] = factor * sample.Values[MetricKeys.DatabaseCpu],
                                [MetricKeys.DatabaseMemory] = factor * sample.Values[MetricKeys.DatabaseMemory],
                            },
                        }
                    ),
                ],
            };
    }

    [Fact]
    public void A_failing_target_is_reported_first_and_not_called_fast()
    {
        var group = CreateGroup([
            .. FasterRuns.Select(run =>
                run.Target == "managed" && run.Round is null
                    ? run with
                    {
                        Errors = [new ErrorCount("status", "22012", 4096, "division by zero")],
                    }
                    : run
            ),
        ]);
        var findings = Findings.DescribeAll(group);

        Assert.Equal(
            "Errors: 12,288 failed operations and 0 lost connections through dcp; 33.3 % of status operations failed "
                + "(4,096: division by zero, SQLSTATE 22012).",
            findings[0]
        );
        Assert.Contains(
            "are not compared, because too many operations failed",
            string.Join(' ', findings),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(" less", string.Join(' ', findings), StringComparison.Ordinal);
    }

    [Fact]
    public void The_databases_sessions_and_memory_are_one_sentence() =>
        Assert.Contains(
            "The database had at most 8 sessions instead of 512 and used 206 MB of memory instead of 1,818 "
                + "MB (plus 31 MB for the pooler).",
            Findings.DescribeDetails(CreateGroup(SampleRuns.Direct(), SampleRuns.Managed()))
        );

    [Fact]
    public void All_worse_latencies_are_one_sentence_that_names_the_worst()
    {
        var runs = SlowerRuns.Select(run =>
            run.Target != "managed"
                ? run
                : run with
                {
                    Operations = [.. run.Operations.Select(op => op.Id == "price" ? op with { P99Ms = 9000 } : op)],
                }
        );

        Assert.Contains(
            "Through dcp, 15 of 15 latency measurements were worse. The largest increase was in the p99 of price: "
                + "9,000 ms instead of 894 ms (10.1 times as long).",
            Findings.DescribeDetails(CreateGroup([.. runs]))
        );
    }

    [Fact]
    public void The_findings_say_when_no_latency_is_worse() =>
        Assert.Contains(
            "No operation's mean, p95 or p99 latency was significantly worse through dcp.",
            Findings.DescribeDetails(CreateGroup(FasterRuns))
        );

    [Fact]
    public void A_difference_below_the_noise_of_the_control_runs_is_not_significant()
    {
        var group = CreateGroup([
            .. SampleRuns.Rounds("direct", 1.00, 1.02, 0.99),
            .. SampleRuns.Rounds("direct", 1.50, 0.98, 1.01).Select(run => run with { IsControl = true }),
            .. SampleRuns.Rounds("managed", 0.80, 0.82, 0.81),
        ]);

        Assert.StartsWith(
            "Identical runs varied by up to 54 % in throughput",
            Findings.DescribeNoise(group),
            StringComparison.Ordinal
        );
        Assert.Contains("there was no significant difference", Findings.Headline(group), StringComparison.Ordinal);
        Assert.Equal(3, group.Baseline.Rounds.Count);
    }

    [Fact]
    public void Serialization_failures_that_occur_only_without_a_pooler_are_a_finding()
    {
        ErrorCount[] conflicts = [new("process", "40001", 4096, "could not serialize access due to concurrent update")];
        var group = CreateGroup([
            .. FasterRuns.Select(run =>
                run with
                {
                    Operations = [.. run.Operations, SampleRuns.CreateOperation("process", 10)],
                    Errors = run.Target == "direct" ? conflicts : [],
                }
            ),
        ]);

        Assert.Contains(
            "Without a pooler, 33.3 % of process operations failed because other clients had changed the same rows "
                + "(SQLSTATE 40001). Through dcp, none did, because fewer transactions run concurrently. "
                + "Latencies are not compared, because failed transactions are not timed.",
            Findings.DescribeAll(group)
        );
    }

    [Fact]
    public void Runs_with_too_few_cycles_are_not_compared()
    {
        var group = CreateGroup([
            .. FasterRuns.Select(run =>
                run with
                {
                    Operations = [.. run.Operations.Select(op => op with { Count = 21 })],
                }
            ),
        ]);

        Assert.Equal(
            "Too few cycles completed to compare the runs without a pooler and through dcp. Use longer runs.",
            Findings.Headline(group)
        );
        Assert.DoesNotContain(" less", string.Join(' ', Findings.DescribeAll(group)), StringComparison.Ordinal);
    }

    [Fact]
    public void The_cold_start_has_its_own_finding() =>
        Assert.Contains(
            "On a cold start, when all clients begin at once on new sessions, the first cycle took up to "
                + "1,000 ms instead of 5,000 ms (95th percentile; 80 % less time).",
            Findings.DescribeDetails(
                CreateGroup([
                    .. FasterRuns.Select(run =>
                        run with
                        {
                            First = SampleRuns.CreateOperation("__first__", 1) with
                            {
                                P95Ms = run.Target == "managed" ? 1000 : 5000,
                            },
                        }
                    ),
                ])
            )
        );

    private static RunGroup CreateGroup(params RunResult[] runs) => Assert.Single(RunGroup.CreateAll(runs));
}
