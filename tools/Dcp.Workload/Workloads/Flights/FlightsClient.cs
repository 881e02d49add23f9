using Dcp.Workload.Connections;
using Dcp.Workload.Timing;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>A client that pauses, then runs each transaction with its configured frequency.</summary>
internal sealed class FlightsClient : IWorkloadClient
{
    private readonly FlightsRun _run;
    private readonly Random _random;
    private readonly Random _mixRandom;
    private readonly TimeProvider _time;
    private readonly (int Frequency, WorkloadTransaction Transaction)[] _steps;
    private readonly WorkloadTransaction[] _cycle;
    private readonly int _batchSize;
    private readonly int _delayMs;

    public FlightsClient(FlightsRun run, Random random, TimeProvider time)
    {
        _run = run;
        _random = random;

        // A transaction consumes a varying number of random values, depending on the data and on retries. The
        // transaction mix has its own generator so that it stays reproducible.
        _mixRandom = new Random(random.Next());
        _time = time;
        _batchSize = run.Arguments.GetInt(FlightsArguments.BatchSize);
        _delayMs = run.Arguments.GetInt(FlightsArguments.Delay);
        List<(int Frequency, WorkloadTransaction Transaction)> steps =
        [
            CreateUpdateStep("schedule", FlightsArguments.ScheduleFrequency, run.Statements.UpdateSchedule),
            CreateUpdateStep("status", FlightsArguments.StatusFrequency, run.Statements.UpdateStatus),
            CreateUpdateStep("inventory", FlightsArguments.InventoryFrequency, run.Statements.UpdateInventory),
            CreateUpdateStep("price", FlightsArguments.PriceFrequency, run.Statements.UpdatePrice),
        ];
        if (run.IdCache is not null)
        {
            // Interactions with frequency 0 are removed from the cycle, so that they do not appear in the results.
            var isPointLookup = run.Arguments.IsSet(FlightsArguments.PointLookup);
            FlightsInteractions interactions = new(run.IdCache, run.Statements, isPointLookup, random, time);
            steps.AddRange(
                ((int Frequency, WorkloadTransaction Transaction)[])
                    [
                        (
                            run.Arguments.GetInt(FlightsArguments.GenerateFrequency),
                            new("generate", interactions.GenerateAsync, Isolation: run.Statements.Isolation)
                        ),
                        (
                            run.Arguments.GetInt(FlightsArguments.UpdateFrequency),
                            new(
                                "update",
                                interactions.UpdateAsync,
                                IsExplicit: true,
                                Isolation: run.Statements.Isolation
                            )
                        ),
                        (
                            run.Arguments.GetInt(FlightsArguments.LookupFrequency),
                            new("lookup", interactions.LookupAsync, Isolation: run.Statements.Isolation)
                        ),
                        (
                            run.Arguments.GetInt(FlightsArguments.SearchFrequency),
                            new("search", interactions.SearchAsync, Isolation: run.Statements.Isolation)
                        ),
                    ]
            );
            steps.RemoveAll(s => s.Frequency == 0 && FlightsWorkload.Interactions.ContainsKey(s.Transaction.Name));
        }

        _steps = [.. steps];
        _cycle = new WorkloadTransaction[_steps.Length];
    }

    public async ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
    {
        if (_delayMs > 0)
            await _time.DelayAsync(ThinkTime.Next(_delayMs, _mixRandom), stop);
        for (var i = 0; i < _steps.Length; i++)
        {
            var transaction = _steps[i].Transaction;
            _cycle[i] = _mixRandom.Next(100) < _steps[i].Frequency ? transaction : transaction with { RunAsync = null };
        }

        return _cycle;
    }

    private (int Frequency, WorkloadTransaction Transaction) CreateUpdateStep(
        string name,
        string frequencyArgument,
        Statement update
    ) =>
        (
            _run.Arguments.GetInt(frequencyArgument),
            new WorkloadTransaction(
                name,
                (connection, cancellation) => UpdateBatchAsync(connection, update, cancellation),
                Isolation: _run.Statements.Isolation
            )
        );

    private async Task UpdateBatchAsync(WorkloadConnection connection, Statement update, CancellationToken cancellation)
    {
        var select = await connection.GetCommandAsync(_run.Statements.SelectFlights, cancellation);
        select.SetParameter<long>(0, _batchSize).SetParameter(1, _random.NextInt64(Math.Max(1, _run.FlightCount / 10)));
        var ids = await select.ReadIdsAsync(cancellation);
        var command = await connection.GetCommandAsync(update, cancellation);
        await command.SetParameter(0, ids).ExecuteNonQueryAsync(cancellation);
    }
}
