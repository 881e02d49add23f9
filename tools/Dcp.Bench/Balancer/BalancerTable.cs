using Spectre.Console;

namespace Dcp.Bench.Balancer;

/// <summary>Prints the results of the benchmark against HAProxy.</summary>
internal static class BalancerTable
{
    internal static void Write(IAnsiConsole console, BalancerReport report)
    {
        BenchTable.WriteConditions(console, report.Machine, report.Targets);
        var options = report.Options;
        console.WriteLine(
            $"{options.Rounds} rounds of {options.Seconds} s, scale {options.Scale}; "
                + $"HAProxy threads: {(options.HaproxyThreads > 0 ? $"{options.HaproxyThreads}" : "default")}; "
                + "median (range)"
        );
        if (report.Passthrough.Count > 0)
            BenchTable.WriteSeries(
                console,
                report.Passthrough,
                report.PassthroughRatios,
                title: "passthrough, pgbench -S"
            );
        foreach (var target in report.Connections.GroupBy(sample => sample.Target))
        {
            console.WriteLine(
                $"new connections: {target.Key}: {Spread.From(target, sample => sample.ConnectionsPerSecond).Format("N0")}/s, "
                    + $"CPU µs each {Spread.From(target, sample => sample.CpuMicroseconds).Format("0.0")}, failed {target.Sum(sample => sample.Failed)}"
            );
        }

        foreach (var outage in report.Outages)
            console.WriteLine($"a target dies: {outage}");
        if (report.Front.Count > 0)
            BenchTable.WriteSeries(
                console,
                report.Front,
                report.FrontRatios,
                title: $"the whole front, pgbench -S, pool {options.Pool}"
            );
    }
}
