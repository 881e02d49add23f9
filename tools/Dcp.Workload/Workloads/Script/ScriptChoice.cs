using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads.Script;

/// <summary>One of the possible contents of a cycle: scripts that run in order, chosen with a weight.</summary>
internal sealed record ScriptChoice(int Weight, IReadOnlyList<ScriptFile> Files)
{
    private const int MostWeight = 1_000_000;
    private const string Extension = ".sql";

    /// <summary>Optional files in the scripts' directory: one creates their data, the other checks it.</summary>
    public const string InitName = "init.sql";
    public const string VerifyName = "verify.sql";

    /// <summary>
    /// The workload's name refers to files: <c>FILE.sql</c>, several in order as in <c>a.sql+b.sql</c>, several to
    /// choose from as in <c>a.sql@3,b.sql@1</c>, or a directory of them.
    /// </summary>
    public static bool IsOne(string name) =>
        Directory.Exists(name)
        || name.Split(',', '+')
            .Any(part => CutWeight(part).Path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase));

    /// <exception cref="WorkloadInputException">A file cannot be read, or is no script; the message has its
    /// line.</exception>
    public static IReadOnlyList<ScriptChoice> Read(string list)
    {
        ScriptChoice[] choices = Directory.Exists(list)
            ? [new ScriptChoice(1, [.. FilesOf(list).Select(ScriptFile.Read)])]
            : [.. list.Split(',').Select(ReadOne)];
        var taken = choices
            .SelectMany(choice => choice.Files)
            .GroupBy(file => file.Name)
            .FirstOrDefault(same => same.Count() > 1 || same.Key.StartsWith("__", StringComparison.Ordinal));
        if (taken is not null)
            throw new WorkloadInputException(
                $"{taken.Last().Path}: the name '{taken.Key}' is taken already; transactions are called as their files"
            );
        return choices.Any(choice => choice.Weight > 0)
            ? choices
            : throw new WorkloadInputException("at least one script has to have a weight of more than 0");
    }

    private static ScriptChoice ReadOne(string part)
    {
        var (paths, weight) = CutWeight(part);
        return new ScriptChoice(ReadWeight(paths, weight), [.. paths.Split('+').Select(ScriptFile.Read)]);
    }

    /// <summary>Those of a directory, in the order of their names.</summary>
    private static string[] FilesOf(string directory)
    {
        string[] files =
        [
            .. Directory
                .EnumerateFiles(directory)
                .Where(file =>
                    file.EndsWith(Extension, StringComparison.OrdinalIgnoreCase)
                    && Path.GetFileName(file) is not (InitName or VerifyName)
                )
                .Order(StringComparer.Ordinal),
        ];
        return files.Length > 0
            ? files
            : throw new WorkloadInputException(
                $"{directory}: there is no script in this directory; files that end in .sql are, but {InitName} and {VerifyName}"
            );
    }

    private static (string Path, string? Weight) CutWeight(string part)
    {
        var at = part.LastIndexOf('@');
        return at < 0 ? (part, null) : (part[..at], part[(at + 1)..]);
    }

    private static int ReadWeight(string path, string? text)
    {
        if (text is null)
            return 1;
        return
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var weight) && weight <= MostWeight
            ? weight
            : throw new WorkloadInputException($"{path}@{text}: the weight has to be 0 to {MostWeight}");
    }
}
