using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Differential;

/// <summary>The first response of a sequence that dcp and the database disagree on.</summary>
/// <param name="Steps">All steps up to the one whose responses differ.</param>
internal sealed partial record Difference(Step[] Steps, string StateQuery, List<string> Expected, List<string> Actual)
{
    private const int MaxMessagesShown = 3;

    /// <summary>The types or SQLSTATEs of the first messages that differ. One fault rarely has several kinds.</summary>
    internal string Kind => $"{GetKind(Expected)} / {GetKind(Actual)}";

    /// <summary>
    /// A sequence value may be gone after a DISCARD that failed, next to a SQL EXECUTE, or after any statement while
    /// dcp lacks the catalog. A function's RESET then has the limits of one in dynamic SQL. RESET ALL also resets a
    /// startup parameter after SET LOCAL … TO DEFAULT.
    /// </summary>
    internal bool IsDocumentedLimit(Profile profile) =>
        LacksSequenceValue
            ? profile.DelaysCatalog
                || Mentions("discard")
                || $"{Steps[^1]}".Contains("execute ", StringComparison.Ordinal)
            : (profile.DelaysCatalog && Mentions("public.reset_")) || HasValueOfHiddenReset;

    /// <summary>A crossing's lastval may fail.</summary>
    internal bool IsDocumentedLimit(Crossing crossing) =>
        (LacksSequenceValue && $"{Steps[^1]}".Contains("lastval()", StringComparison.Ordinal))
        || (LacksSequenceValue && crossing is { Shape.IsPrepared: true, Cause.Expression: "lastval()" });

    internal bool LacksSequenceValue => Actual.Count(IsUndefinedValue) > Expected.Count(IsUndefinedValue);

    /// <summary>The differing row has the startup value of a setting that such a RESET ALL has reset.</summary>
    private bool HasValueOfHiddenReset =>
        HiddenResetRegex()
            .Matches(string.Join('\n', Steps.AsEnumerable()))
            .SelectMany(match => Setting.All.Where(setting => setting.Name == match.Groups[1].Value))
            .Any(setting =>
                Actual.ElementAtOrDefault(EqualPrefixLength)?.Split('|').Contains(setting.Values[0]) == true
            );

    private int EqualPrefixLength => Expected.Zip(Actual).TakeWhile(pair => pair.First == pair.Second).Count();

    public override string ToString()
    {
        var steps = string.Join('\n', Steps.AsEnumerable());
        var stateQuery = steps.Contains(StateQuery, StringComparison.Ordinal) ? $"\n  LOOK:        {StateQuery}" : "";
        return steps.Replace(StateQuery, "LOOK", StringComparison.Ordinal)
            + $"{stateQuery}\n  directly:    {FormatRemainder(Expected)}\n  through dcp: {FormatRemainder(Actual)}";
    }

    [GeneratedRegex(@"set local (\S+) to default(?=.*reset all)", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex HiddenResetRegex();

    private static bool IsUndefinedValue(string line) => BlockingClient.IsError(line, "55000");

    private bool Mentions(string text) =>
        Array.Exists(Steps, step => $"{step}".Contains(text, StringComparison.OrdinalIgnoreCase));

    private string GetKind(List<string> response) =>
        response.ElementAtOrDefault(EqualPrefixLength) switch
        {
            null => "nothing",
            ['E' or 'N', ..] line => Array.Find(line.Split('|'), field => field is ['C', ..]) ?? line,
            ['D', ..] =>
                $"D {BlockingClient.GetFirstColumn(response.ElementAtOrDefault(EqualPrefixLength - 1))}".TrimEnd(),
            var line => line.Split(' ')[0],
        };

    private string FormatRemainder(List<string> response) =>
        (EqualPrefixLength > 0 ? $"({EqualPrefixLength} equal messages) " : "")
        + string.Join("  ·  ", response.Skip(EqualPrefixLength).Take(MaxMessagesShown).Select(Text.ToPrintable));
}
