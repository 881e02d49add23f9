using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>Checks docs/limits.md, which names the constant for each value in an HTML comment.</summary>
public sealed partial class LimitTests
{
    private static readonly Type[] s_types =
    [
        .. new[] { "Dcp.Server", "Dcp.Cluster", "Dcp.Net", "Dcp.Wire", "Dcp.Workload" }
            .Select(name => Assembly.Load(name))
            .SelectMany(assembly => assembly.GetTypes()),
    ];

    [Fact]
    public void Every_documented_limit_matches_its_constant()
    {
        var rows = RowRegex().Matches(Repository.Read("docs/limits.md"));
        Assert.True(rows.Count > 20, $"{rows.Count} limits");
        Repository.AssertNone(
            from row in rows
            let name = row.Groups["name"].Value
            let actual = GetValue(name)
            where actual != Parse(row.Groups["number"].Value, row.Groups["unit"].Value)
            select $"docs/limits.md: {name} is {actual}"
        );
    }

    /// <summary>Value of the constant; times are in seconds.</summary>
    private static long? GetValue(string name)
    {
        const BindingFlags staticFields = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        var parts = name.Split('.');
        var values = s_types
            .Where(type => type.Name == parts[0])
            .Select(type => type.GetField(parts[1], staticFields)?.GetValue(null));
        return values.OfType<object>().SingleOrDefault() switch
        {
            TimeSpan time => (long)time.TotalSeconds,
            { } number => Convert.ToInt64(number, CultureInfo.InvariantCulture),
            null => null,
        };
    }

    private static long Parse(string number, string unit) =>
        long.Parse(number, NumberStyles.AllowThousands, CultureInfo.InvariantCulture)
        * unit switch
        {
            "kB" => 1 << 10,
            "MB" => 1 << 20,
            "h" => 3600,
            _ => 1,
        };

    [GeneratedRegex(@"\| (?<number>[\d,]+) ?(?<unit>\w*)[^|]* <!-- (?<name>\w+\.\w+) -->")]
    private static partial Regex RowRegex();
}
