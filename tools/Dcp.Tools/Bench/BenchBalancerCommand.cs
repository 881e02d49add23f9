using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Balancer;
using Dcp.Cli;
using Dcp.Cli.Commands;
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
        BenchVerb<BalancerOptions> verb = new(
            "balancer",
            "Compare dcp with HAProxy: passthrough, connections, the death of a target, and the whole front."
        );
        verb.Numbers("--clients", [16, 200], "Numbers of pgbench clients, one series each", (o, v) =>
            o with
            {
                Clients = v,
            }
        );
        var parts = BalancerOptions.All;
        verb.Words("--parts", parts, parts, "What to measure", (o, v) => o with { Parts = v });
        verb.Number("--rounds", 5, "Runs of each target, in alternating order.", (o, v) => o with { Rounds = v });
        verb.Number("--seconds", 5, "Length of one run.", (o, v) => o with { Seconds = v });
        verb.Number("--pool-size", 16, "Server connections of a front, all its poolers together.", (o, v) =>
            o with
            {
                Pool = v,
            }
        );
        verb.Number("--scale", 10, "pgbench's scale: 100,000 rows each.", (o, v) => o with { Scale = v });
        verb.Add(
            new Option<int>("--haproxy-threads")
            {
                Description = "HAProxy's nbthread; 0 leaves it to HAProxy.",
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
                return BenchCommand.ExitCodeOf(report.Passthrough.Concat(report.Front));
            }
        );
    }
}
