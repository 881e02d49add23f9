using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Cores;
using Dcp.Cli;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench cores</c>: runs one busy pool on one or more reactors, bypassing the kernel's network stack.
/// </summary>
internal static class BenchCoresCommand
{
    internal static Command Create()
    {
        BenchCommandBuilder<CoresOptions> verb = new(
            "cores",
            "Measure how one busy pool scales across cores, using an in-memory network."
        );
        verb.AddNumbers("--clients", [16, 200], "Client counts, one series each", (o, v) => o with { Clients = v });
        verb.AddNumbers("--reactors", [1, 2], "Event loop counts; the first is the baseline", (o, v) =>
            o with
            {
                Reactors = v,
            }
        );
        verb.AddChoice(
            "--mode",
            CoresRequests.Modes,
            "Query mode: simple (Query), extended (unnamed Parse, Bind, Describe, Execute, Sync), "
                + "prepared (Bind, Execute, Sync of a named statement), traced (a Query of 4 kB after a comment) "
                + "or rows (a Query with 4,000 rows).",
            (o, v) => o with { Mode = v }
        );
        verb.AddNumber("--pool-size", 16, "Server connections in the pool.", (o, v) => o with { PoolSize = v });
        verb.Add(
            new Option<string?>("--set")
            {
                Description = "Further settings, such as pool_mode=session,observe_traffic=1.",
                HelpName = "SETTINGS",
            },
            (o, v) => o with { Settings = v ?? "" }
        );
        verb.AddNumber("--rounds", 7, "Runs per series, in alternating order.", (o, v) => o with { Rounds = v });
        verb.AddNumber("--seconds", 2, "Duration of each run.", (o, v) => o with { Seconds = v });
        verb.AddFlag("--pin", "Pin each event loop to one CPU.", o => o with { PinsReactors = true });
        verb.AddNumber(
            "--transactions",
            null,
            "Only run N transactions on one event loop, to count instructions with valgrind --tool=cachegrind.",
            (o, v) => o with { FixedTransactionCount = v }
        );
        return verb.Create(MeasureAsync, BenchJson.Default.CoresReport, PrintReport);
    }

    private static async Task<CoresReport?> MeasureAsync(CoresOptions options, BenchRun run)
    {
        if (options.FixedTransactionCount is not { } transactions)
            return await new CoresRunner(options, run).RunAsync();
        await CoresRunner.RunFixedCountAsync(options, transactions, run.Cancellation);
        Console.WriteLine($"{transactions} transactions");
        return null;
    }

    private static int PrintReport(CoresReport report)
    {
        Console.WriteLine(report.Machine);
        Console.WriteLine(
            $"{report.Mode}, one pool of {report.Pool}, {report.Rounds} rounds of {report.Seconds} s{(report.Pinned ? ", pinned" : "")}; median (range)"
        );
        foreach (var group in report.Series.GroupBy(series => series.Clients))
        {
            var baseline = group.First();
            foreach (var series in group)
            {
                Console.WriteLine(
                    $"{series.Clients} clients, {series.Reactors} event loop{(series.Reactors == 1 ? "" : "s")}: "
                        + $"{Summarize(series, sample => sample.PerSecond).Format("0")} tx/s, "
                        + $"{Summarize(series, CpuMicroseconds).Format("0.000")} us of CPU each, "
                        + $"{Summarize(series, sample => sample.BusyCores).Format("0.00")} cores used, "
                        + $"{Summarize(series, sample => sample.Moves).Format("0.000")} migrations and "
                        + $"{Summarize(series, sample => sample.Allocated).Format("0.0")} bytes per transaction"
                );
                if (series == baseline)
                    continue;
                var wallSpeedup = Spread.From(
                    series.Samples.Zip(baseline.Samples, (sample, baselineSample) =>
                        sample.PerSecond / baselineSample.PerSecond
                    )
                );
                var cpuSpeedup = Spread.From(
                    series.Samples.Zip(baseline.Samples, (sample, baselineSample) =>
                        sample.PerCpuSecond / baselineSample.PerCpuSecond * series.Reactors / baseline.Reactors
                    )
                );
                Console.WriteLine(
                    $"  {series.Reactors} vs. {baseline.Reactors}: throughput {wallSpeedup.Format("0.00")}; with one core per "
                        + $"event loop {cpuSpeedup.Format("0.00")}"
                );
            }
        }

        return ExitCode.Success;
    }

    private static double CpuMicroseconds(CoresSample sample) => 1e6 / sample.PerCpuSecond;

    private static Spread Summarize(CoresSeries series, Func<CoresSample, double> selector) =>
        Spread.From(series.Samples.Select(selector));
}
