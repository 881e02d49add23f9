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

    /// <summary>
    /// Hosts that a URL may name: documentation sites, localhost and example domains.
    /// </summary>
    private static readonly string[] s_allowedHosts =
    [
        "127.0.0.1",
        "localhost",
        "[::1]",
        "example.com",
        "example.org",
        "example.net",
        "dot.net",
        "dotnet.microsoft.com",
        "learn.microsoft.com",
        "github.com",
        "token.actions.githubusercontent.com",
        "www.postgresql.org",
        "www.cockroachlabs.com",
        "www.pgbouncer.org",
        "binaries.cockroachdb.com",
        "docs.haproxy.org",
        "kernel.org",
        "man7.org",
        "datatracker.ietf.org",
        "www.rfc-editor.org",
        "clusterlabs.org",
        "echarts.apache.org",
        "www.apache.org",
        "www.w3.org",
        "www.debian.org",
        "creativecommons.org",
        "opentelemetry.io",
    ];

    [Fact]
    public void No_file_contains_a_machine_specific_path() =>
        Repository.AssertNone(Find(MachinePathRegex(), _ => true));

    [Fact]
    public void Every_URL_names_an_allowed_host() =>
        Repository.AssertNone(Find(UrlHostRegex(), match => !s_allowedHosts.Contains(match.Groups[1].Value)));

    [Fact]
    public void The_repository_has_no_nuget_config() =>
        Repository.AssertNone(
            Repository.Files.Where(file =>
                Path.GetFileName(file).Equals("nuget.config", StringComparison.OrdinalIgnoreCase)
            )
        );

    private static IEnumerable<string> Find(Regex pattern, Func<Match, bool> isViolation) =>
        from file in Repository.Files
        where s_textExtensions.Contains(Path.GetExtension(file))
        let text = Repository.Read(file)
        from Match match in pattern.Matches(text)
        where isViolation(match)
        select $"{file}:{1 + text.AsSpan(0, match.Index).Count('\n')}: {match.Value}";

    // A home directory or a mount that only one machine has; /home and similar without a name after it are allowed.
    [GeneratedRegex(@"(?<![\w.\]}])/(?:work|root|home|Users|mnt)/\w+")]
    private static partial Regex MachinePathRegex();

    // A host needs a letter or digit: 'http://{host}' and 'http://:8080' are patterns, not addresses.
    [GeneratedRegex(@"https?://(\[[0-9a-f:]+\]|[A-Za-z0-9][A-Za-z0-9.-]*)")]
    private static partial Regex UrlHostRegex();
}
