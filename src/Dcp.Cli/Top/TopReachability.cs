using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>Shows which databases and frontends can be reached, in the words of the web page.</summary>
/// <param name="targets">Rows of SHOW TARGETS.</param>
/// <param name="problems">The rows of SHOW PROBLEMS for present problems.</param>
internal sealed class TopReachability(IReadOnlyList<TopRow> targets, IReadOnlyList<TopRow> problems)
{
    private const string Database = "database";

    private readonly HashSet<string> _reported =
    [
        .. problems.Where(problem => problem.Text("kind") == Database).Select(problem => problem.Text("subject")),
    ];

    /// <summary>
    /// The number of reachable ones, the unreachable ones without a reported problem, and hosts that others have
    /// replaced.
    /// </summary>
    internal IEnumerable<TopCell[]> Lines()
    {
        var owners = targets.GroupBy(row => (Kind: row.Text("kind"), Name: row.Text("owner"))).ToList();
        if (owners.Count == 0)
            yield break;
        var unreachable = owners
            .Where(owner => owner.All(IsDown) || (owner.Key.Kind == Database && _reported.Contains(owner.Key.Name)))
            .ToList();
        yield return
        [
            .. owners
                .GroupBy(owner => owner.Key.Kind)
                .OrderBy(kind => kind.Key, StringComparer.Ordinal)
                .Select(kind =>
                {
                    var others = kind.Except(unreachable).ToList();
                    var untried = others.Count(owner => owner.All(IsUntried));
                    return new TopCell(
                        untried == kind.Count()
                            ? $"{kind.Key}s not tried yet   "
                            : $"{kind.Key}s {others.Count - untried} of {kind.Count()} reachable"
                                + (untried > 0 ? $", {untried} not tried yet   " : "   "),
                        others.Count < kind.Count() ? TopStyle.Bad : TopStyle.Plain
                    );
                }),
        ];
        foreach (var owner in unreachable.Where(owner => !_reported.Contains(owner.Key.Name)))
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

        var down = owners.Except(unreachable).SelectMany(owner => owner).Where(IsDown).ToList();
        if (down.Count > 0)
            yield return
            [
                new(
                    ResultFormatter.Sanitize(
                        $"down: {string.Join(", ", down.Select(row => $"{row.Text("owner")}/{row.Text("name")}"))}"
                    ),
                    TopStyle.Warning
                ),
            ];
    }

    /// <summary>The host has no check, and no client has needed it.</summary>
    internal static bool IsUntried(TopRow target) =>
        target.Text("status") == "no check"
        && target.Text("total_connections") == "0"
        && target.Number("connections") == 0;

    internal static bool IsDown(TopRow target) =>
        target.Text("status") is var status
        && (status.StartsWith("DOWN", StringComparison.Ordinal) || status == "MAINT");
}
