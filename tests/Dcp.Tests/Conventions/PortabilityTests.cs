using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>Files must not depend on the machine that they were written on.</summary>
public sealed partial class PortabilityTests
{
    private static readonly string[] s_textExtensions =
    [
        ".cs",
        ".md",
        ".props",
        ".targets",
        ".csproj",
        ".slnx",
        ".json",
        ".sh",
        ".txt",
        ".ini",
        ".yml",
        ".sql",
        ".html",
        ".css",
        ".js",
        "",
    ];

    [Fact]
    public void No_file_contains_a_machine_specific_path() => Repository.AssertNone(Find(MachinePathRegex()));

    [Fact]
    public void The_repository_has_no_nuget_config() =>
        Repository.AssertNone(
            Repository.Files.Where(file =>
                Path.GetFileName(file).Equals("nuget.config", StringComparison.OrdinalIgnoreCase)
            )
        );

    private static IEnumerable<string> Find(Regex pattern) =>
        from file in Repository.Files
        where s_textExtensions.Contains(Path.GetExtension(file))
        let text = Repository.Read(file)
        from Match match in pattern.Matches(text)

        select $"{file}:{1 + text.AsSpan(0, match.Index).Count('\n')}: {match.Value}";

    // A home directory or a mount that only one machine has; /home and similar without a name after it are allowed.
    [GeneratedRegex(@"(?<![\w.\]}])/(?:work|root|home|Users|mnt)/\w+")]
    private static partial Regex MachinePathRegex();
}
