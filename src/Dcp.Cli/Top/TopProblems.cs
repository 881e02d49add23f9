using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>Shows the present problems at the top of the screen, the worst first.</summary>
/// <param name="rows">Rows of SHOW PROBLEMS.</param>
internal sealed class TopProblems(IReadOnlyList<TopRow> rows)
{
    private const int Most = 3;
    private const int MostWrapped = 2;
    private const int MostLines = 7;

    /// <summary>
    /// The kinds whose long text ends with advice. They follow the others, so that they hide no outage.
    /// </summary>
    private static readonly string[] s_diagnoses =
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

    internal IReadOnlyList<TopRow> Present { get; } =
    [.. rows.Where(problem => problem.Text("until").Length == 0).OrderBy(RankOf)];

    /// <summary>Only the first diagnoses are wrapped, to leave room for the tables.</summary>
    internal IEnumerable<TopCell[]> Lines(int width)
    {
        var wrapped = 0;
        foreach (var problem in Present.Take(Most))
        {
            var text = AnswerText.Printable(problem.Text("text"));
            var shade = problem.Text("kind") is "pinned" or "busy" or "pool" or "state"
                ? TopShade.Warning
                : TopShade.Bad;
            foreach (var line in RankOf(problem) >= 0 && ++wrapped <= MostWrapped ? Wrap(text, width) : [text])
                yield return [new(line, shade)];
        }

        if (Present.Count > Most)
            yield return [new($"{Present.Count - Most} more: SHOW PROBLEMS", TopShade.Bad)];
    }

    private static int RankOf(TopRow problem) => Array.IndexOf(s_diagnoses, problem.Text("kind"));

    /// <summary>Breaks a text at spaces. The last line has all that remains.</summary>
    private static IEnumerable<string> Wrap(string text, int width)
    {
        for (var lines = 1; lines < MostLines && text.Length > width; lines++)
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
