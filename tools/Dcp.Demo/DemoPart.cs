using Dcp.Workload.Report;
using Dcp.Workload.Running;

namespace Dcp.Demo;

/// <summary>A part of the demo: one kind of work, run directly and through dcp.</summary>
/// <param name="Name">Used in run names; empty for the main comparison.</param>
/// <param name="Title">Description for the progress display.</param>
/// <param name="HasControl">True if the first round repeats the direct run to measure run-to-run variation.</param>
internal sealed record DemoPart(string Name, string Title, int Rounds, bool HasControl, RunOptions BaseOptions)
{
    private const int MinCycles = 3;

    /// <summary>Up to this many clients are warm within a fixed warm-up, and need only one worker process.</summary>
    private const int MaxFewClients = 64;

    /// <summary>Each cycle reads one row by ID, with no updates and no think time.</summary>
    private static readonly Dictionary<string, string> SingleReadArguments = new()
    {
        ["schedule_freq"] = "0",
        ["status_freq"] = "0",
        ["inventory_freq"] = "0",
        ["price_freq"] = "0",
        ["generate_freq"] = "0",
        ["update_freq"] = "0",
        ["search_freq"] = "0",
        ["lookup_freq"] = "100",
        ["point_lookup"] = "true",
        ["delay"] = "0",
    };

    /// <summary>
    /// A typical application mix: lookups, searches and updates of single flights, and an occasional batch. There is no
    /// think time, so every client is always busy.
    /// </summary>
    private static readonly Dictionary<string, string> MixedArguments = new()
    {
        ["schedule_freq"] = "1",
        ["status_freq"] = "9",
        ["inventory_freq"] = "8",
        ["price_freq"] = "2",
        ["delay"] = "0",
    };

    /// <summary>
    /// The same clients directly and through dcp. The order of the targets rotates between rounds. This part decides
    /// the answer, so it gets most of the time. Three or more rounds show the run-to-run variation themselves.
    /// </summary>
    public static DemoPart Comparison(DemoOptions options) =>
        new(
            "",
            "Comparison",
            options.Rounds,
            HasControl: options.Rounds < 3,
            CreateBaseOptions(options) with
            {
                Connections = options.ClientCount,
                Iterations = options.Iterations,
                Duration = options.Iterations is null ? options.Duration : null,
                WarmUp = options.Iterations is null ? options.Duration / 2 : TimeSpan.Zero,
                ExtendsWarmUp = options.Iterations is null,
                MinCycles = options.IsDurationFixed ? 0 : MinCycles,
                Arguments = MixedArguments,
            }
        );

    /// <summary>Increasing numbers of clients. The main comparison supplies one point and is not repeated.</summary>
    public static DemoPart ByClientCount(DemoOptions options) =>
        new(
            "clients",
            "By number of clients",
            Math.Max(1, options.Rounds / 4),
            HasControl: false,
            CreateStepOptions(
                options,
                options.ClientSteps.Any(step => step != options.ClientCount)
                    ? [.. options.ClientSteps.Where(step => step != options.ClientCount)]
                    : [options.ClientCount]
            ) with
            {
                Title = "By number of clients",
                Arguments = MixedArguments,
            }
        );

    /// <summary>Few clients and the smallest statement, where a pooler's overhead is most visible.</summary>
    public static DemoPart PoolingOverhead(DemoOptions options) =>
        new(
            "tiny",
            "Pooling overhead",
            Math.Max(1, options.Rounds / 2),
            HasControl: false,
            CreateStepOptions(options, [options.ClientSteps.Min()]) with
            {
                Title = "Pooling overhead: few clients, prepared point reads",
                PreparesStatements = true,
                Arguments = SingleReadArguments,
                Duration = options.Duration / 8,
                WarmUp = options.Duration / 16,
            }
        );

    public static bool NeedsLongerWarmUp(int clients) => clients > MaxFewClients;

    private static RunOptions CreateStepOptions(DemoOptions options, IReadOnlyList<int> steps) =>
        CreateBaseOptions(options) with
        {
            Steps = steps,

            // With few clients, extra worker processes would only take CPU from the database.
            Workers = steps.Max() <= MaxFewClients ? 1 : options.Workers,
            Duration = options.Duration * 0.3,
            WarmUp = options.Duration / 5,
            ExtendsWarmUp = NeedsLongerWarmUp(steps.Max()),
        };

    private static RunOptions CreateBaseOptions(DemoOptions options) =>
        new()
        {
            Workload = DemoProgram.WorkloadName,
            Uri = "",
            Workers = options.Workers,

            // Keeps the work the same in all runs, since not every transaction pooler supports prepared statements.
            PreparesStatements = false,
        };

    public string GetRunTitle(bool isPooled, bool isControl, int round)
    {
        var target =
            isPooled ? "through dcp"
            : isControl ? "direct again"
            : "direct";
        return Rounds == 1 ? $"{Title}, {target}" : $"{Title}, round {round}, {target}";
    }

    public string GetRunName(bool isPooled, bool isControl, int round)
    {
        var target = isPooled ? RunGroup.PooledTarget : RunGroup.DirectTarget;
        return $"{DemoProgram.WorkloadName}{(Name.Length == 0 ? "" : $".{Name}")}.{target}"
            + $"{(isControl ? "-again" : "")}.r{round}";
    }
}
