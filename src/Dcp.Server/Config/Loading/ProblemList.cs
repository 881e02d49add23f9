namespace Dcp.Server.Config;

/// <summary>
/// Collects the problems of a configuration. Keeps the first <see cref="MaxProblems"/> and counts the rest, so that a
/// large broken file needs limited memory.
/// </summary>
public sealed class ProblemList
{
    /// <summary>Limit of problems that are kept with their text.</summary>
    public const int MaxProblems = 1_000;

    private readonly List<ConfigProblem> _problems = [];
    private int _droppedCount;
    private bool _isStrict;
    private bool _hasFaults;

    public bool HasErrors { get; private set; }

    public void Error(Position at, string text) => Add(ProblemSeverity.Error, at, text);

    public void ErrorIfStrict(Position at, string text) => Add(ProblemSeverity.ErrorIfStrict, at, text);

    public void Warning(Position at, string text) => Add(ProblemSeverity.Warning, at, text);

    public void Note(Position at, string text) => Add(ProblemSeverity.Note, at, text);

    public void Add(ProblemSeverity severity, Position at, string text)
    {
        ConfigProblem problem = new(severity, at.File, at.Line, text);
        if (_isStrict)
            problem = problem.AsStrict;
        HasErrors |= problem.Severity == ProblemSeverity.Error;
        _hasFaults |= problem.Severity == ProblemSeverity.ErrorIfStrict;
        if (_problems.Count < MaxProblems)
            _problems.Add(problem);
        else
            _droppedCount++;
    }

    /// <summary>Reads a file, and also returns the faults and errors that this has added.</summary>
    internal (T Result, IReadOnlyList<ConfigProblem> Faults) Track<T>(Func<T> read)
    {
        var start = _problems.Count;
        var result = read();
        return (result, [.. _problems.Skip(start).Where(problem => problem.Severity >= ProblemSeverity.ErrorIfStrict)]);
    }

    /// <summary>Changes all faults to errors, including later ones.</summary>
    internal void MakeStrict()
    {
        _isStrict = true;
        HasErrors |= _hasFaults;
        for (var i = 0; i < _problems.Count; i++)
            _problems[i] = _problems[i].AsStrict;
    }

    /// <summary>
    /// All problems, sorted by line, with the files in this order (others follow in the order of their discovery). If
    /// some were not kept, a last entry has their number.
    /// </summary>
    public IReadOnlyList<ConfigProblem> ToList(params IReadOnlyList<string> files)
    {
        Dictionary<string, int> order = new(StringComparer.Ordinal);
        foreach (var file in files.Concat(_problems.Select(p => p.File)))
            order.TryAdd(file, order.Count);
        List<ConfigProblem> sorted = [.. _problems.OrderBy(p => order[p.File]).ThenBy(p => p.Line)];
        var severity = HasErrors ? ProblemSeverity.Error : ProblemSeverity.Warning;
        if (_droppedCount > 0)
            sorted.Add(new ConfigProblem(severity, sorted[0].File, 0, $"{_droppedCount} more problems are not listed"));
        return sorted;
    }
}
