using Dcp.Terminal;
using Dcp.Workload.Results;
using Dcp.Workload.Running;

namespace Dcp.Tests.Workload;

public sealed class RunPlanTests
{
    private static readonly RunOptions Options = new() { Workload = "flights", Uri = "postgresql://u:secret@h/d" };

    [Theory]
    [InlineData(10, 4, 100L, 10, 4)]
    [InlineData(10, 4, 6L, 6, 4)]
    [InlineData(10, 4, 1L, 1, 1)]
    [InlineData(3, 8, null, 3, 3)]
    public void There_are_no_more_connections_than_iterations_and_no_more_workers_than_connections(
        int concurrency,
        int workers,
        long? iterations,
        int expectedConnections,
        int expectedWorkers
    )
    {
        var plan = RunPlan.Create(
            Options with
            {
                Connections = concurrency,
                Workers = workers,
                Iterations = iterations,
            }
        );

        Assert.Equal((expectedConnections, expectedWorkers), (plan.Connections, plan.Workers));
    }

    [Theory]
    [InlineData(true, "false", true)]
    [InlineData(true, "true", false)]
    [InlineData(false, "false", false)]
    public void Transaction_pooling_means_no_prepared_statements(bool prepare, string txnPooling, bool expected)
    {
        var plan = RunPlan.Create(
            Options with
            {
                PreparesStatements = prepare,
                Arguments = new Dictionary<string, string> { ["txn_pooling"] = txnPooling },
            }
        );

        Assert.Equal(expected, plan.PreparesStatements);
        Assert.Equal(expected ? "true" : "false", plan.DescribeOptions()["prepare"]);
    }

    [Fact]
    public void An_unnamed_run_is_named_after_its_workload_and_start_time() =>
        Assert.Equal(
            "flights.20260102_030405",
            RunPlan.Create(Options).GetRunName(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero))
        );

    [Theory]
    [InlineData("flights", "flights")]
    [InlineData(".my scripts+é", "my-scripts-é")]
    public void A_run_s_name_is_always_a_valid_file_name(string workload, string expected)
    {
        var name = RunResultFile.ToValidName(workload);

        Assert.Equal(expected, name);
        Assert.True(RunResultFile.IsValidName(name));
    }

    public static TheoryData<string, Func<RunOptionsOverrides, RunOptionsOverrides>> InvalidOptions =>
        new()
        {
            { "workers: must be between 1 and 256", c => c with { Workers = 0 } },
            { "concurrency: must be between 1 and 100000", c => c with { Connections = 0 } },
            { "iterations: must be at least 1", c => c with { Iterations = 0 } },
            { "duration: must be greater than 0 seconds", c => c with { Duration = 0 } },
            { "ramp: must not be negative", c => c with { Ramp = -1 } },
            { "warmup: must not be negative", c => c with { WarmUp = -1 } },
            { "open-limit: must be greater than 0 seconds", c => c with { OpenLimit = 0 } },
            { "rate: must be greater than 0 and at most 1000000 cycles per second", c => c with { Rate = 0 } },
            {
                "steps: expected up to 100 connection counts, each between 1 and 100000",
                c => c with { Steps = [8, 0], Duration = 1 }
            },
            { "steps: requires --step-duration", c => c with { Steps = [8] } },
            { "steps: requires --step-duration", c => c with { Steps = [8], Duration = 1, Iterations = 1 } },
            { "name: invalid run name '../x'", c => c with { Name = "../x" } },
            { "unknown workload 'x'", c => c with { Workload = "x" } },
            { "the URI must begin with postgresql://", c => c with { Console = "localhost" } },
        };

    [Theory]
    [MemberData(nameof(InvalidOptions))]
    public void Invalid_options_are_rejected(
        string expectedError,
        Func<RunOptionsOverrides, RunOptionsOverrides> change
    )
    {
        var overrides = change(new RunOptionsOverrides());
        var exception = Assert.Throws<BadInputException>(() =>
            RunPlan.Create(
                Options with
                {
                    Workload = overrides.Workload,
                    Workers = overrides.Workers,
                    Connections = overrides.Connections,
                    Iterations = overrides.Iterations,
                    Duration = overrides.Duration is double d ? TimeSpan.FromSeconds(d) : null,
                    Ramp = TimeSpan.FromSeconds(overrides.Ramp),
                    WarmUp = TimeSpan.FromSeconds(overrides.WarmUp),
                    OpenTimeout = TimeSpan.FromSeconds(overrides.OpenLimit),
                    Rate = overrides.Rate,
                    Steps = overrides.Steps ?? [],
                    RunName = overrides.Name,
                    ConsoleUri = overrides.Console,
                }
            )
        );

        Assert.StartsWith(expectedError, exception.Message, StringComparison.Ordinal);
    }

    public sealed record RunOptionsOverrides(
        string Workload = "flights",
        int Workers = 1,
        int Connections = 1,
        long? Iterations = null,
        double? Duration = null,
        double Ramp = 0,
        double WarmUp = 0,
        double OpenLimit = 1,
        double? Rate = null,
        int[]? Steps = null,
        string? Name = null,
        string? Console = null
    );
}
