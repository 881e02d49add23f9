using Dcp.Workload.Sampling;

namespace Dcp.Bench.Idle;

/// <summary>Restarts each pooler in every round, times its startup, and connects idle clients.</summary>
internal sealed class IdleRunner(BenchOptions options, BenchRun run)
{
    /// <summary>Gives the pooler time to free the memory used by the logins, if it ever does.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);

    private readonly ProcFiles _proc = new();

    public async Task<IdleReport> RunAsync()
    {
        var clients = options.Clients.Max();
        var samples = await run.CompareAsync(
            $"{clients} clients",
            options.Targets,
            options.Rounds,
            (name, _) => MeasureAsync(name, clients),
            hasWarmUpRound: false
        );
        return new IdleReport(
            run.Started,
            run.Machine,
            clients,
            options.Tls,
            options.Rounds,
            [.. options.Targets.Zip(samples, IdleSeries.From)]
        );
    }

    private async Task<IdleSample?> MeasureAsync(string name, int clientCount)
    {
        await using var environment = await BenchEnvironment.StartAsync(
            options with
            {
                Targets = [name],
            },
            run.Cancellation
        );
        var target = environment.Targets[0];

        // The first client triggers the creation of the pool and other one-time allocations.
        await using var firstClient = await OpenAsync(1);
        await Task.Delay(SettleTime, run.Cancellation);
        var baselineBytes = ReadMemory(target);
        await using var clients = await OpenAsync(clientCount);
        await Task.Delay(SettleTime, run.Cancellation);
        return new IdleSample(
            target.Version,
            target.StartMs ?? 0,
            baselineBytes,
            (ReadMemory(target) - baselineBytes) / clientCount
        );

        Task<BenchClients> OpenAsync(int connectionCount) =>
            BenchClients.OpenAsync(environment.Postgres, target.Port, connectionCount, options.Tls, run.Cancellation);
    }

    private double ReadMemory(BenchTarget target) =>
        _proc.ReadPssBytes(target.Pid!.Value)
        ?? throw new BenchException($"could not read the memory usage of {target.Name}");
}
