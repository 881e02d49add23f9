namespace Dcp.Bench.Copy;

/// <summary>Measures COPY TO and COPY FROM through each target.</summary>
internal sealed class CopyRunner(CopyOptions options, BenchRun run)
{
    public async Task<CopyReport> RunAsync()
    {
        run.ReportProgress("starting PostgreSQL and the poolers");
        BenchOptions benchOptions = new()
        {
            Clients = [options.Clients],
            Targets = [BenchOptions.Direct, BenchOptions.PgBouncer, BenchOptions.Dcp],
            Peers = options.Peers,
            Pool = options.Clients,
        };
        await using var environment = await BenchEnvironment.StartAsync(benchOptions, run.Cancellation);
        CopyClients clients = new(environment.Postgres, options.Clients, options.Megabytes, run.Cancellation);
        await clients.PrepareAsync();
        return new CopyReport(
            run.Started,
            run.Machine,
            options.Clients,
            options.Megabytes,
            options.Rounds,
            [
                .. await CompareAsync("out", environment.Targets, clients.CopyOutAsync),
                .. await CompareAsync("in", environment.Targets, clients.CopyInAsync),
            ]
        );
    }

    private async Task<IEnumerable<CopySeries>> CompareAsync(
        string direction,
        IReadOnlyList<BenchTarget> targets,
        Func<int, Task<TimeSpan>> copyAsync
    )
    {
        var totalMegabytes = (double)options.Clients * options.Megabytes;
        var samples = await run.CompareAsync(direction, targets, options.Rounds, (target, _) => MeasureAsync(target));
        return targets.Zip(samples, (target, rounds) => new CopySeries(direction, target.Name, target.Version, rounds));

        async Task<CopySample?> MeasureAsync(BenchTarget target)
        {
            var (memoryBefore, cpu) = (target.Pid is { } pid ? PeakMemory.Reset(pid) : 0, target.ReadCpuMicroseconds());
            var elapsed = await copyAsync(target.Port);
            cpu = target.ReadCpuMicroseconds() - cpu;
            var speed = totalMegabytes / elapsed.TotalSeconds;
            return target.Pid is { } poolerPid
                ? new CopySample(speed, cpu / totalMegabytes, PeakMemory.Read(poolerPid) - memoryBefore)
                : new CopySample(speed, null, null);
        }
    }
}
