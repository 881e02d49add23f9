namespace Dcp.Bench;

/// <summary>Runs pgbench against every target, for each workload, mode and client count.</summary>
internal sealed class BenchRunner(BenchOptions options, BenchRun run)
{
    private const int MaxWarmUpSeconds = 2;

    public async Task<BenchReport> RunAsync()
    {
        run.ReportProgress("starting PostgreSQL and the poolers");
        await using var environment = await BenchEnvironment.StartAsync(options, run.Cancellation);
        if (!options.HasOnlyLogins)
            run.ReportProgress($"loading {options.Scale * 100_000:N0} rows");
        Pgbench pgbench = new(environment.Postgres, options, run.Cancellation);
        await pgbench.InitializeAsync();
        var series = await CompareAsync(pgbench, environment.Targets);
        return new BenchReport(
            run.Started,
            run.Machine,
            options,
            environment.Targets,
            series,
            BenchRatio.CompareAll(series)
        );
    }

    internal async Task<IReadOnlyList<BenchSeries>> CompareAsync(Pgbench pgbench, IReadOnlyList<BenchTarget> targets)
    {
        List<BenchSeries> series = [];
        foreach (var workload in options.Works)
        {
            foreach (var mode in BenchWorkloads.GetModes(workload, options.Modes))
            {
                foreach (var clients in options.Clients)
                    series.AddRange(await CompareAsync(pgbench, targets, workload, mode, clients));
            }
        }

        return series;
    }

    private async Task<IEnumerable<BenchSeries>> CompareAsync(
        Pgbench pgbench,
        IReadOnlyList<BenchTarget> targets,
        string workload,
        string mode,
        int clients
    )
    {
        Dictionary<string, string> errors = [];
        var title = $"{(options.Works.Count > 1 ? $"{workload}, " : "")}{mode}, {clients} clients";
        var samples = await run.CompareAsync(title, targets, options.Rounds, MeasureAsync);
        return targets.Select(
            (target, i) =>
                new BenchSeries(mode, clients, target.Name, samples[i], errors.GetValueOrDefault(target.Name), workload)
        );

        async Task<BenchSample?> MeasureAsync(BenchTarget target, int round)
        {
            if (errors.ContainsKey(target.Name))
                return null;
            var isWarmUp = round == 0;
            var seconds = isWarmUp ? Math.Min(MaxWarmUpSeconds, options.Seconds) : options.Seconds;
            try
            {
                return await pgbench.RunAsync(target, workload, mode, clients, seconds, options.Latency && !isWarmUp);
            }
            catch (BenchException e)
            {
                run.ReportProgress($"{title}: {target}: {e.Message}");
                if (!isWarmUp)
                    errors[target.Name] = e.Message;
                return null;
            }
        }
    }
}
