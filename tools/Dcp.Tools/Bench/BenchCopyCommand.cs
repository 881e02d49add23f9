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
        verb.Add(BenchCommand.PeerOption(), (o, v) => o with { Peers = [.. v.Select(PeerTemplate.Read)] });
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

        foreach (
            var peer in report.Series.Where(series => series.Target is not (BenchOptions.Dcp or BenchOptions.Direct))
        )
        {
            var dcp = report.Series.First(series =>
                (series.Target, series.Direction) == (BenchOptions.Dcp, peer.Direction)
            );
            (CopySample Dcp, CopySample Peer)[] pairs = [.. dcp.Samples.Zip(peer.Samples)];
            Console.WriteLine(
                $"dcp / {peer.Target}, {peer.Direction}: CPU {Spread.From(pairs, pair => pair.Dcp.CpuMicroseconds!.Value / pair.Peer.CpuMicroseconds!.Value).Format("0.00")}, "
                    + $"throughput {Spread.From(pairs, pair => pair.Dcp.MegabytesPerSecond / pair.Peer.MegabytesPerSecond).Format("0.00")}"
            );
        }

        return ExitCode.Success;
    }
}
