using System.CommandLine;
using Dcp.Bench;
using Dcp.Cli;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench</c>: compares dcp with the distribution's PgBouncer and with direct connections, on a temporary
/// database. Speed is measured here rather than in tests, whose results would depend on the machine's load.
/// </summary>
internal static class BenchCommand
{
    private static readonly string[] s_targets = [BenchOptions.Direct, BenchOptions.PgBouncer, BenchOptions.Dcp];

    internal static Command Create()
    {
        BenchCommandBuilder<BenchOptions> verb = new(
            "bench",
            "Benchmark dcp against PgBouncer and direct connections. Uses pgbench and a temporary database."
        );
        AddRunOptions(verb);
        AddConnectionOptions(verb);
        var command = verb.Create(
            async (options, run) => await new BenchRunner(options, run).RunAsync(),
            BenchJson.Default.BenchReport,
            report =>
            {
                BenchTable.Write(AnsiConsole.Console, report);
                return GetExitCode(report.Series);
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

    internal static int GetExitCode(IEnumerable<BenchSeries> series) =>
        series.Any(item => item.Error is not null) ? ExitCode.ExternalFailure : ExitCode.Success;

    internal static Option<string?> PgBouncerOption() =>
        new("--pgbouncer") { Description = "PgBouncer binary to use instead of the installed one.", HelpName = "PATH" };

    internal static Option<string[]> PeerOption() =>
        new("--peer")
        {
            Description = "Also measure the pooler that this template describes. See bench/peers for examples.",
            HelpName = "FILE",
            DefaultValueFactory = _ => [],
        };

    private static void AddRunOptions(BenchCommandBuilder<BenchOptions> verb)
    {
        verb.AddNumbers("--clients", [16, 200], "Client counts, one series each", (o, v) => o with { Clients = v });
        string[] modes = ["simple", "extended", "prepared"];
        verb.AddChoices("--mode", ["simple"], modes, "pgbench query modes (ignored by --work habits)", (o, v) =>
            o with
            {
                Modes = v,
            }
        );
        string[] targets = [.. s_targets, BenchOptions.DcpWithOpenSsl];
        verb.AddChoices("--targets", s_targets, targets, "What to compare", (o, v) => o with { Targets = v });
        verb.AddNumber("--rounds", 5, "Runs per target, in alternating order.", (o, v) => o with { Rounds = v });
        verb.AddNumber("--seconds", 5, "Duration of each run.", (o, v) => o with { Seconds = v });
        verb.AddNumber("--pool-size", 16, "Server connections per pooler.", (o, v) => o with { Pool = v });
        verb.AddNumber("--scale", 10, "pgbench scale factor (100,000 rows each).", (o, v) => o with { Scale = v });
        verb.AddChoices(
            "--work",
            [BenchWorkloads.Select],
            BenchWorkloads.Names,
            "Transaction types. select is pgbench -S, and rows returns 10 MB. Three types change session state: "
                + "set (SET and RESET), discard (DISCARD ALL) and function (sets a tenant). "
                + "login only connects and disconnects. "
                + "habits selects all types listed after it, which imitate common drivers and frameworks, each in its "
                + "own query mode. Multiple types produce one table of ratios. Choices",
            (o, v) => o with { Works = BenchWorkloads.Expand(v) }
        );
    }

    private static void AddConnectionOptions(BenchCommandBuilder<BenchOptions> verb)
    {
        verb.AddFlag("--connect", "Open a new connection for each transaction, to measure logins.", o =>
            o with
            {
                Connect = true,
            }
        );
        verb.AddNumber(
            "--rate",
            null,
            "Start N transactions per second regardless of response times (open loop). Implies --latency.",
            (o, v) => o with { Rate = v, Latency = true }
        );
        verb.AddNumber(
            "--delay",
            null,
            "Add N milliseconds to each round trip to the database, for all targets.",
            (o, v) => o with { Delay = v }
        );
        verb.AddFlag("--tls", "Use TLS between pgbench and the poolers.", o => o with { Tls = true });
        verb.AddFlag("--server-tls", "Use TLS between the poolers and the database.", o => o with { ServerTls = true });
        verb.Add(PgBouncerOption(), (o, v) => o with { PgBouncerPath = v });
        verb.Add(PeerOption(), (o, v) => o with { Peers = [.. v.Select(PeerTemplate.Read)] });
        verb.AddChoice("--auth", ["trust", "scram-sha-256"], "Client authentication method.", (o, v) =>
            o with
            {
                Auth = v,
            }
        );
        verb.AddFlag("--latency", "Report percentiles by logging each transaction.", o => o with { Latency = true });
    }
}
