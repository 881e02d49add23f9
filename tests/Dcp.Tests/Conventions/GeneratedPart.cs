namespace Dcp.Tests.Conventions;

/// <summary>
/// A generated part of a page, between two HTML comments. With DCP_WRITE_DOCS=1 in the environment it is written
/// instead of compared.
/// </summary>
internal static class GeneratedPart
{
    private static readonly Lock s_lock = new();

    internal static void Check(string page, string part, string expected)
    {
        lock (s_lock)
        {
            var text = Repository.Read(page);
            var startMarker = $"<!-- {part} -->\n";
            var from = text.IndexOf(startMarker, StringComparison.Ordinal) + startMarker.Length;
            var to = text.IndexOf($"<!-- end of {part} -->", StringComparison.Ordinal);
            Assert.True(from >= startMarker.Length && to >= from, $"{page} has no place for {part}");
            if (Environment.GetEnvironmentVariable("DCP_WRITE_DOCS") == "1")
                File.WriteAllText(Repository.GetPath(page), text[..from] + expected + text[to..]);
            else
                Assert.Equal(expected, text[from..to]);
        }
    }

    internal static string FormatTable(string header, IEnumerable<string> rows)
    {
        var separatorRow = string.Concat(Enumerable.Repeat("|---", header.Split(" | ").Length));
        return $"| {header} |\n{separatorRow}|\n{string.Concat(rows.Select(row => $"| {row} |\n"))}";
    }
}
