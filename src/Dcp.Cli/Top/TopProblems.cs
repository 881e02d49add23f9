using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

internal sealed record TopProblem(string Text, TopStyle Style);

/// <summary>Shows the current problems at the top of the screen, in the server's order.</summary>
internal static class TopProblems
{
    private const int MaxProblems = 3;
    private const int MaxWrappedProblems = 2;
    private const int MaxLinesPerProblem = 7;

    /// <summary>Only the first problems are wrapped, to leave room for the tables.</summary>
    internal static IEnumerable<TopCell[]> GetLines(TopSample sample, int width)
    {
        TopRow[] rows = [.. sample["PROBLEMS"].Where(row => row.Text("until").Length == 0)];
        TopReachability reachability = new(sample["TARGETS"], rows);
        foreach (var line in reachability.GetLines())
            yield return line;

        TopProblem[] problems = [.. rows.Select(Read)];
        foreach (var (index, problem) in problems.Take(MaxProblems).Index())
        {
            var text = ResultFormatter.Sanitize(problem.Text);
            foreach (var line in index < MaxWrappedProblems ? Wrap(text, width) : [text])
                yield return [new(Shorten(line, width), problem.Style)];
        }

        if (problems.Length > MaxProblems)
            yield return [new($"{problems.Length - MaxProblems} more: SHOW PROBLEMS", problems[MaxProblems].Style)];
    }

    private static TopProblem Read(TopRow row) =>
        new(row.Text("text"), row.Text("severity") == "critical" ? TopStyle.Bad : TopStyle.Warning);

    /// <summary>Ends a line that is too long after a word, with an ellipsis.</summary>
    private static string Shorten(string line, int width)
    {
        if (line.Length <= width || width < 2)
            return line;
        var end = line.LastIndexOf(' ', width - 1);
        return $"{line[..(end > 0 ? end : width - 1)]}…";
    }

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
