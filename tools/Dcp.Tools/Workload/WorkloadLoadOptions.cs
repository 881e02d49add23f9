using System.CommandLine;
using Dcp.Terminal;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Metrics;

namespace Dcp.Tools.Workload;

/// <summary>The load options shared by <c>run</c> and <c>compare</c>.</summary>
internal sealed class WorkloadLoadOptions
{
    private readonly OptionSet<RunOptions> _options = new();
    private readonly Option _warmUpOption;
    private readonly Argument<string> _workloadName = WorkloadOptions.CreateNameArgument();
    private readonly Option<string> _metricsPort = new("--port", "-p")
    {
        Description = "Serve Prometheus metrics at http://127.0.0.1:PORT/metrics, or on ADDRESS:PORT [default: off].",
        HelpName = "port",
    };

    internal WorkloadLoadOptions()
    {
        AddNumber<int>("--concurrency", "Total number of connections.", (o, v) => o with { Connections = v }, 1, "-c");
        AddNumber<int>("--workers", "Worker processes.", (o, v) => o with { Workers = v }, 1);
        AddNumber<long>(
            "--iterations",
            "Total cycles across all connections [default: no limit].",
            (o, v) => o with { Iterations = v },
            alias: "-i"
        );
        AddSeconds(
            "--duration",
            "Stop starting cycles after this many seconds [default: no limit].",
            (o, v) => o with { Duration = v },
            alias: "-d"
        );
        AddNumber<double>(
            "--rate",
            "Total cycles per second. Latency is measured from the scheduled start [default: no limit].",
            (o, v) => o with { Rate = v }
        );
        _warmUpOption = AddSeconds("--warmup", "Warm-up seconds, excluded from results.", (o, v) =>
            o with
            {
                WarmUp = v,
            }
        );
        AddText("--steps", "n,n", "Connection counts to step through instead of -c, such as 64,128,256.", (o, v) =>
            o with
            {
                Steps = WorkloadOptions.ParseSteps(v),
            }
        );
        AddSeconds("--step-duration", "Seconds per step, excluding warm-up.", (o, v) => o with { Duration = v });
        AddText(
            "--schedule",
            "file",
            "File with one load phase per line: connections, rate, ramp seconds, minutes. Or a dbworkload schedule.",
            (o, v) => o with { Schedule = LoadSchedule.Read(v) }
        );
        AddConnectionOptions();
        AddWorkloadOptions();
    }

    internal void AddTo(Command command)
    {
        command.Arguments.Add(_workloadName);
        _options.AddTo(command);
        command.Options.Add(_metricsPort);
    }

    /// <summary>Runs an action with a Prometheus endpoint, if one is configured.</summary>
    internal async Task<int> RunWithMetricsAsync(ParseResult parsed, Func<MetricsEndpoint?, Task<int>> run)
    {
        if (parsed.GetValue(_metricsPort) is not string port)
            return await run(null);
        await using var metrics = MetricsEndpoint.Listen(port);
        return await run(metrics);
    }

    /// <exception cref="BadInputException">A value is invalid, or the arguments are not JSON.</exception>
    internal RunOptions Read(ParseResult parsed, string uri) =>
        _options.Read(parsed, new RunOptions { Workload = parsed.GetRequiredValue(_workloadName), Uri = uri });

    /// <summary>True if the command line sets a warm-up, even one of zero.</summary>
    internal bool SetsWarmUp(ParseResult parsed) => parsed.GetResult(_warmUpOption) is { Implicit: false };

    private void AddConnectionOptions()
    {
        AddSeconds(
            "--ramp",
            "Start the connections evenly over this many seconds [default: open all before the first cycle].",
            (o, v) => o with { Ramp = v },
            alias: "-r"
        );
        AddSeconds(
            "--open-limit",
            "Timeout in seconds for opening all connections.",
            (o, v) => o with { OpenTimeout = v },
            300
        );
        AddSeconds(
            "--conn-duration",
            "Reconnect after this many seconds, with 20 % jitter [default: never].",
            (o, v) => o with { ConnectionLifetime = v },
            alias: "-k"
        );
    }

    private void AddWorkloadOptions()
    {
        AddText("--args", "json", "Workload arguments, as a JSON object or a JSON file.", (o, v) =>
            o with
            {
                Arguments = WorkloadOptions.ReadArguments(v),
            }
        );
        AddText(
            "--app-name",
            "name",
            "application_name [default: the workload's name].",
            (o, v) => o with { ApplicationName = v },
            "-a"
        );
        _options.AddFlag("--no-autocommit", "Run each step of a cycle in an explicit transaction.", o =>
            o with
            {
                Autocommit = false,
            }
        );
        _options.AddFlag("--no-prepare", "Disable prepared statements, for poolers that do not support them.", o =>
            o with
            {
                PreparesStatements = false,
            }
        );
        AddNumber<int>("--seed", "Random seed. Runs with the same seed do the same work [default: random].", (o, v) =>
            o with
            {
                Seed = v,
            }
        );
        AddText("--title", "text", "Heading for this run in reports.", (o, v) => o with { Title = v });
    }

    private Option AddNumber<TValue>(
        string name,
        string description,
        Func<RunOptions, TValue, RunOptions> apply,
        TValue? defaultValue = null,
        string? alias = null,
        string valueName = "n"
    )
        where TValue : struct
    {
        Option<TValue?> option = new(name) { Description = description, HelpName = valueName };
        if (defaultValue is not null)
            option.DefaultValueFactory = _ => defaultValue;
        if (alias is not null)
            option.Aliases.Add(alias);
        return _options.Add(option, (options, parsedValue) => apply(options, parsedValue!.Value));
    }

    private Option AddSeconds(
        string name,
        string description,
        Func<RunOptions, TimeSpan, RunOptions> apply,
        double? defaultValue = null,
        string? alias = null
    ) =>
        AddNumber(
            name,
            description,
            (options, seconds) => apply(options, WorkloadOptions.ParseSeconds(name, seconds)!.Value),
            defaultValue,
            alias,
            "s"
        );

    private void AddText(
        string name,
        string valueName,
        string description,
        Func<RunOptions, string, RunOptions> apply,
        params string[] aliases
    ) => _options.Add(new Option<string>(name, aliases) { Description = description, HelpName = valueName }, apply);
}
