using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>
/// ARCHITECTURE.md as rules: its tables say which projects and layers there are and what each may use.
/// </summary>
internal static partial class ArchitectureMap
{
    public const string FileName = "ARCHITECTURE.md";

    private static readonly string Text = Repository.Read(FileName);

    /// <summary>Projects of src/ and the projects that each may refer to.</summary>
    public static IReadOnlyDictionary<string, string[]> Projects { get; } = ReadDependencies("## Projects");

    /// <summary>Projects of tools/ and the projects that each may refer to.</summary>
    public static IReadOnlyDictionary<string, string[]> Tools { get; } = ReadDependencies("## Tools");

    /// <summary>Layers of Dcp.Server; each uses only those before it.</summary>
    public static IReadOnlyList<string> Layers { get; } =
    [.. ReadTable("## Layers of `Dcp.Server`").Select(row => StripBackquotes(row[0]))];

    /// <summary>Folders of Dcp.Server/Session; each uses only those before it.</summary>
    public static IReadOnlyList<string> SessionFolders { get; } =
    [.. ReadTable("## Folders of `Session`").Select(row => StripBackquotes(row[0]))];

    /// <summary>The folders in one column of the table of tests.</summary>
    public static IEnumerable<string> GetTestFolders(int column) =>
        ReadTable("## Tests")
            .SelectMany(row => row[column].Split(", ", StringSplitOptions.RemoveEmptyEntries))
            .Select(StripBackquotes)
            .Distinct();

    /// <summary>Backquoted texts that look like a path or a source file.</summary>
    public static IReadOnlyList<string> Paths { get; } =
    [.. PathInBackquotesRegex().Matches(Text).Select(match => match.Groups[1].Value.TrimEnd('/')).Distinct()];

    /// <summary>Rows of the first table after the heading, without the header row, as trimmed cells.</summary>
    private static IEnumerable<string[]> ReadTable(string heading)
    {
        var lines = Text.Split('\n');
        var start = Array.FindIndex(lines, line => line.StartsWith(heading, StringComparison.Ordinal));
        Assert.True(start >= 0, $"{FileName} has no heading '{heading}'");
        return lines[start..]
            .SkipWhile(line => !line.StartsWith('|'))
            .TakeWhile(line => line.StartsWith('|'))
            .Skip(2)
            .Select(line => line.Split('|')[1..^1].Select(cell => cell.Trim()).ToArray());
    }

    private static Dictionary<string, string[]> ReadDependencies(string heading) =>
        ReadTable(heading).ToDictionary(row => StripBackquotes(row[0]), row => ParseDependencies(row[^1]));

    private static string StripBackquotes(string cell) => cell.Trim('`');

    private static string[] ParseDependencies(string cell) =>
        cell == "nothing"
            ? []
            : [.. cell.Split(',', StringSplitOptions.TrimEntries).Select(name => $"Dcp.{StripBackquotes(name)}")];

    [GeneratedRegex(@"`((?:[\w.-]+/)+[\w.-]*|[\w.-]+\.cs)`")]
    private static partial Regex PathInBackquotesRegex();
}
