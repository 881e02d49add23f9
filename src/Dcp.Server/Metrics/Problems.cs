namespace Dcp.Server.Metrics;

/// <summary>
/// The present and past problems on this host, for the console, the page and metrics. The log mentions each once, when
/// it begins. Any thread.
/// </summary>
internal sealed class Problems(TimeProvider clock)
{
    /// <summary>Limit of past problems. The oldest ones are removed first.</summary>
    private const int Most = 100;

    private readonly Lock _gate = new();
    private readonly Dictionary<(ProblemKind, string), Problem> _all = [];
    private readonly long[] _counts = new long[Enum.GetValues<ProblemKind>().Length];

    /// <summary>Present problems first, then the latest past ones.</summary>
    internal IReadOnlyList<Problem> All
    {
        get
        {
            lock (_gate)
                return
                [
                    .. _all
                        .Values.OrderBy(problem => problem.Until is not null)
                        .ThenByDescending(problem => problem.Since),
                ];
        }
    }

    /// <summary>
    /// The number of occurrences of this kind since the start. For the log, the number of lost lines.
    /// </summary>
    internal long CountOf(ProblemKind kind)
    {
        lock (_gate)
            return _counts[(int)kind];
    }

    /// <summary>The problem exists now.</summary>
    internal bool Has(ProblemKind kind, string subject)
    {
        lock (_gate)
            return _all.TryGetValue((kind, subject), out var known) && known.Until is null;
    }

    /// <summary>The number of present problems of this kind.</summary>
    internal int NowOf(ProblemKind kind)
    {
        lock (_gate)
            return _all.Values.Count(problem => problem.Kind == kind && problem.Until is null);
    }

    /// <summary>Notes an occurrence of a problem.</summary>
    /// <param name="subject">The address, name or file that has the problem.</param>
    /// <param name="advice">Sentences that follow the text and say what to do.</param>
    /// <returns>True if the problem is new and should be logged.</returns>
    internal bool Add(ProblemKind kind, string subject, string text, int count = 1, string? advice = null)
    {
        if (advice is not null)
            text = $"{text} {advice}";
        lock (_gate)
        {
            _counts[(int)kind] += count;
            if (_all.TryGetValue((kind, subject), out var known) && known.Until is null)
            {
                _all[(kind, subject)] = known with { Text = text, Advice = advice, Count = known.Count + count };
                return false;
            }

            if (known is null && _all.Count >= Most)
                MakeRoom();
            _all[(kind, subject)] = new Problem(kind, subject, text, clock.GetUtcNow(), null, count)
            {
                Advice = advice,
            };
            return true;
        }
    }

    /// <summary>Ends a problem.</summary>
    /// <returns>False if there was none.</returns>
    internal bool End(ProblemKind kind, string subject)
    {
        lock (_gate)
        {
            if (!_all.TryGetValue((kind, subject), out var known) || known.Until is not null)
                return false;
            _all[(kind, subject)] = known with { Until = clock.GetUtcNow() };
            return true;
        }
    }

    /// <summary>Forgets the oldest past problem. Present ones stay, however many there are.</summary>
    private void MakeRoom()
    {
        if (_all.Values.Where(problem => problem.Until is not null).MinBy(problem => problem.Since) is { } oldest)
            _all.Remove((oldest.Kind, oldest.Subject));
    }
}
