using System.CommandLine;
using Dcp.Bench;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench</c>: compares dcp with the distribution's PgBouncer and with no pooler, on a database of its own. Speed
/// is only measured here and never in a test, whose result would depend on the load of the machine.
/// </summary>
internal static class BenchCommand
{
    private static readonly string[] s_targets = [BenchOptions.Direct, BenchOptions.PgBouncer, BenchOptions.Dcp];

    internal static Command Create()
    {
        BenchVerb<BenchOptions> verb = new(
            "bench",
            "Compare dcp with PgBouncer and with no pooler, by pgbench, on a scratch database."
        );
        AddRuns(verb);
        AddConnections(verb);
        var command = verb.Create(
            async (options, run) => await new BenchRunner(options, run).RunAsync(),
            BenchJson.Default.BenchReport,
            report =>
            {
                BenchTable.Write(AnsiConsole.Console, report);
                return ExitCodeOf(report.Series);
            }
        );
        command.Subcommands.Add(BenchBalancerCommand.Create());
        command.Subcommands.Add(BenchCopyCommand.Create());
        command.Subcommands.Add(BenchCoresCommand.Create());
        command.Subcommands.Add(BenchGrowthCommand.Create());
        command.Subcommands.Add(BenchIdleCommand.Create());
        command.Subcommands.Add(BenchOverloadCommand.Create());
        return command;
    }

    internal static int ExitCodeOf(IEnumerable<BenchSeries> series) =>
        series.Any(one => one.Error is not null) ? ExitCode.OutsideFailed : ExitCode.Done;

    internal static Option<string?> PgBouncerOption() =>
        new("--pgbouncer")
        {
            Description = "The program to measure as PgBouncer, in place of the one that is installed.",
            HelpName = "PATH",
        };

    private static void AddRuns(BenchVerb<BenchOptions> verb)
    {
        verb.Numbers("--clients", [16, 200], "Numbers of clients, one series each", (o, v) => o with { Clients = v });
        string[] modes = ["simple", "extended", "prepared"];
        verb.Words("--mode", ["simple"], modes, "pgbench's protocol modes, except for habits", (o, v) =>
            o with
            {
                Modes = v,
            }
        );
        string[] targets = [.. s_targets, BenchOptions.DcpByOpenSsl];
        verb.Words("--targets", s_targets, targets, "What to compare", (o, v) => o with { Targets = v });
        verb.Number("--rounds", 5, "Runs of each target, in alternating order.", (o, v) => o with { Rounds = v });
        verb.Number("--seconds", 5, "Length of one run.", (o, v) => o with { Seconds = v });
        verb.Number("--pool-size", 16, "Server connections of each pooler.", (o, v) => o with { Pool = v });
        verb.Number("--scale", 10, "pgbench's scale: 100,000 rows each.", (o, v) => o with { Scale = v });
        verb.Words(
            "--work",
            [BenchWork.Select],
            BenchWork.Names,
            "What a transaction does: select (pgbench -S), rows (a result of 10 MB), or what it leaves in the session: "
                + "set (SET and RESET), discard (DISCARD ALL), function (one that sets a tenant). "
                + "login: no transaction, but a client that logs in and leaves. "
                + "habits: all works listed after it, which send what common drivers and frameworks send, each in its "
                + "own mode. Several works give one table of ratios",
            (o, v) => o with { Works = BenchWork.Expand(v) }
        );
    }

    private static void AddConnections(BenchVerb<BenchOptions> verb)
    {
        verb.Flag("--connect", "A new connection for each transaction: logins are measured.", o =>
            o with
            {
                Connect = true,
            }
        );
        verb.Number(
            "--rate",
            null,
            "Open loop: so many transactions are begun a second, whatever the answers do; with percentiles.",
            (o, v) => o with { Rate = v, Latency = true }
        );
        verb.Number(
            "--delay",
            null,
            "Milliseconds that a relay adds to each round trip to the database, for all targets.",
            (o, v) => o with { Delay = v }
        );
        verb.Flag("--tls", "TLS between pgbench and the poolers.", o => o with { Tls = true });
        verb.Flag("--server-tls", "TLS between PgBouncer or dcp and the database.", o => o with { ServerTls = true });
        verb.Add(PgBouncerOption(), (o, v) => o with { PgBouncerPath = v });
        verb.Add(
            new Option<string[]>("--peer")
            {
                Description = "Measure another pooler too, by a template; bench/peers has some.",
                HelpName = "FILE",
                DefaultValueFactory = _ => [],
            },
            (o, v) => o with { Peers = [.. v.Select(PeerTemplate.Read)] }
        );
        verb.Word("--auth", ["trust", "scram-sha-256"], "How clients log in at the poolers.", (o, v) =>
            o with
            {
                Auth = v,
            }
        );
        verb.Flag("--latency", "Percentiles too; pgbench then logs each transaction.", o => o with { Latency = true });
    }
}
