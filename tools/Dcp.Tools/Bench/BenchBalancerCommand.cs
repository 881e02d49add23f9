using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Balancer;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench balancer</c>: compares dcp with the distribution's HAProxy, and with HAProxy in front of two
/// PgBouncers.
/// </summary>
internal static class BenchBalancerCommand
{
    internal static Command Create()
    {
        BenchCommandBuilder<BalancerOptions> verb = new(
            "balancer",
            "Compare dcp with HAProxy: TCP passthrough, connection rate, host failure, and HAProxy with PgBouncer."
        );
        verb.AddNumbers("--clients", [16, 200], "pgbench client counts, one series each", (o, v) =>
            o with
            {
                Clients = v,
            }
        );
        var parts = BalancerOptions.AllParts;
        verb.AddChoices("--parts", parts, parts, "What to measure", (o, v) => o with { Parts = v });
        verb.AddNumber("--rounds", 5, "Runs per target, in alternating order.", (o, v) => o with { Rounds = v });
        verb.AddNumber("--seconds", 5, "Duration of each run.", (o, v) => o with { Seconds = v });
        verb.AddNumber("--pool-size", 16, "Total server connections across all poolers of a stack.", (o, v) =>
            o with
            {
                Pool = v,
            }
        );
        verb.AddNumber("--scale", 10, "pgbench scale factor (100,000 rows each).", (o, v) => o with { Scale = v });
        verb.Add(
            new Option<int>("--haproxy-threads")
            {
                Description = "HAProxy's nbthread; 0 uses HAProxy's default.",
                DefaultValueFactory = _ => 0,
            },
            (o, v) => o with { HaproxyThreads = v }
        );
        return verb.Create(
            async (options, run) => await new BalancerRunner(options, run).RunAsync(),
            BenchJson.Default.BalancerReport,
            report =>
            {
                BalancerTable.Write(AnsiConsole.Console, report);
                return BenchCommand.GetExitCode(report.Passthrough.Concat(report.Front));
            }
        );
    }
}
