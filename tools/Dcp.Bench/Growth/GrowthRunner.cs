using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Measures each case at 1, 10 and 100 times its base size.</summary>
internal sealed class GrowthRunner(GrowthOptions options, BenchRun run)
{
    internal static readonly int[] SizeFactors = [1, 10, 100];

    public async Task<GrowthReport> RunAsync()
    {
        run.ReportProgress("starting PostgreSQL");
        ScratchPostgresOptions settings = new() { Durable = false, SharedBuffersMb = 32 };
        await using var postgres = await ScratchPostgres.StartAsync(settings, run.Cancellation);
        var sizeDivisor = options.IsQuick ? 10 : 1;
        IGrowthCase[] cases =
        [
            new FallbackDatabaseCase(postgres, 50 / sizeDivisor),
            new ConfigCase(100 / sizeDivisor),
            new PipelineCase(postgres, PipelineKind.Queries, 1000 / sizeDivisor),
            new PipelineCase(postgres, PipelineKind.Parses, 1000 / sizeDivisor),
            new ImportCase("frontends with a backend each", 100 / sizeDivisor, ImportCase.GenerateProxies),
            new ImportCase("servers of one listen", 100 / sizeDivisor, ImportCase.GenerateServers),
        ];
        List<GrowthRow> rows = [];
        foreach (var growthCase in cases)
            rows.AddRange(await MeasureAsync(growthCase));
        return new GrowthReport(run.Started, run.Machine, rows);
    }

    private async Task<IEnumerable<GrowthRow>> MeasureAsync(IGrowthCase growthCase)
    {
        List<double[]> results = [];
        foreach (var size in SizeFactors.Select(factor => growthCase.BaseSize * factor))
        {
            results.Add(await growthCase.MeasureAsync(size, run.Cancellation));
            foreach (var (metric, milliseconds) in growthCase.MetricNames.Zip(results[^1]))
                run.ReportProgress($"{metric}, {size:N0}: {milliseconds:0.#} ms");
        }

        return growthCase.MetricNames.Select(
            (metric, i) => new GrowthRow(metric, growthCase.BaseSize, [.. results.Select(values => values[i])])
        );
    }
}
