namespace Dcp.Cli.Top;

/// <summary>Shows which databases and frontends can be reached, in the words of the web page.</summary>
/// <param name="targets">Rows of SHOW TARGETS.</param>
/// <param name="problems">The rows of SHOW PROBLEMS for present problems.</param>
internal sealed class TopReachability(IReadOnlyList<TopRow> targets, IReadOnlyList<TopRow> problems)
{
    private const string DatabaseKind = "database";

    private readonly HashSet<string> _databasesWithProblems =
    [
        .. problems.Where(problem => problem.Text("kind") == DatabaseKind).Select(problem => problem.Text("subject")),
    ];

    private readonly IReadOnlyList<IGrouping<(string Kind, string Name), TopRow>> _owners =
    [
        .. targets.GroupBy(row => (row.Text("kind"), row.Text("owner"))),
    ];

    /// <summary>The line that counts the reachable databases and frontends, if there are any.</summary>
    internal IEnumerable<TopCell[]> GetLines()
    {
        if (_owners.Count == 0)
            yield break;
        yield return
        [
            .. _owners
                .GroupBy(owner => owner.Key.Kind)
                .OrderBy(ownersOfKind => ownersOfKind.Key, StringComparer.Ordinal)
                .Select(ownersOfKind =>
                {
                    var reachableOrUntried = ownersOfKind.Where(owner => !IsUnreachable(owner)).ToList();
                    var untriedCount = reachableOrUntried.Count(owner => owner.All(IsUntried));
                    return new TopCell(
                        untriedCount == ownersOfKind.Count()
                            ? $"{ownersOfKind.Key}s not tried yet   "
                            : $"{ownersOfKind.Key}s {reachableOrUntried.Count - untriedCount} of {ownersOfKind.Count()} reachable"
                                + (untriedCount > 0 ? $", {untriedCount} not tried yet   " : "   "),
                        reachableOrUntried.Count < ownersOfKind.Count() ? TopStyle.Bad : TopStyle.Plain
                    );
                }),
        ];
    }

    private bool IsUnreachable(IGrouping<(string Kind, string Name), TopRow> owner) =>
        owner.All(IsDown) || HasProblem(owner.Key);

    private bool HasProblem((string Kind, string Name) owner) =>
        owner.Kind == DatabaseKind && _databasesWithProblems.Contains(owner.Name);

    /// <summary>The host has no check, and no client has needed it.</summary>
    internal static bool IsUntried(TopRow target) =>
        target.Text("status") == "no check"
        && target.Text("total_connections") == "0"
        && target.Number("connections") == 0;

    internal static bool IsDown(TopRow target) =>
        target.Text("status") is var status
        && (status.StartsWith("DOWN", StringComparison.Ordinal) || status == "MAINT");
}
