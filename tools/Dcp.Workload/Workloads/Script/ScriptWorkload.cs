using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// A workload from SQL files in the format of pgbench's scripts. A cycle runs one choice of them, by weight;
/// <c>init.sql</c> and <c>verify.sql</c> in the same directory create and check their data.
/// </summary>
internal sealed class ScriptWorkload : IWorkload
{
    private readonly IReadOnlyList<ScriptChoice> _choices;
    private readonly IReadOnlyList<ScriptFile> _files;
    private readonly string _directory;

    /// <param name="path">Files or a directory, as the user named them.</param>
    public ScriptWorkload(string path, IReadOnlyList<ScriptChoice> choices)
    {
        _choices = choices;
        _files = [.. choices.SelectMany(choice => choice.Files)];
        _directory = Path.GetDirectoryName(Path.GetFullPath(_files[0].Path))!;
        Name = Directory.Exists(path)
            ? Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)))
            : string.Join("_", _files.Select(f => f.Name + ".sql"));
        Operations = [.. _files.Select(f => f.Name)];
        Arguments =
        [
            .. choices
                .SelectMany(FindNeeds)
                .GroupBy(need => need.Variable)
                .Select(same => WorkloadArgument.Text(same.Key, null, $"variable :{same.Key} of {same.First().Place}")),
            Scale,
            .. Seeds(),
            WorkloadArgument.Flag(
                WorkloadArgument.TransactionPooling,
                "through a pooler that gives a server to each transaction: no prepared statements"
            ),
        ];
    }

    /// <summary>Of a run, and of what makes its data.</summary>
    public static WorkloadArgument Scale { get; } =
        WorkloadArgument.Number(ScriptArguments.Scale, 1, 1, int.MaxValue, "variable :scale, for the size of the data");

    public string Name { get; }

    public string Description => $"scripts {string.Join(", ", _files.Select(f => f.Path))}";

    public IReadOnlyList<WorkloadArgument> Arguments { get; }

    public IReadOnlyList<WorkloadArgument> InitArguments => [Scale];

    public IReadOnlyList<string> Operations { get; }

    private string InitPath => Path.Combine(_directory, ScriptChoice.InitName);

    private string VerifyPath => Path.Combine(_directory, ScriptChoice.VerifyName);

    public async Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        if (!File.Exists(InitPath))
            throw new WorkloadInputException(
                $"a script makes no tables: make those that it needs yourself, or put how into {InitPath}"
            );
        var file = ScriptFile.Read(InitPath);
        if (FindNeeds(new ScriptChoice(1, [file])).FirstOrDefault() is (string variable, string place))
            throw new WorkloadInputException(
                $"{place}: variable :{variable} is not set; :scale is, and \\set sets others"
            );
        progress.Report($"running {InitPath}");
        ScriptContext context = new(new Random());
        context.Set(ScriptArguments.Scale, new ScriptValue(arguments.Long(ScriptArguments.Scale)));
        context.Set(ScriptArguments.DefaultSeed, new ScriptValue(0L));

        // Not disposed: the connection is the caller's.
        WorkloadConnection unprepared = new(connection, prepare: false);
        await new ScriptExecutor(TimeProvider.System).RunAsync(file, context, unprepared, cancellation);
    }

    public Task<IWorkloadRun> OpenAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        bool autocommit,
        CancellationToken cancellation
    )
    {
        if (!autocommit && _files.FirstOrDefault(f => f.HasTransactions) is ScriptFile file)
            throw new WorkloadInputException(
                $"{file.Path}: begins a transaction itself, and cannot be run with --no-autocommit, which does so too"
            );

        var variables = Arguments
            .Where(a => !a.IsFlag)
            .ToDictionary(
                a => a.Name,
                a =>
                    a.IsNumber
                        ? new ScriptValue(long.Parse(arguments.Text(a.Name), CultureInfo.InvariantCulture))
                        : new ScriptValue(arguments.Text(a.Name))
            );
        return Task.FromResult<IWorkloadRun>(
            new ScriptRun(_choices, variables, arguments.Int(ScriptArguments.RandomSeed), autocommit)
        );
    }

    public Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) =>
        File.Exists(VerifyPath)
            ? new ScriptVerifier(VerifyPath, connection).RunAsync(cancellation)
            : throw new WorkloadInputException($"there is nothing to verify: {VerifyPath} would say what");

    /// <summary>Drawn once, for all workers of a run: they are passed on to them, and stand in the result.</summary>
    private IEnumerable<WorkloadArgument> Seeds()
    {
        var usesHashes = _files.Any(file =>
            file.Commands.SelectMany(c => c.WithInner()).Any(c => c.Uses.Contains(ScriptArguments.DefaultSeed))
        );
        string[] names = usesHashes
            ? [ScriptArguments.RandomSeed, ScriptArguments.DefaultSeed]
            : [ScriptArguments.RandomSeed];
        return names.Select(name =>
            WorkloadArgument.Number(
                name,
                Random.Shared.Next(),
                int.MinValue,
                int.MaxValue,
                $"where {(name == ScriptArguments.RandomSeed ? "random numbers" : "hashes")} begin [default: drawn]"
            )
        );
    }

    /// <summary>
    /// Variables that are never set, and the places of their first use. Files that run in order share their variables.
    /// </summary>
    private static IEnumerable<(string Variable, string Place)> FindNeeds(ScriptChoice choice)
    {
        ScriptNames set = new();
        return choice
            .Files.SelectMany(file =>
                file.FindNeeds(set).Select(need => (Variable: need.Key, Place: $"{file.Path}:{need.Value}"))
            )
            .Where(need =>
                need.Variable
                    is not (
                        ScriptArguments.Scale
                        or ScriptArguments.RandomSeed
                        or ScriptArguments.DefaultSeed
                        or ScriptArguments.ClientId
                    )
            )
            .ToArray();
    }
}
