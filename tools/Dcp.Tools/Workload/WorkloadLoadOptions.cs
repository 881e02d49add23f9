using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Terminal;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Metrics;

namespace Dcp.Tools.Workload;

/// <summary>The options for the load of a run, which <c>run</c> and <c>compare</c> share.</summary>
internal sealed class WorkloadLoadOptions
{
    private readonly OptionSet<RunOptions> _options = new();
    private readonly Option _warmUp;
    private readonly Argument<string> _name = new("workload")
    {
        Description = "Which workload; 'dcp workload list' lists them.",
    };
    private readonly Option<string> _port = new("--port", "-p")
    {
        Description =
            "Show the run to Prometheus at http://127.0.0.1:PORT/metrics, or on ADDRESS:PORT [default: nowhere].",
        HelpName = "port",
    };

    internal WorkloadLoadOptions()
    {
        Number<int>("--concurrency", "Connections, over all workers.", (o, v) => o with { Connections = v }, 1, "-c");
        Number<int>("--workers", "Worker processes.", (o, v) => o with { Workers = v }, 1);
        Number<long>(
            "--iterations",
            "Cycles, over all connections [default: no limit].",
            (o, v) => o with { Iterations = v },
            alias: "-i"
        );
        Seconds(
            "--duration",
            "Seconds after which no cycle begins [default: no limit].",
            (o, v) => o with { Duration = v },
            alias: "-d"
        );
        Number<double>(
            "--rate",
            "Cycles a second over all connections, latencies counted from when they are due [default: as many as there can be].",
            (o, v) => o with { Rate = v }
        );
        _warmUp = Seconds("--warmup", "Seconds whose cycles do not count.", (o, v) => o with { WarmUp = v });
        Text("--steps", "n,n", "Connections of one level after the other, as in 64,128,256, instead of -c.", (o, v) =>
            o with
            {
                Steps = WorkloadOptions.Steps(v),
            }
        );
        Seconds("--step-duration", "Seconds that each level runs, its warm-up not counted.", (o, v) =>
            o with
            {
                Duration = v,
            }
        );
        Text(
            "--schedule",
            "file",
            "File of phases, in which connections come and go: each line has connections, rate, ramp, minutes.",
            (o, v) => o with { Schedule = LoadSchedule.Read(v) }
        );
        AddConnections();
        AddWork();
    }

    internal void AddTo(Command command)
    {
        command.Arguments.Add(_name);
        _options.AddTo(command);
        command.Options.Add(_port);
    }

    /// <summary>Runs an action with an endpoint for Prometheus, if one is configured.</summary>
    internal async Task<int> ShowAsync(ParseResult parsed, Func<MetricsEndpoint?, Task<int>> run)
    {
        if (parsed.GetValue(_port) is not string port)
            return await run(null);
        await using var metrics = MetricsEndpoint.Listen(port);
        return await run(metrics);
    }

    /// <exception cref="WorkloadInputException">A value is not allowed, or the arguments are not
    /// JSON.</exception>
    internal RunOptions Read(ParseResult parsed, string uri) =>
        _options.Read(parsed, new RunOptions { Workload = parsed.GetRequiredValue(_name), Uri = uri });

    /// <summary>The command line sets a warm-up, perhaps to none.</summary>
    internal bool SetsWarmUp(ParseResult parsed) => parsed.GetResult(_warmUp) is { Implicit: false };

    private void AddConnections()
    {
        Seconds(
            "--ramp",
            "Seconds over which the connections start, evenly [default: all are opened before the first cycle].",
            (o, v) => o with { Ramp = v },
            alias: "-r"
        );
        Seconds(
            "--open-limit",
            "Seconds within which all connections have to be open.",
            (o, v) => o with { OpenLimit = v },
            300
        );
        Seconds(
            "--conn-duration",
            "Seconds until a connection is reopened, 20 % more or less [default: never].",
            (o, v) => o with { ConnectionLifetime = v },
            alias: "-k"
        );
    }

    private void AddWork()
    {
        Text("--args", "json", "Arguments of the workload: a JSON object, or a file with one.", (o, v) =>
            o with
            {
                Arguments = WorkloadOptions.ReadArguments(v),
            }
        );
        Text(
            "--app-name",
            "name",
            "application_name [default: the workload's name].",
            (o, v) => o with { ApplicationName = v },
            "-a"
        );
        _options.Flag("--no-autocommit", "Make each step of a cycle one explicit transaction.", o =>
            o with
            {
                Autocommit = false,
            }
        );
        _options.Flag("--no-prepare", "Use no prepared statements, for poolers that cannot take them.", o =>
            o with
            {
                Prepare = false,
            }
        );
        Number<int>(
            "--seed",
            "Where random numbers begin; runs with the same one do the same work [default: drawn].",
            (o, v) => o with { Seed = v }
        );
        Text("--title", "text", "What it is to show, as a heading in reports.", (o, v) => o with { Title = v });
    }

    private Option Number<TValue>(
        string name,
        string description,
        Func<RunOptions, TValue, RunOptions> set,
        TValue? value = null,
        string? alias = null,
        string valueName = "n"
    )
        where TValue : struct
    {
        Option<TValue?> option = new(name) { Description = description, HelpName = valueName };
        if (value is not null)
            option.DefaultValueFactory = _ => value;
        if (alias is not null)
            option.Aliases.Add(alias);
        return _options.Add(option, (options, given) => set(options, given!.Value));
    }

    private Option Seconds(
        string name,
        string description,
        Func<RunOptions, TimeSpan, RunOptions> set,
        double? value = null,
        string? alias = null
    ) =>
        Number(
            name,
            description,
            (options, seconds) => set(options, WorkloadOptions.Seconds(name, seconds)!.Value),
            value,
            alias,
            "s"
        );

    private void Text(
        string name,
        string valueName,
        string description,
        Func<RunOptions, string, RunOptions> set,
        params string[] aliases
    ) => _options.Add(new Option<string>(name, aliases) { Description = description, HelpName = valueName }, set);
}
