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
            new ImportCase("frontends with a backend each", 100 / part, ImportCase.Proxies),
            new ImportCase("servers of one listen", 100 / part, ImportCase.Servers),
        ];
        List<GrowthRow> rows = [];
        foreach (var one in cases)
            rows.AddRange(await MeasureAsync(one));
        return new GrowthReport(run.Started, run.Machine, rows);
    }

    private async Task<IEnumerable<GrowthRow>> MeasureAsync(IGrowthCase one)
    {
        List<double[]> found = [];
        foreach (var size in Factors.Select(factor => one.Size * factor))
        {
            found.Add(await one.MeasureAsync(size, run.Cancellation));
            foreach (var (what, figure) in one.Figures.Zip(found[^1]))
                run.Report($"{what}, {size:N0}: {figure:0.#} ms");
        }

        return one.Figures.Select((what, i) => new GrowthRow(what, one.Size, [.. found.Select(figures => figures[i])]));
    }
}
