namespace Dcp.Bench.Copy;

/// <summary>Measures COPY TO and COPY FROM through each target.</summary>
internal sealed class CopyRunner(CopyOptions options, BenchRun run)
{
    public async Task<CopyReport> RunAsync()
    {
        run.Report("starting PostgreSQL and the poolers");
        BenchOptions setup = new()
        {
            Clients = [options.Clients],
            Targets = [BenchOptions.Direct, BenchOptions.PgBouncer, BenchOptions.Dcp],
            Pool = options.Clients,
        };
        await using var peers = await BenchEnvironment.StartAsync(setup, run.Cancellation);
        CopyClients clients = new(peers.Postgres, options.Clients, options.Megabytes, run.Cancellation);
        await clients.PrepareAsync();
        return new CopyReport(
            run.Started,
            run.Machine,
            options.Clients,
            options.Megabytes,
            options.Rounds,
            [
                .. await CompareAsync("out", peers.Targets, clients.CopyOutAsync),
                .. await CompareAsync("in", peers.Targets, clients.CopyInAsync),
            ]
        );
    }

    private async Task<IEnumerable<CopySeries>> CompareAsync(
        string direction,
        IReadOnlyList<BenchTarget> targets,
        Func<int, Task<TimeSpan>> copyAsync
    )
    {
        var total = (double)options.Clients * options.Megabytes;
        var samples = await run.CompareAsync(direction, targets, options.Rounds, (target, _) => MeasureAsync(target));
        return targets.Zip(samples, (target, rounds) => new CopySeries(direction, target.Name, target.Version, rounds));

        async Task<CopySample?> MeasureAsync(BenchTarget target)
        {
            var (memory, cpu) = (target.Pid is { } pid ? PeakMemory.Reset(pid) : 0, target.ReadCpu());
            var elapsed = await copyAsync(target.Port);
            cpu = target.ReadCpu() - cpu;
            var speed = total / elapsed.TotalSeconds;
            return target.Pid is { } pooler
                ? new CopySample(speed, cpu / total, PeakMemory.Read(pooler) - memory)
                : new CopySample(speed, null, null);
        }
    }
}
