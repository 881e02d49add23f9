using Dcp.SystemTests.Support;
using Dcp.Workload;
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
        await using ConnectionFactory connections = new(uri, null, preparesStatements: true);
        await using var setup = await connections.OpenAsync(TestContext.Current.CancellationToken);
        await Counters.InitializeAsync(
            setup.Connection,
            Dialect.PostgreSql,
            GetDefaults(Counters.InitArguments),
            new Progress<string>(),
            TestContext.Current.CancellationToken
        );
        var run = await Counters.PrepareRunAsync(
            setup.Connection,
            Dialect.PostgreSql,
            GetDefaults(Counters.Arguments),
            autocommit: true,
            TestContext.Current.CancellationToken
        );

        await Task.WhenAll(Enumerable.Range(0, 4).Select(number => RunClientAsync(connections, run, number)));

        Assert.NotEqual("0", await setup.Connection.ScalarAsync("select count(*) from counters where value <> 0"));
        var intactCheck = Assert.Single(
            await Counters.VerifyAsync(setup.Connection, Dialect.PostgreSql, TestContext.Current.CancellationToken)
        );
        Assert.Equal(0, intactCheck.ViolatingRows);

        await setup.Connection.ExecuteAsync("update counters set value = value + 5 where id = 1");
        var brokenCheck = Assert.Single(
            await Counters.VerifyAsync(setup.Connection, Dialect.PostgreSql, TestContext.Current.CancellationToken)
        );
        Assert.Equal((1, "5"), (brokenCheck.ViolatingRows, Assert.Single(brokenCheck.Examples)));
    }

    private static async Task RunClientAsync(ConnectionFactory connections, IWorkloadRun run, int clientNumber)
    {
        Random random = new(clientNumber);
        var client = run.CreateClient(clientNumber, random, TimeProvider.System);
        await using var connection = await connections.OpenAsync(TestContext.Current.CancellationToken);
        TransactionRunner runner = new(
            RetryPolicy.Default,
            new WorkerStatistics(Counters.Operations, TimeProvider.System),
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
                        scheduleLag: TimeSpan.Zero,
                        TestContext.Current.CancellationToken
                    )
                );
        }
    }

    private static WorkloadArguments GetDefaults(IReadOnlyList<WorkloadArgument> definitions) =>
        WorkloadArguments.Validate(definitions, new Dictionary<string, string>());
}
