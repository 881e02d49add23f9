namespace Dcp.Server.Config.Checks;

/// <summary>Advice from CockroachDB's documentation on connection pools.</summary>
internal static class CockroachChecks
{
    /// <summary>The recommended number of active connections for each vCPU.</summary>
    private const int Least = 2,
        Most = 4;

    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        Size(config, database, problems);
        var settings = config.SettingsOf(database);
        var dialect = database.Dialect;
        if (dialect.DrainsNodes && settings.PoolMode == PoolMode.Session && !settings.MovesSessions)
            problems.Warning(
                "with pool_mode = session and move_sessions = 0, clients are disconnected when their node drains; use "
                    + "pool_mode = transaction to move them without errors"
            );
        if (settings.MovesSessions && !dialect.CanMigrateSessions)
            problems.Error("move_sessions requires flavor=cockroachdb: other databases cannot migrate sessions");
        if (
            (database.FollowerReads && !dialect.HasFollowerReads)
            || (settings.QualityOfService == QualityOfService.Critical && !dialect.HasQualityOfService)
        )
            problems.Error(
                $"{(database.FollowerReads ? "follower_reads" : "quality_of_service=critical")} requires "
                    + "flavor=cockroachdb: other databases do not support it"
            );
        if (database.FollowsNodeList && database.Check.User is null && database.User is null)
            problems.Error("node_list=cluster requires check_user or user to log in to the database");
        if (database.FollowsNodeList && !database.Check.IsOn)
            problems.Warning(
                "node_list=cluster is set without check, so an unreachable node is detected only when logins fail"
            );
        if (database.VirtualClusters.Names.Count > 0 && database.Flavor != Flavor.Auto && !dialect.HasVirtualClusters)
            problems.Error("virtual_clusters requires flavor=cockroachdb: other databases do not support it");
        foreach (
            var cluster in database.VirtualClusters.Names.Where(cluster =>
                cluster != "*" && !VirtualCluster.IsName(cluster)
            )
        )
            problems.Error(
                $"virtual_clusters: invalid name \"{cluster}\"; use up to {VirtualCluster.LongestName} lowercase "
                    + "letters, digits and hyphens, with no leading hyphen"
            );
        if (settings.RunsDrained && !dialect.DrainsNodes)
            problems.Error(
                "retry_drained requires flavor=cockroachdb: other databases may also disconnect in the middle of a "
                    + "request"
            );
    }

    /// <summary>
    /// Reports a number of connections that is more than 50 % above or below the recommendation. The upper bound of a
    /// size that steers itself may be twice as high, so that there is a range to search.
    /// </summary>
    private static void Size(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        if (database.NodeVcpus == 0)
            return;
        var settings = config.SettingsOf(database, database.User);
        var isDatabases = settings.MaxDbConnections > 0;
        var isBound = !isDatabases && settings.AutoSize is not null;
        var own = isDatabases ? settings.MaxDbConnections : settings.PoolSize;
        var poolers = settings.LimitScope == LimitScope.Node ? Math.Max(1, config.ClusterSize) : 1;
        var all = (long)own * poolers;
        var vcpus = (long)database.NodeVcpus * database.Targets.Count;
        var wanted =
            $"{database.Targets.Count} hosts with {database.NodeVcpus} vCPUs each need {Least * vcpus} to "
            + $"{Most * vcpus} connections in total ({Least} to {Most} per vCPU)";
        var what =
            isDatabases ? "max_db_connections"
            : isBound ? "auto_pool_size_max"
            : database.User is null ? "the pool size of each user"
            : "the pool size";
        var given = $"{what} ({own}{(poolers > 1 ? $" on each of {poolers} nodes" : "")})";
        if (own == 0)
            problems.Warning($"{what} is unlimited; {wanted}");
        else if (2 * all > (isBound ? 4 : 3) * Most * vcpus)
            problems.Warning($"{given} is far more than CockroachDB can use at once; {wanted}");
        else if (2 * all < Least * vcpus)
            problems.Warning($"{given} cannot keep the database busy; {wanted}");
    }
}
