namespace Dcp.Server.Config.Validation;

/// <summary>Checks the limits that all nodes share.</summary>
internal static class ClusterChecks
{
    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        var settings = config.GetSettings(database, database.User);
        if (settings.LimitScope == LimitScope.Node)
            return;
        var nodeCount = config.ClusterSize;
        if (nodeCount < 2)
        {
            problems.Error(
                "scope=cluster (or limit_scope) requires a [cluster] section that lists the nodes ('node NAME = "
                    + "ADDRESS')"
            );
            return;
        }
        CheckLimit("max_db_connections", settings.MaxDbConnections);
        CheckLimit("the pool size", settings.PoolSize);
        if (settings.ReservePoolSize > 0)
            problems.Warning("reserve_pool_size has no effect with scope=cluster");

        void CheckLimit(string limitName, int value) =>
            Check(problems.At, $"{problems.Title}: {limitName}", value, nodeCount, problems.Problems);
    }

    /// <summary>Checks the shared limits of users, whose pools may be in any database.</summary>
    internal static void CheckUsers(DcpConfig config, ProblemList problems)
    {
        var nodeCount = config.ClusterNodes.Count;
        var areLimitsShared =
            nodeCount > 1 && config.Entries.Any(database => config.GetSettings(database).LimitScope != LimitScope.Node);
        if (!areLimitsShared)
            return;
        foreach (var user in config.Users.Values.Where(user => user.Overrides.Has("pool_size")))
        {
            var size = config.GetSettings(null, user.Name).DefaultPoolSize;
            Check(user.At, $"the pool size of user \"{user.Name}\"", size, nodeCount, problems);
        }
    }

    private static void Check(Position at, string limitName, int value, int nodeCount, ProblemList problems)
    {
        if (value > 0 && value < nodeCount)
            problems.Error(
                at,
                $"{limitName} ({value}) is less than the number of nodes ({nodeCount}); with scope=cluster, each node needs at "
                    + "least one connection"
            );
    }
}
