using Spectre.Console;

namespace Dcp.Bench;

/// <summary>Prints the results of a benchmark.</summary>
internal static class BenchTable
{
    private const int MainMetricCount = 3;

    /// <summary>The last three are shown only with <see cref="BenchOptions.Latency"/>.</summary>
    private static readonly (string Heading, Func<BenchSample, double?> Value, string Format)[] s_metrics =
    [
        ("transactions/s", sample => sample.TransactionsPerSecond, "N0"),
        ("CPU µs/transaction", sample => sample.CpuMicroseconds, "0.0"),
        ("latency ms", sample => sample.LatencyAverage, "0.000"),
        ("p50 ms", sample => sample.LatencyP50, "0.000"),
        ("p99 ms", sample => sample.LatencyP99, "0.000"),
        ("longest ms", sample => sample.LatencyMax, "0.000"),
    ];

    public static void Write(IAnsiConsole console, BenchReport report)
    {
        WriteConditions(console, report.Machine, report.Targets);
        var options = report.Options;
        var workloadText = options.Works is [var workload] ? workload : $"{options.Works.Count} workloads";
        console.WriteLine(
            $"{(options.HasOnlyLogins ? "logins only" : $"pgbench, {workloadText}, scale {options.Scale}")}, "
                + $"{options.Rounds} rounds of {options.Seconds} s, pool {options.Pool}, transaction pooling, "
                + $"auth {options.Auth}{(options.Tls ? ", TLS to the pooler" : "")}"
                + $"{(options.ServerTls ? ", TLS to the database" : "")}"
                + $"{(options.Connect ? ", a new connection per transaction" : "")}"
                + (options.Delay is { } delay ? $", {delay} ms added to each round trip to the database" : "")
                + $"{(options.Rate is { } rate ? $", open loop at {rate} transactions/s" : "")}; median (range)"
        );
        if (options.Works.Count > 1)
            WorkloadsTable.Write(console, report.Series, report.Ratios);
        else
            WriteSeries(console, report.Series, report.Ratios, options.Latency);
    }

    internal static void WriteConditions(IAnsiConsole console, BenchMachine machine, IEnumerable<BenchTarget> targets)
    {
        console.WriteLine(machine.ToString());
        console.WriteLine(string.Join("; ", targets.Select(target => target.Version)));
    }

    /// <summary>Prints a row for each series, then the ratios, then the errors of aborted series.</summary>
    /// <param name="title">The table's title; null if the series cover several modes.</param>
    internal static void WriteSeries(
        IAnsiConsole console,
        IReadOnlyList<BenchSeries> series,
        IReadOnlyList<BenchRatio> ratios,
        bool showsPercentiles = false,
        string? title = null
    )
    {
        Table table = new() { Border = TableBorder.Simple, Title = title is null ? null : new TableTitle(title) };
        var metrics = showsPercentiles ? s_metrics : s_metrics[..MainMetricCount];
        if (title is null)
            table.AddColumn("mode");
        table.AddColumn("clients").AddColumn("target");
        foreach (var (heading, _, _) in metrics)
            table.AddColumn(heading);
        table.AddColumn("failed");
        foreach (var column in table.Columns.Take(table.Columns.Count - 1 - metrics.Length + MainMetricCount))
            column.NoWrap = true;
        foreach (var item in series)
        {
            string[] cells =
            [
                item.Mode,
                $"{item.Clients}",
                item.Target,
                .. metrics.Select(metric => FormatSpread(item, metric.Value, metric.Format)),
                item.Error is null ? $"{item.Samples.Sum(sample => sample.Failed)}" : "ended",
            ];
            table.AddRow([.. cells.Skip(title is null ? 0 : 1).Select(Markup.Escape)]);
        }

        console.Write(table);
        foreach (var ratio in ratios)
        {
            console.WriteLine(
                $"dcp / {ratio.Peer}, {Describe(ratio.Mode, ratio.Clients)}: CPU per transaction {ratio.Cpu.Format("0.00")}, "
                    + $"throughput {ratio.Throughput.Format("0.00")}"
                    + (ratio.TotalCpu is { } total ? $", CPU with the database's {total.Format("0.00")}" : "")
            );
        }

        foreach (var item in series.Where(item => item.Error is not null))
            console.WriteLine($"{item.Target}, {Describe(item.Mode, item.Clients)}: {item.Error}");

        string Describe(string mode, int clients) => $"{(title is null ? $"{mode}, " : "")}{clients} clients";
    }

    private static string FormatSpread(BenchSeries series, Func<BenchSample, double?> value, string format)
    {
        double[] values = [.. series.Samples.Select(value).OfType<double>()];
        return values.Length == 0 ? "-" : Spread.From(values).Format(format);
    }
}
