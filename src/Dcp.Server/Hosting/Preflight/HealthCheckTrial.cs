using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>
/// Runs each entry's health check until a host passes. A check that no host passes keeps all clients out, although
/// their own logins work. On the pools' first reactor.
/// </summary>
internal static class HealthCheckTrial
{
    /// <summary>A file may have thousands of entries.</summary>
    private const int MaxTrials = 50;

    internal static async Task<IReadOnlyList<ConfigProblem>> RunAsync(
        PoolSet pools,
        IEnumerable<DatabaseConfig> entries
    )
    {
        ProblemList problems = new();
        var distinctEntries = entries
            .Where(entry => entry.Check.IsEnabled)
            .DistinctBy(entry => (string.Join(',', entry.Targets), entry.Check, entry.User, entry.Tls, entry.Options));
        foreach (var entry in distinctEntries.Take(MaxTrials))
        {
            if (
                pools.Registry.FindOrCreate(entry.Name) is { } database
                && await FindFailureAsync(pools, database) is { } failure
            )
                problems.Warning(
                    entry.At,
                    $"database \"{entry.Name}\": no host passes its health check, so clients get no server connection "
                        + $"({failure}); correct the check, or set check=off"
                );
        }

        return problems.ToList();
    }

    /// <summary>The result of the first host; null if any host passes.</summary>
    private static async Task<string?> FindFailureAsync(PoolSet pools, Database database)
    {
        string? firstFailure = null;
        foreach (var entry in DatabaseTargets.GetEntries(database))
        {
            foreach (var endPoint in await pools.Resolver.ResolveAsync(entry.Target))
            {
                TargetState target = new(entry, endPoint, pools.Reactors[0].Clock);
                var result = await SharedCheck.RunAsync(
                    DatabaseTargets.CreateCheckRequest(pools, database, target, entry.Check)
                );
                if (result.Passed)
                    return null;
                firstFailure ??= $"{entry.Target}: {TargetLog.DescribeFailure(target, result)}";
            }
        }

        return firstFailure;
    }
}
