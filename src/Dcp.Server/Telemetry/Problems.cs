namespace Dcp.Server.Telemetry;

/// <summary>
/// The present and past problems on this host, for the console, the page and metrics. The log mentions each once, when
/// it begins. Any thread.
/// </summary>
internal sealed class Problems(TimeProvider clock)
{
    /// <summary>Limit of past problems. The oldest ones are removed first.</summary>
    private const int MaxPastProblems = 100;

    private readonly Lock _lock = new();
    private readonly Dictionary<(ProblemKind, string), Problem> _problems = [];
    private readonly long[] _totalsByKind = new long[Enum.GetValues<ProblemKind>().Length];

    /// <summary>Present problems first, then the latest past ones.</summary>
    internal IReadOnlyList<Problem> All
    {
        get
        {
            lock (_lock)
                return
                [
                    .. _problems
                        .Values.OrderBy(problem => problem.EndedAt is not null)
                        .ThenByDescending(problem => problem.StartedAt),
                ];
        }
    }

    /// <summary>
    /// The number of occurrences of this kind since the start. For the log, the number of lost lines.
    /// </summary>
    internal long GetTotalCount(ProblemKind kind)
    {
        lock (_lock)
            return _totalsByKind[(int)kind];
    }

    /// <summary>The problem exists now.</summary>
    internal bool IsActive(ProblemKind kind, string subject)
    {
        lock (_lock)
            return _problems.TryGetValue((kind, subject), out var existing) && existing.EndedAt is null;
    }

    /// <summary>The number of present problems of this kind.</summary>
    internal int GetActiveCount(ProblemKind kind)
    {
        lock (_lock)
            return _problems.Values.Count(problem => problem.Kind == kind && problem.EndedAt is null);
    }

    /// <summary>Notes an occurrence of a problem.</summary>
    /// <param name="subject">The address, name or file that has the problem.</param>
    /// <param name="advice">Sentences that follow the text and say what to do.</param>
    /// <returns>True if the problem is new and should be logged.</returns>
    internal bool Add(ProblemKind kind, string subject, string text, int count = 1, string? advice = null)
    {
        if (advice is not null)
            text = $"{text} {advice}";
        lock (_lock)
        {
            _totalsByKind[(int)kind] += count;
            if (_problems.TryGetValue((kind, subject), out var existing) && existing.EndedAt is null)
            {
                _problems[(kind, subject)] = existing with
                {
                    Text = text,
                    Advice = advice,
                    Count = existing.Count + count,
                };
                return false;
            }

            if (existing is null && _problems.Count >= MaxPastProblems)
                EvictOldest();
            _problems[(kind, subject)] = new Problem(kind, subject, text, clock.GetUtcNow(), null, count)
            {
                Advice = advice,
            };
            return true;
        }
    }

    /// <summary>Ends a problem.</summary>
    /// <returns>False if there was none.</returns>
    internal bool Resolve(ProblemKind kind, string subject)
    {
        lock (_lock)
        {
            if (!_problems.TryGetValue((kind, subject), out var existing) || existing.EndedAt is not null)
                return false;
            _problems[(kind, subject)] = existing with { EndedAt = clock.GetUtcNow() };
            return true;
        }
    }

    /// <summary>Forgets the oldest past problem. Present ones stay, however many there are.</summary>
    private void EvictOldest()
    {
        if (
            _problems.Values.Where(problem => problem.EndedAt is not null).MinBy(problem => problem.StartedAt) is
            { } oldest
        )
            _problems.Remove((oldest.Kind, oldest.Subject));
    }
}
