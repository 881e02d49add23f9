using System.CommandLine;
using System.CommandLine.Parsing;
using Dcp.Demo;
using Dcp.Terminal;
using Dcp.Tools.Workload;

namespace Dcp.Tools.Demo;

/// <summary>Options for the size of the demo, with defaults for the full and the quick version.</summary>
internal sealed class DemoSizeOptions
{
    private readonly Option<bool> _quick = new("--quick") { Description = "Use fewer clients and shorter runs." };
    private readonly Option<int?> _connections = CreateCountOption("--connections", "Client connections", s =>
        s.ClientCount
    );
    private readonly Option<int?> _poolSize = new("--pool-size")
    {
        Description = "Server connections in dcp's pool [default: 4 per core].",
        HelpName = "n",
    };
    private readonly Option<int?> _workers = CreateCountOption("--workers", "Worker processes", s => s.Workers);
    private readonly Option<int?> _rounds = CreateCountOption("--rounds", "Runs per target", s => s.Rounds);
    private readonly Option<double?> _duration = new("--duration")
    {
        Description =
            $"Seconds per run, from which the other durations are derived{DescribeDefault(s => $"{s.Seconds}")}. "
            + "By default, a run also lasts three cycles of each client.",
        HelpName = "s",
    };
    private readonly Option<int?> _iterations = new("--iterations")
    {
        Description = "Total cycles per comparison run, instead of a fixed duration.",
        HelpName = "n",
    };
    private readonly Option<string> _steps = new("--steps")
    {
        Description =
            $"Client counts for the throughput and latency curves{DescribeDefault(s => string.Join(',', s.ClientSteps))}.",
        HelpName = "n,n",
    };
    private readonly Option<int?> _flights = CreateCountOption("--flights", "Flights in the database", s =>
        s.FlightCount
    );

    internal void AddTo(Command command)
    {
        foreach (var countOption in new[] { _connections, _poolSize, _workers, _rounds, _iterations, _flights })
            countOption.Validators.Add(RequirePositive);
        Option[] options =
        [
            _quick,
            _connections,
            _poolSize,
            _workers,
            _rounds,
            _duration,
            _iterations,
            _steps,
            _flights,
        ];
        foreach (var option in options)
            command.Options.Add(option);
    }

    /// <exception cref="BadInputException">A value is invalid.</exception>
    internal DemoOptions Read(ParseResult parsed, string outputPath)
    {
        var preset = parsed.GetValue(_quick) ? DemoPreset.Quick : DemoPreset.Full;
        return new DemoOptions
        {
            ClientCount = parsed.GetValue(_connections) ?? preset.ClientCount,
            PoolSize = parsed.GetValue(_poolSize) ?? 4 * Environment.ProcessorCount,
            Workers = parsed.GetValue(_workers) ?? preset.Workers,
            Rounds = parsed.GetValue(_rounds) ?? preset.Rounds,
            Duration = WorkloadOptions.ParseSeconds(_duration.Name, parsed.GetValue(_duration))
                ?? TimeSpan.FromSeconds(preset.Seconds),
            IsDurationFixed = parsed.GetValue(_duration) is not null,
            Iterations = parsed.GetValue(_iterations),
            ClientSteps = parsed.GetValue(_steps) is { } steps ? WorkloadOptions.ParseSteps(steps) : preset.ClientSteps,
            FlightCount = parsed.GetValue(_flights) ?? preset.FlightCount,
            OutputPath = outputPath,
        };
    }

    private static Option<int?> CreateCountOption(string name, string description, Func<DemoPreset, int> getDefault) =>
        new(name)
        {
            Description = $"{description}{DescribeDefault(preset => $"{getDefault(preset)}")}.",
            HelpName = "n",
        };

    private static string DescribeDefault(Func<DemoPreset, string> formatDefault)
    {
        var (full, quick) = (formatDefault(DemoPreset.Full), formatDefault(DemoPreset.Quick));
        return $" [default: {full}{(quick == full ? "" : $", or {quick} with --quick")}]";
    }

    private static void RequirePositive(OptionResult result)
    {
        if (result.Tokens.Count == 1 && int.TryParse(result.Tokens[0].Value, out var value) && value < 1)
            result.AddError($"{result.Option.Name} must be at least 1.");
    }
}
