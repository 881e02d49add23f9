namespace Dcp.Cli.Top;

/// <summary>
/// Completes the problems of dcp 0.4 and older, which have no severity and leave out hosts that are down.
/// </summary>
internal static class LegacyProblems
{
    /// <summary>These kinds are listed last, so that they cannot hide an outage.</summary>
    private static readonly string[] s_slownessKinds =
    [
        "login",
        "lock",
        "transaction",
        "overload",
        "pinned",
        "busy",
        "pool",
        "state",
    ];

    internal static IEnumerable<TopProblem> Complete(IEnumerable<TopRow> problems, TopReachability reachability)
    {
        var unreachable = reachability.Owners.Where(reachability.IsUnreachable).ToList();
        foreach (var owner in unreachable.Where(owner => !reachability.HasProblem(owner.Key)))
        {
            var reason = owner.Select(row => row.Text("last_check")).FirstOrDefault(text => text.Length > 0);
            yield return new($"{owner.Key.Name}: no host up{(reason is null ? "" : $" ({reason})")}", TopStyle.Bad);
        }

        string[] downHosts =
        [
            .. from owner in reachability.Owners.Except(unreachable)
            from row in owner.Where(TopReachability.IsDown)
            select $"{owner.Key.Name}/{row.Text("name")}",
        ];
        if (downHosts.Length > 0)
            yield return new($"down: {string.Join(", ", downHosts)}", TopStyle.Warning);
        foreach (var row in problems.OrderBy(row => Array.IndexOf(s_slownessKinds, row.Text("kind"))))
            yield return new(
                row.Text("text"),
                row.Text("kind") is "pinned" or "busy" or "pool" or "state" ? TopStyle.Warning : TopStyle.Bad
            );
    }
}
