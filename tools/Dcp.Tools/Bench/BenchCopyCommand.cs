using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Copy;
using Dcp.Cli;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench copy</c>: copies large amounts of data in and out through dcp, through PgBouncer and directly.
/// </summary>
internal static class BenchCopyCommand
{
    internal static Command Create()
    {
        BenchCommandBuilder<CopyOptions> verb = new(
            "copy",
            "Compare COPY throughput and peak memory for dcp, PgBouncer and direct connections."
        );
        verb.AddNumber("--clients", 4, "Concurrent clients.", (o, v) => o with { Clients = v });
        verb.AddNumber("--megabytes", 100, "Megabytes copied per client.", (o, v) => o with { Megabytes = v });
        verb.AddNumber("--rounds", 5, "Runs per target, in alternating order.", (o, v) => o with { Rounds = v });
        return verb.Create(
            async (options, run) => await new CopyRunner(options, run).RunAsync(),
            BenchJson.Default.CopyReport,
            PrintReport
        );
    }

    private static int PrintReport(CopyReport report)
    {
        Console.WriteLine(report.Machine);
        Console.WriteLine(
            $"{report.Clients} concurrent clients, {report.Megabytes} MB each, {report.Rounds} rounds; median (range)"
        );
        foreach (var series in report.Series)
        {
            var samples = series.Samples;
            var poolerCostText = samples[0].CpuMicroseconds is null
                ? ""
                : $", CPU {Spread.From(samples, sample => sample.CpuMicroseconds!.Value).Format("0")} µs per MB"
                    + $", memory rose by {Spread.From(samples, sample => sample.PeakBytes!.Value / 1e6).Format("0.0")} MB";
            Console.WriteLine(
                $"{series.Direction}: {series.Version}: {Spread.From(samples, sample => sample.MegabytesPerSecond).Format("0")} MB/s{poolerCostText}"
            );
        }

        foreach (var direction in report.Series.GroupBy(series => series.Direction))
        {
            var dcp = direction.First(series => series.Target == BenchOptions.Dcp);
            var pgbouncer = direction.First(series => series.Target == BenchOptions.PgBouncer);
            (CopySample Dcp, CopySample PgBouncer)[] pairs = [.. dcp.Samples.Zip(pgbouncer.Samples)];
            Console.WriteLine(
                $"dcp / pgbouncer, {direction.Key}: CPU {Spread.From(pairs, pair => pair.Dcp.CpuMicroseconds!.Value / pair.PgBouncer.CpuMicroseconds!.Value).Format("0.00")}, "
                    + $"throughput {Spread.From(pairs, pair => pair.Dcp.MegabytesPerSecond / pair.PgBouncer.MegabytesPerSecond).Format("0.00")}"
            );
        }

        return ExitCode.Success;
    }
}
