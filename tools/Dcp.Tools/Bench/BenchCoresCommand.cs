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
    private static readonly int[] s_modelledReactors = [2, 4, 16, 64];

    internal static Command Create()
    {
        BenchVerb<CoresOptions> verb = new(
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
            "Query mode: simple (Query), extended (unnamed Parse, Bind, Describe, Execute, Sync) "
                + "or prepared (Bind, Execute, Sync of a named statement).",
            (o, v) => o with { Mode = v }
        );
        verb.AddNumber("--pool-size", 16, "Server connections in the pool.", (o, v) => o with { Pool = v });
        verb.AddNumber("--rounds", 7, "Runs per series, in alternating order.", (o, v) => o with { Rounds = v });
        verb.AddNumber("--seconds", 2, "Duration of each run.", (o, v) => o with { Seconds = v });
        verb.AddFlag("--pin", "Pin each event loop to one CPU.", o => o with { Pinned = true });
        verb.AddFlag("--lock", "Also measure how long the pool's lock is held. This adds some overhead.", o =>
            o with
            {
                Metered = true,
            }
        );
        verb.Add(
            new Option<double?>("--transaction")
            {
                Description =
                    "CPU microseconds per transaction, including system calls, from dcp bench. With --lock, used to "
                    + "predict scaling to 64 cores.",
                HelpName = "US",
            },
            (o, v) => o with { Transaction = v }
        );
        verb.AddNumber(
            "--transactions",
            null,
            "Only run N transactions on one event loop, to count instructions with valgrind --tool=cachegrind.",
            (o, v) => o with { Transactions = v }
        );
        return verb.Create(MeasureAsync, BenchJson.Default.CoresReport, Show);
    }

    private static async Task<CoresReport?> MeasureAsync(CoresOptions options, BenchRun run)
    {
        if (options.Transactions is not { } transactions)
            return await new CoresRunner(options, run).RunAsync();
        await CoresRunner.RunFixedCountAsync(options, transactions, run.Cancellation);
        Console.WriteLine($"{transactions} transactions");
        return null;
    }

    private static int Show(CoresReport report)
    {
        Console.WriteLine(report.Machine);
        Console.WriteLine(
            $"{report.Mode}, one pool of {report.Pool}, {report.Rounds} rounds of {report.Seconds} s{(report.Pinned ? ", pinned" : "")}; median (range)"
        );
        foreach (var group in report.Series.GroupBy(series => series.Clients))
        {
            var first = group.First();
            foreach (var series in group)
            {
                Console.WriteLine(
                    $"{series.Clients} clients, {series.Reactors} event loop{(series.Reactors == 1 ? "" : "s")}: "
                        + $"{Summarize(series, sample => sample.PerSecond).Format("0")} tx/s, "
                        + $"{Summarize(series, Cost).Format("0.000")} us of CPU each, "
                        + $"{Summarize(series, sample => sample.BusyCores).Format("0.00")} cores used, "
                        + $"{Summarize(series, sample => sample.Moves).Format("0.000")} migrations and "
                        + $"{Summarize(series, sample => sample.Allocated).Format("0.0")} bytes per transaction"
                );
                if (report.Metered)
                {
                    Console.WriteLine(
                        $"  lock: acquired {Summarize(series, sample => sample.Holds).Format("0.00")} times per transaction, "
                            + $"held {Summarize(series, sample => sample.HoldMean).Format("0")} ns on average, "
                            + $"p50 {Summarize(series, sample => sample.HoldP50).Format("0")}, p99 {Summarize(series, sample => sample.HoldP99).Format("0")}, "
                            + $"max {Summarize(series, sample => sample.HoldMax).Format("0")}; "
                            + $"contended {Summarize(series, sample => sample.Contended).Format("0.0000")}"
                    );
                }

                if (series == first)
                    continue;
                var wall = Spread.From(
                    series.Samples.Zip(first.Samples, (more, one) => more.PerSecond / one.PerSecond)
                );
                var work = Spread.From(
                    series.Samples.Zip(first.Samples, (more, one) =>
                        more.PerCpuSecond / one.PerCpuSecond * series.Reactors / first.Reactors
                    )
                );
                Console.WriteLine(
                    $"  {series.Reactors} vs. {first.Reactors}: throughput {wall.Format("0.00")}; with one core per "
                        + $"event loop {work.Format("0.00")}"
                );
                if (report.Metered && first.Reactors == 1 && series.Reactors == 2)
                    PrintModel(first, series, report.Transaction);
            }
        }

        return ExitCode.Success;
    }

    private static void PrintModel(CoresSeries oneReactor, CoresSeries twoReactors, double? transaction)
    {
        var work = Summarize(oneReactor, Cost).Median;
        var hold = Summarize(twoReactors, sample => sample.Holds * sample.HoldMean / 1e3).Median;
        var shared = Math.Max(0, Summarize(twoReactors, Cost).Median - work);
        foreach (var totalCost in (double[])[work, .. transaction is { } cost ? [cost] : Array.Empty<double>()])
        {
            CoresModel model = new(totalCost, shared, hold);
            Console.WriteLine(
                $"  model for {totalCost:0.00} us per transaction ({hold:0.000} us locked, {shared:0.000} us extra if "
                    + $"shared): {string.Join(", ", s_modelledReactors.Select(n => $"{n} cores {model.Speedup(n):0.0}"))}"
            );
        }
    }

    private static double Cost(CoresSample sample) => 1e6 / sample.PerCpuSecond;

    private static Spread Summarize(CoresSeries series, Func<CoresSample, double> selector) =>
        Spread.From(series.Samples.Select(selector));
}
