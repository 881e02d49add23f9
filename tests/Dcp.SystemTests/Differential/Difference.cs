namespace Dcp.SystemTests.Differential;

/// <summary>The first answer of a sequence that dcp and the database disagree on.</summary>
/// <param name="Steps">All steps up to the one that got these answers.</param>
internal sealed record Difference(Step[] Steps, string Look, List<string> Expected, List<string> Seen)
{
    private const int MessagesShown = 3;

    /// <summary>The types or SQLSTATEs of the first messages that differ. One fault rarely has several kinds.</summary>
    internal string Kind => $"{KindOf(Expected)} / {KindOf(Seen)}";

    private int Equal => Expected.Zip(Seen).TakeWhile(pair => pair.First == pair.Second).Count();

    public override string ToString()
    {
        var steps = string.Join('\n', Steps.AsEnumerable());
        var look = steps.Contains(Look, StringComparison.Ordinal) ? $"\n  LOOK:        {Look}" : "";
        return steps.Replace(Look, "LOOK", StringComparison.Ordinal)
            + $"{look}\n  directly:    {Rest(Expected)}\n  through dcp: {Rest(Seen)}";
    }

    private string KindOf(List<string> answer) =>
        answer.ElementAtOrDefault(Equal) switch
        {
            null => "nothing",
            ['E' or 'N', ..] line => Array.Find(line.Split('|'), field => field is ['C', ..]) ?? line,
            var line => line.Split(' ')[0],
        };

    private string Rest(List<string> answer) =>
        (Equal > 0 ? $"({Equal} equal messages) " : "")
        + string.Join("  ·  ", answer.Skip(Equal).Take(MessagesShown).Select(Text.Printable));
}
