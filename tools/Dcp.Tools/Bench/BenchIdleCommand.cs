using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Idle;
using Dcp.Cli;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench idle</c>: measures the time to the first accepted connection, and the memory used by idle clients.
/// </summary>
internal static class BenchIdleCommand
{
    internal static Command Create()
    {
        BenchCommandBuilder<BenchOptions> verb = new(
            "idle",
            "Compare dcp's and PgBouncer's startup time and memory per client."
        );
        string[] defaultTargets = [BenchOptions.PgBouncer, BenchOptions.Dcp];
        string[] targets = [.. defaultTargets, BenchOptions.DcpWithOpenSsl];
        verb.AddChoices("--targets", defaultTargets, targets, "What to compare", (o, v) => o with { Targets = v });
        verb.AddNumber("--clients", 8000, "Number of idle clients.", (o, v) => o with { Clients = [v] });
        verb.AddNumber("--rounds", 3, "Runs, each with freshly started poolers.", (o, v) => o with { Rounds = v });
        verb.AddFlag("--tls", "Use TLS between the clients and the poolers.", o => o with { Tls = true });
        return verb.Create(
            async (options, run) => await new IdleRunner(options, run).RunAsync(),
            BenchJson.Default.IdleReport,
            PrintReport
        );
    }

    private static int PrintReport(IdleReport report)
    {
        Console.WriteLine(report.Machine);
        Console.WriteLine(
            $"{report.Clients} idle clients{(report.Tls ? " with TLS" : "")}, {report.Rounds} rounds; median (range)"
        );
        foreach (var series in report.Series)
        {
            Console.WriteLine(
                $"{series.Version}: first connection after {Spread.From(series.StartMs).Format("0")} ms, "
                    + $"{Spread.From(series.EmptyBytes, bytes => bytes / 1e6).Format("0.0")} MB without clients, "
                    + $"{Spread.From(series.ClientBytes, bytes => bytes / 1024).Format("0.00")} KiB per idle client"
            );
        }

        return ExitCode.Success;
    }
}
