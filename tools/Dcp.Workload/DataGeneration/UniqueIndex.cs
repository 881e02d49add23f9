using System.Text.RegularExpressions;
using Dcp.Workload.Database;

namespace Dcp.Workload.DataGeneration;

/// <summary>A unique index. An expression such as <c>lower(name)</c> counts as the columns in it.</summary>
/// <param name="Columns">The numbers of the columns that must differ together.</param>
/// <param name="AreNullsDistinct">A key with a NULL conflicts with no other.</param>
internal sealed partial record UniqueIndex(IReadOnlyList<int> Columns, bool AreNullsDistinct)
{
    /// <param name="key">Column numbers, with 0 for an expression.</param>
    /// <param name="definition">The CREATE INDEX, as the database prints it.</param>
    public static UniqueIndex Create(int[] key, string definition, IEnumerable<TableColumn> columns)
    {
        if (!key.Contains(0))
            return new([.. key.Distinct()], !definition.Contains(") NULLS NOT DISTINCT", StringComparison.Ordinal));

        var keyText = KeyPattern().Match(definition).Groups["key"].Value;
        HashSet<string> names = [.. NamePattern().Matches(keyText).Select(match => match.Groups["name"].Value)];
        var used = columns.Where(column => names.Contains(column.Name) || names.Contains(SqlName.Quote(column.Name)));
        return new([.. used.Select(column => column.Number)], AreNullsDistinct: false);
    }

    [GeneratedRegex(
        @" USING \w+ \((?<key>.*?)\)(?: (?:INCLUDE|STORING|WITH|WHERE|NULLS NOT) |$)",
        RegexOptions.Singleline
    )]
    private static partial Regex KeyPattern();

    /// <summary>Skips strings, types and functions.</summary>
    [GeneratedRegex("""'[^']*'|::\w+|\w+\(|(?<name>\w+|(?:"[^"]*")+)""")]
    private static partial Regex NamePattern();
}
