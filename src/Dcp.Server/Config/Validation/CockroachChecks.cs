namespace Dcp.Server.Config.Validation;

/// <summary>Advice from CockroachDB's documentation on connection pools.</summary>
internal static class CockroachChecks
{
    /// <summary>The recommended number of active connections for each vCPU.</summary>
    private const int MinPerVcpu = 2,
        MaxPerVcpu = 4;

    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        CheckSize(config, database, problems);
        var settings = config.GetSettings(database);
        var dialect = database.Dialect;
        if (dialect.DrainsNodes && settings.PoolMode == PoolMode.Session && !settings.MigratesSessions)
            problems.Warning(
                "with pool_mode = session and move_sessions = 0, clients are disconnected when their node drains; use "
                    + "pool_mode = transaction to move them without errors"
            );
        if (settings.MigratesSessions && !dialect.CanMigrateSessions)
            problems.Error("move_sessions requires flavor=cockroachdb: other databases cannot migrate sessions");
        if (
            (database.FollowerReads && !dialect.HasFollowerReads)
            || (settings.QualityOfService == QualityOfService.Critical && !dialect.HasQualityOfService)
        )
            problems.Error(
                $"{(database.FollowerReads ? "follower_reads" : "quality_of_service=critical")} requires "
                    + "flavor=cockroachdb: other databases do not support it"
            );
        if (database.DiscoversNodes && database.Check.User is null && database.User is null)
            problems.Error("node_list=cluster requires check_user or user to log in to the database");
        if (
            dialect.RejectsUnknownUsersFirst
            && database is { Check: { Method.Kind: CheckKind.Pgsql, User: null }, User: null }
        )
            problems.Warning(
                "check=pgsql without check_user logs in as \"dcp\", which fails unless that user exists, and CockroachDB "
                    + "Cloud throttles an address after failed logins; set check_user to an existing user, or check=off"
            );
        if (database.DiscoversNodes && !database.Check.IsEnabled)
            problems.Warning(
                "node_list=cluster is set without check, so an unreachable node is detected only when logins fail"
            );
        if (database.VirtualClusters.Names.Count > 0 && database.Flavor != Flavor.Auto && !dialect.HasVirtualClusters)
            problems.Error("virtual_clusters requires flavor=cockroachdb: other databases do not support it");
        foreach (
            var cluster in database.VirtualClusters.Names.Where(cluster =>
                cluster != "*" && !VirtualCluster.IsValidName(cluster)
            )
        )
            problems.Error(
                $"virtual_clusters: invalid name \"{cluster}\"; use up to {VirtualCluster.MaxNameLength} lowercase "
                    + "letters, digits and hyphens, with no leading hyphen"
            );
        if (settings.RetriesDrained && !dialect.DrainsNodes)
            problems.Error(
                "retry_drained requires flavor=cockroachdb: remove it, because dcp retries what is safe on other "
                    + "databases by default"
            );
    }

    /// <summary>
    /// Reports a number of connections that is more than 50 % above or below the recommendation. The upper bound of a
    /// pool's automatic size may be twice as high, so that there is a range to search.
    /// </summary>
    private static void CheckSize(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        if (database.NodeVcpus == 0)
            return;
        var settings = config.GetSettings(database, database.User);
        var hasDatabaseLimit = settings.MaxDbConnections > 0;
        var isAutoSized = !hasDatabaseLimit && settings.AutoSizeBounds is not null;
        var limitPerPooler = hasDatabaseLimit ? settings.MaxDbConnections : settings.PoolSize;
        var poolerCount = settings.LimitScope == LimitScope.Node ? Math.Max(1, config.ClusterSize) : 1;
        var totalConnections = (long)limitPerPooler * poolerCount;
        var vcpus = (long)database.NodeVcpus * database.Targets.Count;
        var recommendation =
            $"{database.Targets.Count} hosts with {database.NodeVcpus} vCPUs each need {MinPerVcpu * vcpus} to "
            + $"{MaxPerVcpu * vcpus} connections in total ({MinPerVcpu} to {MaxPerVcpu} per vCPU)";
        var settingName =
            hasDatabaseLimit ? "max_db_connections"
            : isAutoSized ? "auto_pool_size_max"
            : database.User is null ? "the pool size of each user"
            : "the pool size";
        var configuredText =
            $"{settingName} ({limitPerPooler}{(poolerCount > 1 ? $" on each of {poolerCount} nodes" : "")})";
        if (limitPerPooler == 0)
            problems.Warning($"{settingName} is unlimited; {recommendation}");
        else if (2 * totalConnections > (isAutoSized ? 4 : 3) * MaxPerVcpu * vcpus)
            problems.Warning($"{configuredText} is far more than CockroachDB can use at once; {recommendation}");
        else if (2 * totalConnections < MinPerVcpu * vcpus)
            problems.Warning($"{configuredText} cannot keep the database busy; {recommendation}");
    }
}
