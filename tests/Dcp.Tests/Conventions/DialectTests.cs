using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>The differences between databases are properties of <c>Dialect</c>, so that one file lists them.</summary>
public sealed partial class DialectTests
{
    /// <summary>The files that define the dialects, select one by flavor or login, or log that choice.</summary>
    private static readonly string[] s_allowedFiles =
    [
        "Dialect.cs",
        "CockroachDefaults.cs",
        "ConfigDraft.cs",
        "Database.cs",
        "DatabaseConfig.cs",
        "DatabaseKeys.cs",
        "ValueKinds.cs",
        "PoolerLog.cs",
        "ServerConnection.Session.cs",
    ];

    [Fact]
    public void Only_dialect_selection_checks_for_a_specific_database() =>
        Repository.AssertNone(
            Repository
                .Sources.Where(source => source.Path.StartsWith("src/", StringComparison.Ordinal))
                .Where(source => !s_allowedFiles.Contains(Path.GetFileName(source.Path)))
                .SelectMany(source => source.Find(FlavorCheckRegex()))
                .Select(location => $"{location}: use a property of Dialect instead")
        );

    [GeneratedRegex(@"\b(Flavor|Dialect)\.(CockroachDb|PostgreSql)\b|[iI]sCockroach")]
    private static partial Regex FlavorCheckRegex();
}
