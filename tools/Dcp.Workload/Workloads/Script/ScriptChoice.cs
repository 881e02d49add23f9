using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads.Script;

/// <summary>A weighted alternative for a cycle, made of scripts that run in order.</summary>
internal sealed record ScriptChoice(int Weight, IReadOnlyList<ScriptFile> Files)
{
    private const int MaxWeight = 1_000_000;
    private const string Extension = ".sql";

    /// <summary>An optional file in the scripts' directory that creates their data; verify.sql checks it.</summary>
    public const string InitFileName = "init.sql";
    public const string VerifyFileName = "verify.sql";

    /// <summary>
    /// Returns true if a workload name refers to scripts: <c>FILE.sql</c>, a sequence such as <c>a.sql+b.sql</c>, a
    /// weighted mix such as <c>a.sql@3,b.sql@1</c>, or a directory. An existing file may have any extension.
    /// </summary>
    public static bool IsScriptName(string name) =>
        Path.Exists(name)
        || name.Split(',', '+')
            .Select(part => SplitWeight(part).Path)
            .Any(path => File.Exists(path) || path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase));

    /// <exception cref="BadInputException">A file is unreadable or has a syntax error.</exception>
    public static IReadOnlyList<ScriptChoice> Read(string scriptList)
    {
        ScriptChoice[] choices =
            Directory.Exists(scriptList) ? [new ScriptChoice(1, [.. ListFiles(scriptList).Select(ScriptFile.Read)])]
            : File.Exists(scriptList) ? [new ScriptChoice(1, [ScriptFile.Read(scriptList)])]
            : [.. scriptList.Split(',').Select(ReadChoice)];
        var duplicate = choices
            .SelectMany(choice => choice.Files)
            .GroupBy(file => file.Name)
            .FirstOrDefault(grouping =>
                grouping.Count() > 1 || grouping.Key.StartsWith("__", StringComparison.Ordinal)
            );
        if (duplicate is not null)
            throw new BadInputException(
                $"{duplicate.Last().Path}: the name '{duplicate.Key}' is already taken; transactions are named after files"
            );
        return choices.Any(choice => choice.Weight > 0)
            ? choices
            : throw new BadInputException("at least one script must have a weight greater than 0");
    }

    private static ScriptChoice ReadChoice(string part)
    {
        var (paths, weight) = SplitWeight(part);
        return new ScriptChoice(ParseWeight(paths, weight), [.. paths.Split('+').Select(ScriptFile.Read)]);
    }

    /// <summary>The scripts in a directory, sorted by name.</summary>
    private static string[] ListFiles(string directory)
    {
        string[] files =
        [
            .. Directory
                .EnumerateFiles(directory)
                .Where(file =>
                    file.EndsWith(Extension, StringComparison.OrdinalIgnoreCase)
                    && Path.GetFileName(file) is not (InitFileName or VerifyFileName)
                )
                .Order(StringComparer.Ordinal),
        ];
        return files.Length > 0
            ? files
            : throw new BadInputException(
                $"{directory}: no scripts found; expected .sql files other than {InitFileName} and {VerifyFileName}"
            );
    }

    private static (string Path, string? Weight) SplitWeight(string part)
    {
        var separator = part.LastIndexOf('@');
        return separator < 0 ? (part, null) : (part[..separator], part[(separator + 1)..]);
    }

    private static int ParseWeight(string path, string? text)
    {
        if (text is null)
            return 1;
        return
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var weight) && weight <= MaxWeight
            ? weight
            : throw new BadInputException($"{path}@{text}: the weight must be between 0 and {MaxWeight}");
    }
}
