namespace Dcp.Server.Telemetry;

/// <summary>
/// The one list of current and past problems, which every view displays. Any thread.
/// </summary>
internal sealed class Problems(TimeProvider clock)
{
    /// <summary>Limit of past problems. Those that ended first are removed first.</summary>
    private const int MaxPastProblems = 100;

    private readonly Lock _lock = new();
    private readonly Dictionary<(ProblemKind, string), Problem> _current = [];
    private readonly OrderedDictionary<(ProblemKind, string), Problem> _past = [];
    private readonly long[] _totalsByKind = new long[Enum.GetValues<ProblemKind>().Length];

    /// <summary>The current problems, the worst first, and then the latest past ones.</summary>
    internal IReadOnlyList<Problem> All
    {
        get
        {
            Problem[] problems;
            lock (_lock)
                problems = [.. _current.Values, .. _past.Values];
            var isCurrent = problems
                .OrderByDescending(problem => problem.StartedAt)
                .ToLookup(problem => problem.EndedAt is null);
            return
            [
                .. isCurrent[true].OrderByDescending(problem => problem.Severity).ThenBy(problem => problem.Kind),
                .. isCurrent[false],
            ];
        }
    }

    /// <summary>The current problems, the worst first.</summary>
    internal IReadOnlyList<Problem> Current => [.. All.TakeWhile(problem => problem.EndedAt is null)];

    /// <summary>
    /// The number of occurrences of this kind since the start. For the log, the number of lost lines.
    /// </summary>
    internal long GetTotalCount(ProblemKind kind)
    {
        lock (_lock)
            return _totalsByKind[(int)kind];
    }

    /// <summary>The problem exists now.</summary>
    internal bool IsActive(ProblemKind kind, string subject, Severity minSeverity = Severity.Info)
    {
        lock (_lock)
            return _current.GetValueOrDefault((kind, subject))?.Severity >= minSeverity;
    }

    /// <summary>The number of present problems of this kind.</summary>
    internal int GetActiveCount(ProblemKind kind)
    {
        lock (_lock)
            return _current.Values.Count(problem => problem.Kind == kind);
    }

    /// <summary>Records occurrences of an event, such as a failed login.</summary>
    /// <returns>True if the problem is new or no longer planned, and should be logged.</returns>
    internal bool Add(Problem problem, int count = 1) => Record(problem, firstCount: count, laterCount: count);

    /// <summary>Records or updates a lasting state, such as a full pool. It counts as one occurrence.</summary>
    /// <returns>True if the problem is new or no longer planned, and should be logged.</returns>
    internal bool Set(Problem problem) => Record(problem, firstCount: 1, laterCount: 0);

    /// <summary>Ends a problem.</summary>
    /// <returns>False if there was none.</returns>
    internal bool Resolve(ProblemKind kind, string subject)
    {
        lock (_lock)
        {
            if (!_current.Remove((kind, subject), out var existing))
                return false;
            if (_past.Count == MaxPastProblems)
                _past.RemoveAt(0);
            _past.Add((kind, subject), existing with { EndedAt = clock.GetUtcNow() });
            return true;
        }
    }

    private bool Record(Problem problem, int firstCount, int laterCount)
    {
        var key = (problem.Kind, problem.Subject);
        lock (_lock)
        {
            if (_current.TryGetValue(key, out var existing))
            {
                _totalsByKind[(int)problem.Kind] += laterCount;
                _current[key] = problem with { StartedAt = existing.StartedAt, Count = existing.Count + laterCount };
                return existing.Severity == Severity.Info && problem.Severity != Severity.Info;
            }

            _past.Remove(key);
            _totalsByKind[(int)problem.Kind] += firstCount;
            _current[key] = problem with { StartedAt = clock.GetUtcNow(), Count = firstCount };
            return true;
        }
    }
}
