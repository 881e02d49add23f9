using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Config;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Describes the differences between two sets for a terminal. It shows a line's content only if it recognizes the kind
/// of line, so that no password or key is printed.
/// </summary>
internal static partial class ConfigDiff
{
    private const string MaskText = "********";

    internal static IReadOnlyList<string> Describe(ConfigSet before, ConfigSet after)
    {
        List<string> lines = [];
        foreach (var name in before.Files.Keys.Union(after.Files.Keys).Order(StringComparer.Ordinal))
        {
            var (oldText, newText) = (GetText(before, name), GetText(after, name));
            if (oldText == newText)
                continue;
            lines.Add($"{name}: {(oldText is null ? "new" : newText is null ? "no longer used" : "changed")}");
            if (newText is not null)
                lines.AddRange(DescribeFile(oldText ?? "", newText).Select(line => $"  {line}"));
        }

        return lines;
    }

    /// <summary>The sets differ in a line from which Corosync's or Pacemaker's configuration is made.</summary>
    internal static bool ChangesCluster(ConfigSet before, ConfigSet after) =>
        !GetClusterLines(before).SequenceEqual(GetClusterLines(after));

    private static IEnumerable<string> GetClusterLines(ConfigSet set) =>
        from name in set.Files.Keys.Order(StringComparer.Ordinal)
        from line in ReadLines(GetText(set, name)!)
        where line.Section == Sections.Cluster || line.Text.StartsWith("listen_port", StringComparison.Ordinal)
        select line.Text;

    private static IEnumerable<string> DescribeFile(string before, string after)
    {
        if (after.Contains("-----BEGIN ", StringComparison.Ordinal))
            return CertificateExpiry.Find("", after)?.NotAfter is { } expiry
                ? [$"certificate valid until {expiry:yyyy-MM-dd}"]
                : [];
        var (oldLines, newLines) = (ReadLines(before), ReadLines(after));
        var removed = oldLines.Except(newLines).Select(FormatMasked).OfType<string>().ToList();
        var added = newLines.Except(oldLines).Select(FormatMasked).OfType<string>().ToList();

        // Two lines that look the same differ in a hidden part.
        return
        [
            .. removed.Except(added).Select(line => $"- {line}"),
            .. added.Except(removed).Select(line => $"+ {line}"),
            .. added.Intersect(removed).Select(line => $"~ {line}"),
        ];
    }

    /// <summary>Null for a line of an unknown kind.</summary>
    private static string? FormatMasked((string? Section, string Text) line)
    {
        if (line.Section is null && UserLinePattern().Match(line.Text) is { Success: true } userMatch)
            return $"user {userMatch.Value}";
        if (line.Section is null && HbaRulePattern().IsMatch(line.Text))
            return Mask(line.Text);
        if (
            line.Section is null
            || line.Text.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value]
        )
            return null;
        var isKnownSection =
            line.Section is Sections.Pooler or Sections.Databases or Sections.Users or Sections.Cluster;
        var isSecret = line.Section == Sections.Pooler && SecretSettingPattern().IsMatch(name);
        return $"[{line.Section}] {name} = {(isKnownSection && !isSecret ? Mask(value) : MaskText)}";
    }

    private static string Mask(string text) => SecretValuePattern().Replace(text, MaskText);

    private static List<(string? Section, string Text)> ReadLines(string text)
    {
        List<(string?, string)> lines = [];
        string? section = null;
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (line is ['[', .. var name, ']'])
                section = name;
            else if (line[0] is not (';' or '#'))
                lines.Add((section, line));
        }

        return lines;
    }

    private static string? GetText(ConfigSet set, string name) =>
        set.Files.TryGetValue(name, out var content) ? Encoding.UTF8.GetString(content) : null;

    [GeneratedRegex("""^"(?:[^"]|"")*"(?=\s)""")]
    private static partial Regex UserLinePattern();

    [GeneratedRegex(@"^(local|host\w*|include\w*)\s")]
    private static partial Regex HbaRulePattern();

    [GeneratedRegex("(pass|secret|token|key|ldap)(?!.*_file$)", RegexOptions.IgnoreCase)]
    private static partial Regex SecretSettingPattern();

    /// <summary>The value of a parameter with a secret, and the password in a URL.</summary>
    [GeneratedRegex(
        """(?<=(pass|secret|token|key|query|command)[\w-]*\s*=\s*)('(?:[^']|'')*'|"[^"]*"|\S+)|(?<=://[^:/\s]*:)\S+(?=@)""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SecretValuePattern();
}
