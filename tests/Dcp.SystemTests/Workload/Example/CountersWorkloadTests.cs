using Dcp.SystemTests.Support;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Workloads;

namespace Dcp.SystemTests.Workload.Example;

/// <summary>Runs the workload that docs/workloads.md tells people to copy.</summary>
public sealed class CountersWorkloadTests(PostgresFixture postgres)
{
    private static readonly CountersWorkload Counters = new();

    [Fact]
    public async Task The_workload_creates_its_tables_runs_and_is_verified()
    {
        var database = await postgres.CreateDatabaseAsync();
        var uri = PostgresUri.Parse(FlightsFixture.GetUri(postgres.Port, database));
        await using ConnectionFactory connections = new(uri, null, prepare: true);
        await using var setup = await connections.OpenAsync(TestContext.Current.CancellationToken);
        await Counters.InitializeAsync(
            setup.Connection,
            Dialect.PostgreSql,
            GetDefaults(Counters.InitArguments),
            new Progress<string>(),
            TestContext.Current.CancellationToken
        );
        var run = await Counters.OpenAsync(
            setup.Connection,
            Dialect.PostgreSql,
            GetDefaults(Counters.Arguments),
            autocommit: true,
            TestContext.Current.CancellationToken
        );

        await Task.WhenAll(Enumerable.Range(0, 4).Select(number => RunClientAsync(connections, run, number)));

        Assert.NotEqual("0", await setup.Connection.ScalarAsync("select count(*) from counters where value <> 0"));
        var intact = Assert.Single(
            await Counters.VerifyAsync(setup.Connection, Dialect.PostgreSql, TestContext.Current.CancellationToken)
        );
        Assert.Equal(0, intact.ViolatingRows);

        await setup.Connection.ExecuteAsync("update counters set value = value + 5 where id = 1");
        var broken = Assert.Single(
            await Counters.VerifyAsync(setup.Connection, Dialect.PostgreSql, TestContext.Current.CancellationToken)
        );
        Assert.Equal((1, "5"), (broken.ViolatingRows, Assert.Single(broken.Examples)));
    }

    private static async Task RunClientAsync(ConnectionFactory connections, IWorkloadRun run, int number)
    {
        Random random = new(number);
        var client = run.CreateClient(number, random, TimeProvider.System);
        await using var connection = await connections.OpenAsync(TestContext.Current.CancellationToken);
        TransactionRunner runner = new(
            RetryPolicy.Default,
            new WorkerStatistics(Counters.Operations),
            autocommit: true,
            Counters.Name,
            random,
            TimeProvider.System
        );
        for (var cycle = 0; cycle < 50; cycle++)
        {
            foreach (var transaction in await client.NextCycleAsync(TestContext.Current.CancellationToken))
                Assert.Equal(
                    TransactionOutcome.Succeeded,
                    await runner.RunAsync(
                        transaction,
                        connection,
                        isMeasured: true,
                        lag: TimeSpan.Zero,
                        TestContext.Current.CancellationToken
                    )
                );
        }
    }

    private static WorkloadArguments GetDefaults(IReadOnlyList<WorkloadArgument> known) =>
        WorkloadArguments.Validate(known, new Dictionary<string, string>());
}
