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
        var isCockroach = database.Flavor == Flavor.CockroachDb;
        if (isCockroach && settings.PoolMode == PoolMode.Session && !settings.MovesSessions)
            problems.Warning(
                "pool_mode = session with move_sessions = 0: a client keeps its server, so the connection of each client breaks when its node drains; pool_mode = transaction moves them without an error"
            );
        if (settings.MovesSessions && !isCockroach)
            problems.Error("move_sessions needs flavor=cockroachdb: no other database gives a session away");
        if ((database.FollowerReads || settings.QualityOfService == QualityOfService.Critical) && !isCockroach)
            problems.Error(
                $"{(database.FollowerReads ? "follower_reads" : "quality_of_service=critical")} needs flavor=cockroachdb: other databases do not know it"
            );
        if (database.FollowsNodeList && database.Check.User is null && database.User is null)
            problems.Error("node_list=cluster logs in: it needs check_user, or user");
        if (database.FollowsNodeList && !database.Check.IsOn)
            problems.Warning(
                "node_list=cluster without check: a node that is listed and cannot be reached is found out by failing logins only"
            );
        if (database.VirtualClusters.Names.Count > 0 && database.Flavor == Flavor.PostgreSql)
            problems.Error("virtual_clusters needs flavor=cockroachdb: no other database has them");
        foreach (
            var cluster in database.VirtualClusters.Names.Where(cluster =>
                cluster != "*" && !VirtualCluster.IsName(cluster)
            )
        )
            problems.Error(
                $"virtual_clusters: \"{cluster}\" is not a possible name; it takes lower-case letters, digits and dashes, no dash first, {VirtualCluster.LongestName} at most"
            );
        if (settings.RunsDrained && !isCockroach)
            problems.Error(
                "retry_drained needs flavor=cockroachdb: other databases may also disconnect in the middle of a request"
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
            $"{database.Targets.Count} hosts with {database.NodeVcpus} vCPUs each want {Least * vcpus} to {Most * vcpus} in all ({Least} to {Most} for each vCPU)";
        var what =
            isDatabases ? "max_db_connections"
            : isBound ? "auto_pool_size_max"
            : database.User is null ? "the pool size of each user"
            : "the pool size";
        var given = $"{what} ({own}{(poolers > 1 ? $" on each of {poolers} nodes" : "")})";
        if (own == 0)
            problems.Warning($"{what} is unlimited; {wanted}");
        else if (2 * all > (isBound ? 4 : 3) * Most * vcpus)
            problems.Warning($"{given} is far more than CockroachDB can use at a time; {wanted}");
        else if (2 * all < Least * vcpus)
            problems.Warning($"{given} cannot keep the database busy; {wanted}");
    }
}
