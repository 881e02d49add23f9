using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Measures each case at 1, 10 and 100 times its base size.</summary>
internal sealed class GrowthRunner(GrowthOptions options, BenchRun run)
{
    internal static readonly int[] Factors = [1, 10, 100];

    public async Task<GrowthReport> RunAsync()
    {
        run.Report("starting PostgreSQL");
        ScratchPostgresOptions settings = new() { Durable = false, SharedBuffersMb = 32 };
        await using var postgres = await ScratchPostgres.StartAsync(settings, run.Cancellation);
        var part = options.IsQuick ? 10 : 1;
        IGrowthCase[] cases =
        [
            new FallbackCase(postgres, 50 / part),
            new ConfigCase(100 / part),
            new PipelineCase(postgres, Pipeline.Queries, 1000 / part),
            new PipelineCase(postgres, Pipeline.Parses, 1000 / part),
            new ImportCase("frontends with a backend each", 100 / part, ImportCase.GenerateProxies),
            new ImportCase("servers of one listen", 100 / part, ImportCase.GenerateServers),
        ];
        List<GrowthRow> rows = [];
        foreach (var growthCase in cases)
            rows.AddRange(await MeasureAsync(growthCase));
        return new GrowthReport(run.Started, run.Machine, rows);
    }

    private async Task<IEnumerable<GrowthRow>> MeasureAsync(IGrowthCase growthCase)
    {
        List<double[]> results = [];
        foreach (var size in Factors.Select(factor => growthCase.BaseSize * factor))
        {
            results.Add(await growthCase.MeasureAsync(size, run.Cancellation));
            foreach (var (metric, metricIndex) in growthCase.MetricNames.Zip(results[^1]))
                run.Report($"{metric}, {size:N0}: {metricIndex:0.#} ms");
        }

        return growthCase.MetricNames.Select(
            (metric, i) => new GrowthRow(metric, growthCase.BaseSize, [.. results.Select(values => values[i])])
        );
    }
}
