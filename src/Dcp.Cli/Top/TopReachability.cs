using Dcp.Cli.Admin;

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

    /// <summary>
    /// Returns lines for: how many databases and frontends are reachable, the unreachable ones that have no reported
    /// problem, and the down hosts of the rest.
    /// </summary>
    internal IEnumerable<TopCell[]> GetLines()
    {
        var targetsByOwner = targets.GroupBy(row => (Kind: row.Text("kind"), Name: row.Text("owner"))).ToList();
        if (targetsByOwner.Count == 0)
            yield break;
        var unreachable = targetsByOwner.Where(owner => owner.All(IsDown) || HasProblem(owner.Key)).ToList();
        yield return
        [
            .. targetsByOwner
                .GroupBy(owner => owner.Key.Kind)
                .OrderBy(ownersOfKind => ownersOfKind.Key, StringComparer.Ordinal)
                .Select(ownersOfKind =>
                {
                    var reachableOrUntried = ownersOfKind.Except(unreachable).ToList();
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
        foreach (var owner in unreachable.Where(owner => !HasProblem(owner.Key)))
        {
            var reason = owner.Select(row => row.Text("last_check")).FirstOrDefault(text => text.Length > 0);
            yield return
            [
                new(
                    ResultFormatter.Sanitize($"{owner.Key.Name}: no host up{(reason is null ? "" : $" ({reason})")}"),
                    TopStyle.Bad
                ),
            ];
        }

        var downHosts = targetsByOwner.Except(unreachable).SelectMany(owner => owner).Where(IsDown).ToList();
        if (downHosts.Count > 0)
            yield return
            [
                new(
                    ResultFormatter.Sanitize(
                        $"down: {string.Join(", ", downHosts.Select(row => $"{row.Text("owner")}/{row.Text("name")}"))}"
                    ),
                    TopStyle.Warning
                ),
            ];
    }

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
