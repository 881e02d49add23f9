using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>The manual describes the present version, and the changelog serves readers of the others.</summary>
public sealed partial class VersionTests
{
    /// <summary>These label their figures with the version that was measured.</summary>
    private static readonly string[] s_pagesWithFigures = ["README.md", "docs/performance.md"];

    [Fact]
    public void No_page_has_instructions_for_an_earlier_release()
    {
        var earlierReleases = Repository
            .Read("packaging/releases")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(line => line[0] != '#')
            .Select(line => line.Split(' ')[0])
            .ToHashSet();

        Repository.AssertNone(
            from page in Repository.Files.Except(s_pagesWithFigures)
            where page.StartsWith("docs/", StringComparison.Ordinal) && page.EndsWith(".md", StringComparison.Ordinal)
            from version in VersionRegex().Matches(Repository.Read(page))
            where earlierReleases.Contains(version.Value)
            select $"{page}: move what concerns {version.Value} to CHANGELOG.md"
        );
    }

    [Fact]
    public void Each_release_has_its_date_and_lists_security_first() =>
        Repository.AssertNone(
            from section in Repository.Read("CHANGELOG.md").Split("\n## ").Skip(1)
            let version = section.Split('\n')[0]
            let headings = section.Split('\n').Where(line => line.StartsWith("### ", StringComparison.Ordinal))
            where
                (version != "Unreleased" && !DateRegex().IsMatch(section)) || headings.Skip(1).Contains("### Security")
            select $"CHANGELOG.md: {version} must begin with \"Released on YYYY-MM-DD.\", and any Security heading must be its first"
        );

    [GeneratedRegex(@"(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)")]
    private static partial Regex VersionRegex();

    [GeneratedRegex(@"^\S+\n\nReleased on \d{4}-\d\d-\d\d\.\n")]
    private static partial Regex DateRegex();
}
