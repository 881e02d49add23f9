using System.Text;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Situations that the histories must reach, or the absence of violations would prove nothing.</summary>
internal enum Situation
{
    WriteCommitted,

    /// <summary>A read ran on a second connection after the first was lost, and the client got its rows.</summary>
    ReadRepeated,

    /// <summary>A write ran on a second connection after the first was lost, and was committed.</summary>
    ReplayCommitted,

    /// <summary>A write was committed, but its client was disconnected without a response.</summary>
    CommittedInDoubt,
    RequestCanceled,
    QueueTimedOut,
    QueryTimedOut,
    StateRefused,
    RolledBackToSavepoint,
    CopyInDoubt,
    SecondPhaseInDoubt,
}

/// <summary>Counts faults, situations and violations, and keeps the shortest history of each violation.</summary>
internal sealed class Tally
{
    private const int MaxHeadlineCount = 100;

    private readonly Dictionary<Enum, int> _counts = [];
    private readonly SortedDictionary<ViolationKind, string> _examples = [];

    /// <summary>One line for each of the first violations, because one kind can have several causes.</summary>
    private readonly List<string> _headlines = [];

    internal bool HasViolations => _examples.Count > 0;

    internal int this[Enum key] => _counts.GetValueOrDefault(key);

    internal void Count(Enum key) => _counts[key] = this[key] + 1;

    /// <summary>Counts a history once for each kind of violation in it.</summary>
    internal void Add(IEnumerable<Violation> violations, string title, List<string> lines)
    {
        foreach (var (kind, description) in violations.DistinctBy(violation => violation.Kind))
        {
            Count(kind);
            if (_headlines.Count < MaxHeadlineCount)
                _headlines.Add($"{kind}: {description} ({title})");
            var example = $"{kind}: {description}\n{title}\n{string.Join('\n', lines)}";
            if (example.Length < (_examples.GetValueOrDefault(kind)?.Length ?? int.MaxValue))
                _examples[kind] = example;
        }
    }

    public override string ToString()
    {
        StringBuilder text = new();
        foreach (
            var group in _counts
                .GroupBy(count => count.Key.GetType().Name)
                .OrderBy(group => group.Key, StringComparer.Ordinal)
        )
        {
            var counts = group.OrderBy(count => count.Key).Select(count => $"{count.Key} {count.Value}");
            text.Append(group.Key).Append(": ").AppendJoin(", ", counts).Append("\n\n");
        }

        return text.AppendJoin("\n\n", _examples.Values.Append(string.Join('\n', _headlines))).ToString();
    }
}
