using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>A block of code on a page.</summary>
/// <param name="Line">The number of its first line, from 1.</param>
/// <param name="Language">As the fence names it: <c>sh</c>, <c>sql</c>, <c>ini</c>.</param>
/// <param name="Mark">Text after <c>sample:</c> in an HTML comment before the block, which readers do not see; empty if
/// there is none.</param>
internal sealed partial record Sample(string Page, int Line, string Language, string Text, string Mark)
{
    /// <summary>The reason why it cannot run on one machine; null if it can.</summary>
    public string? SkipReason =>
        Mark.StartsWith(NotRunPrefix, StringComparison.Ordinal) ? Mark[NotRunPrefix.Length..] : null;

    public string Location => $"{Page}:{Line}";

    private const string NotRunPrefix = "not run, ";

    public static IEnumerable<Sample> Parse(string page, string text) =>
        from Match match in BlockRegex().Matches(text)
        select new Sample(
            page,
            text[..match.Groups["text"].Index].Count(c => c == '\n') + 1,
            match.Groups["language"].Value,
            match.Groups["text"].Value,
            match.Groups["mark"].Value
        );

    [GeneratedRegex(
        @"^(<!-- sample: (?<mark>[^\n]*) -->\n)?```(?<language>\w*)\n(?<text>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex BlockRegex();
}
