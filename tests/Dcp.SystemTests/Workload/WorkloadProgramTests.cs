using Dcp.SystemTests.Support;
using Dcp.Workload.Workloads;

namespace Dcp.SystemTests.Workload;

/// <summary>Runs every workload with the dcp executable.</summary>
public sealed class WorkloadProgramTests(PostgresFixture postgres)
{
    public static TheoryData<string> WorkloadNames => [.. WorkloadRegistry.All.Select(w => w.Name).Except(["ledger"])];

    /// <summary>Unlike the others, this workload begins empty and has no size.</summary>
    [Fact]
    public async Task The_ledger_is_initialized_run_and_verified()
    {
        var uri = FlightsFixture.GetUri(postgres.Port, await postgres.CreateDatabaseAsync());
        (await RunWorkloadAsync("init", "ledger", "--uri", uri)).EnsureSuccess();
        (await RunWorkloadAsync("init", "ledger", "--uri", uri, "--fresh")).EnsureSuccess();

        var run = await RunWorkloadAsync("run", "ledger", "--uri", uri, "-c", "8", "-i", "80", "--workers", "2", "-q");

        Assert.Matches("errors +0\n", run.EnsureSuccess().Output);
        var verification = await RunWorkloadAsync("verify", "ledger", "--uri", uri);
        Assert.All(verification.EnsureSuccess().Lines, line =>
            Assert.StartsWith("ok: ", line, StringComparison.Ordinal)
        );
    }

    [Theory]
    [MemberData(nameof(WorkloadNames))]
    public async Task A_workload_is_initialized_run_and_verified(string name)
    {
        var uri = FlightsFixture.GetUri(postgres.Port, await postgres.CreateDatabaseAsync());
        var sizeOption = name == "flights" ? "--flights" : "--events";
        var arguments =
            name == "flights"
                ? """{"delay": 0, "batch_size": 4, "generate_freq": 50, "update_freq": 50, "lookup_freq": 50, "search_freq": 50}"""
                : """{"delay": 0, "max_batch_size": 20}""";

        (await RunWorkloadAsync("init", name, "--uri", uri, sizeOption, "100")).EnsureSuccess();
        Assert.StartsWith(
            "100 ",
            (await RunWorkloadAsync("init", name, "--uri", uri, sizeOption, "100")).EnsureSuccess().Lines[0],
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "dropping the existing tables",
            (await RunWorkloadAsync("init", name, "--uri", uri, sizeOption, "100", "--fresh")).EnsureSuccess().Lines[0],
            StringComparison.Ordinal
        );
        var run = await RunWorkloadAsync(
            "run",
            name,
            "--uri",
            uri,
            "-c",
            "8",
            "-i",
            "80",
            "--workers",
            "2",
            "-q",
            "--args",
            arguments
        );
        Assert.Matches("errors +0\n", run.EnsureSuccess().Output);
        var verification = await RunWorkloadAsync("verify", name, "--uri", uri);
        Assert.All(verification.EnsureSuccess().Lines, line =>
            Assert.StartsWith("ok: ", line, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_script_is_run()
    {
        var directory = Directory.CreateTempSubdirectory("dcp-script").FullName;
        var script = Path.Combine(directory, "numbers.sql");
        await File.WriteAllTextAsync(
            script,
            """
            \set a random_zipfian(1, 100, 1.5) * 1.5
            SELECT :a::numeric + 1 AS b, now() AS c, NULL::jsonb AS d, ARRAY[1, 2] AS e \gset got_
            SELECT :got_b, :got_c, :got_d, :got_e, :client_id, '{"a": 1}'::jsonb, 1.5::numeric;
            """,
            TestContext.Current.CancellationToken
        );
        var run = await RunWorkloadAsync(
            "run",
            script,
            "--uri",
            FlightsFixture.GetUri(postgres.Port, "app"),
            "-c",
            "4",
            "-i",
            "40",
            "--workers",
            "2",
            "-q"
        );
        Directory.Delete(directory, recursive: true);

        Assert.Matches("errors +0\n", run.EnsureSuccess().Output);
        Assert.Contains("│ numbers ", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_shows_every_workload_with_its_arguments_defaults_and_allowed_values()
    {
        var list = (await RunWorkloadAsync("list")).EnsureSuccess().Output;

        foreach (var workload in WorkloadRegistry.All)
        {
            Assert.Contains(
                $"{workload.Name}: {workload.Description}\ntransactions: {string.Join(", ", workload.Operations)}\n",
                list,
                StringComparison.Ordinal
            );
            Assert.All(workload.Arguments.Concat(workload.InitArguments), a =>
                Assert.Matches($"(?m)^{a.Name} +{a.Default} +{a.AllowedValues} +", list)
            );
        }

        Assert.Contains("FILE.sql", list, StringComparison.Ordinal);
        Assert.StartsWith(
            "train-text: ",
            (await RunWorkloadAsync("list", "train-text")).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(1, (await RunWorkloadAsync("list", "trains")).ExitCode);
    }

    private static async Task<ToolResult> RunWorkloadAsync(params string[] arguments) =>
        await Tool.RunAsync(await DcpBinary.GetPathAsync(), ["workload", .. arguments]);
}
