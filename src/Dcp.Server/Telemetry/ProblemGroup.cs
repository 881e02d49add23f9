namespace Dcp.Server.Telemetry;

/// <summary>The problems of a monitor that finds all of them again in each pass. One thread at a time.</summary>
internal sealed class ProblemGroup(Problems problems)
{
    private HashSet<(ProblemKind Kind, string Subject)> _listed = [];

    /// <summary>Lists these problems, and ends the others of the last pass.</summary>
    internal void Replace(IReadOnlyList<Problem> found)
    {
        if (found.Count + _listed.Count == 0)
            return;
        var previous = _listed;
        _listed = [.. found.Select(problem => (problem.Kind, problem.Subject))];
        foreach (var problem in found)
            problems.Set(problem);
        foreach (var (kind, subject) in previous.Except(_listed))
            problems.Resolve(kind, subject);
    }
}
