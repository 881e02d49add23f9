using Dcp.Server.Config;
using Dcp.Server.Config.Validation;
using Dcp.Server.Pools;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>
/// Names the standbys on which a vacuum fails transactions. Its replay waits for the end of each transaction whose
/// snapshot it has met, while that transaction's next statement waits for the replay. On the pools' first reactor.
/// </summary>
internal static class StandbyFeedbackCheck
{
    /// <summary>A file may have thousands of entries.</summary>
    private const int MaxHosts = 50;

    private const string FailureText = "could not read hot_standby_feedback";

    /// <summary>Has no row on a primary. A pooler may report a former role at the login.</summary>
    private const string FeedbackSql =
        "SELECT pg_catalog.current_setting('hot_standby_feedback') WHERE pg_catalog.pg_is_in_recovery()";

    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAsync(
        PoolSet pools,
        IEnumerable<DatabaseConfig> entries
    )
    {
        ProblemList problems = new();
        var hosts =
            from entry in entries
            where WaitsForReplay(pools.Registry.Config, entry)
            let database = pools.Registry.FindOrCreate(entry.Name)
            where database is not null
            from host in DatabaseTargets.GetEntries(database)
            select (entry, database, host);
        foreach (var (index, (entry, database, host)) in hosts.DistinctBy(item => $"{item.host.Target}").Index())
        {
            if (index == MaxHosts)
            {
                problems.Warning(entry.At, $"hot_standby_feedback was read from only {MaxHosts} hosts");
                break;
            }

            var (login, loginProblem) = await DatabaseTargets.GetLagLoginAsync(pools, database, host);
            var dbName = entry.Check.DbName ?? DirectLogin.GetDbName(entry);
            var problem = login is null
                ? $"{FailureText}: {loginProblem}"
                : await FindProblemAsync(pools, host.Target, login with { DbName = dbName });
            if (problem is not null)
                problems.Warning(entry.At, $"database \"{entry.Name}\": {host.Target}: {problem}");
        }

        return problems.ToList();
    }

    private static bool WaitsForReplay(DcpConfig config, DatabaseConfig entry) =>
        entry is { Dialect.HasStandbys: true, Reads.Mode: not ReadsMode.Off }
        && entry.Reads.Consistency != ReadsConsistency.Session
        && !ReadsChecks.HasOnlySessionPooling(config, entry);

    /// <summary>The problem of the first address that has one.</summary>
    private static async Task<string?> FindProblemAsync(PoolSet pools, Target target, DatabaseLogin login)
    {
        var endPoints = await pools.Resolver.ResolveAsync(target);
        if (endPoints is [])
            return $"{FailureText}: could not resolve host name";
        foreach (var endPoint in endPoints)
        {
            ConnectRequest request = new(
                pools.Reactors[0],
                target,
                endPoint,
                new RoundTrip(),
                login,
                DirectLogin.Timeout
            );
            if (await FindProblemAsync(request) is { } problem)
                return problem;
        }

        return null;
    }

    private static async Task<string?> FindProblemAsync(ConnectRequest request)
    {
        var (opened, connectFailure) = await CheckSession.OpenAsync(request);
        using var session = opened;
        if (session is null)
            return $"{FailureText}: {connectFailure!.Reason}";
        return await session.QueryAsync(FeedbackSql) switch
        {
            (_, { } failure) => $"{FailureText}: {failure.Info}",
            ([] or [["on"]], _) => null,
            _ => "updates on the primary can fail read-only transactions on this standby with 40001; "
                + "set hot_standby_feedback = on there",
        };
    }
}
