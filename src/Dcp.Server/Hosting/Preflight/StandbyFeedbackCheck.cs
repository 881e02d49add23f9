using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// Names the standbys on which a vacuum fails transactions. Its replay waits for the end of each transaction whose
/// snapshot it has met, while that transaction's next statement waits for the replay.
/// </summary>
internal static class StandbyFeedbackCheck
{
    /// <summary>A file may have thousands of entries.</summary>
    private const int MaxHosts = 50;

    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAsync(
        IEnumerable<DatabaseConfig> entries,
        DirectLogin login
    )
    {
        ProblemList problems = new();
        var hosts =
            from entry in entries
            where entry is { Dialect.HasStandbys: true, Reads.Mode: not ReadsMode.Off }
            where entry.Reads.Consistency != ReadsConsistency.Session
            let user = entry.Check.User ?? entry.User
            where user is not null
            from target in entry.Targets
            select (Entry: entry with { Targets = [target] }, Name: $"{target}", User: user);
        foreach (var (entry, name, user) in hosts.DistinctBy(host => host.Name).Take(MaxHosts))
        {
            if (await FindProblemAsync(entry, user, login) is { } problem)
                problems.Warning(entry.At, $"database \"{entry.Name}\": {name}: {problem}");
        }

        return problems.ToList();
    }

    private static async Task<string?> FindProblemAsync(DatabaseConfig entry, string user, DirectLogin login)
    {
        const string failed = "could not read hot_standby_feedback";
        var (opened, outcome) = await login.OpenForMonitoringAsync(entry, user);
        using var session = opened;
        if (session is null)
            return $"{failed}: {outcome.FailureReason}";
        if (!session.IsStandby)
            return null;
        return await session.QueryAsync("SHOW hot_standby_feedback") switch
        {
            (_, { } failure) => $"{failed}: {failure.Info}",
            ([["on"]], _) => null,
            _ => "updates on the primary can fail read-only transactions on this standby with 40001; "
                + "set hot_standby_feedback = on there",
        };
    }
}
