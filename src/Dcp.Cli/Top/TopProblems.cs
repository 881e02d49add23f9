using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>Shows the present problems at the top of the screen, the worst first.</summary>
/// <param name="rows">Rows of SHOW PROBLEMS.</param>
internal sealed class TopProblems(IReadOnlyList<TopRow> rows)
{
    private const int MaxProblems = 3;
    private const int MaxWrappedProblems = 2;
    private const int MaxLinesPerProblem = 7;

    /// <summary>
    /// The kinds whose long text ends with advice. They are listed last, so that they cannot hide an outage.
    /// </summary>
    private static readonly string[] s_diagnosticKinds =
    [
        "login",
        "lock",
        "transaction",
        "overload",
        "pinned",
        "busy",
        "pool",
        "state",
    ];

    internal IReadOnlyList<TopRow> ActiveRows { get; } =
    [.. rows.Where(problem => problem.Text("until").Length == 0).OrderBy(GetDiagnosticRank)];

    /// <summary>Only the first diagnoses are wrapped, to leave room for the tables.</summary>
    internal IEnumerable<TopCell[]> GetLines(int width)
    {
        var wrappedCount = 0;
        foreach (var problem in ActiveRows.Take(MaxProblems))
        {
            var text = ResultFormatter.Sanitize(problem.Text("text"));
            var style = problem.Text("kind") is "pinned" or "busy" or "pool" or "state"
                ? TopStyle.Warning
                : TopStyle.Bad;
            foreach (
                var line in GetDiagnosticRank(problem) >= 0 && ++wrappedCount <= MaxWrappedProblems
                    ? Wrap(text, width)
                    : [text]
            )
                yield return [new(line, style)];
        }

        if (ActiveRows.Count > MaxProblems)
            yield return [new($"{ActiveRows.Count - MaxProblems} more: SHOW PROBLEMS", TopStyle.Bad)];
    }

    private static int GetDiagnosticRank(TopRow problem) => Array.IndexOf(s_diagnosticKinds, problem.Text("kind"));

    /// <summary>Breaks a text at spaces. The last line has all that remains.</summary>
    private static IEnumerable<string> Wrap(string text, int width)
    {
        for (var lineCount = 1; lineCount < MaxLinesPerProblem && text.Length > width; lineCount++)
        {
            var end = text.LastIndexOf(' ', Math.Max(0, width));
            if (end <= 0)
                break;
            yield return text[..end];
            text = text[(end + 1)..];
        }

        yield return text;
    }
}
