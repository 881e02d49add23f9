using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>The design decisions keep up with renames.</summary>
public sealed partial class PageTests
{
    /// <summary>Names in the decisions that look like types, but belong to .NET or PostgreSQL.</summary>
    private static readonly string[] s_foreignNames = ["SocketAsyncEventArgs", "SslStream", "TimeZone"];

    [Fact]
    public void Every_type_that_a_decision_names_exists()
    {
        HashSet<string> types = [.. Declarations.TypeLineCounts.Keys.Select(name => name.Split('.')[^1])];
        Repository.AssertNone(
            from page in GetPages("docs/decisions")
            from Match match in TypeNameRegex().Matches(Repository.Read(page))
            let name = match.Groups[1].Value
            where !types.Contains(name) && !s_foreignNames.Contains(name)
            select $"{page}: {name}"
        );
    }

    private static IEnumerable<string> GetPages(string folder) =>
        Repository.Files.Where(file =>
            Path.GetDirectoryName(file) == folder && file.EndsWith(".md", StringComparison.Ordinal)
        );

    /// <summary>A name in Pascal case, with an optional member.</summary>
    [GeneratedRegex(@"`([A-Z][a-z][A-Za-z0-9]*)(\.\w+)?`")]
    private static partial Regex TypeNameRegex();
}
