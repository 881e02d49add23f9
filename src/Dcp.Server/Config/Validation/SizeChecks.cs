namespace Dcp.Server.Config.Validation;

/// <summary>Checks the sizes of pools against each other and against the limits on connections.</summary>
internal static class SizeChecks
{
    internal static void CheckGlobal(PoolerSettings settings, ConfigDraft draft)
    {
        var problems = draft.Problems;
        if (settings.MaxClientConn == 0)
            problems.Warning(draft.GetPosition("max_client_conn"), "no client can connect: max_client_conn is 0");
        WarnIfAbove("min_pool_size", settings.MinPoolSize, "default_pool_size", settings.DefaultPoolSize);
        WarnIfAbove("default_pool_size", settings.DefaultPoolSize, "max_db_connections", settings.MaxDbConnections);
        WarnIfAbove("default_pool_size", settings.DefaultPoolSize, "max_user_connections", settings.MaxUserConnections);
        if (settings.ReservePoolSize == 0)
            return;
        var (reserveTimeout, waitTimeout) = (settings.ReservePoolTimeout, settings.QueryWaitTimeout);
        if (reserveTimeout == TimeSpan.Zero)
            problems.Warning(
                draft.GetPosition("reserve_pool_timeout"),
                "the reserve pool is never used: reserve_pool_timeout is 0"
            );
        else if (waitTimeout > TimeSpan.Zero && reserveTimeout >= waitTimeout)
            problems.Warning(
                draft.GetPosition("reserve_pool_timeout"),
                "the reserve pool is never used: query_wait_timeout expires before reserve_pool_timeout"
            );

        void WarnIfAbove(string setting, int value, string limit, int max) =>
            SizeChecks.WarnIfAbove(problems, draft.GetPosition(setting), "", (setting, value), (limit, max));
    }

    internal static void CheckDatabase(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        var settings = config.GetSettings(database);
        var (poolSize, maxDbConnections) = (settings.DefaultPoolSize, settings.MaxDbConnections);
        if (poolSize == PoolerSettings.Auto)
            CheckAutoSize(settings, database, problems);
        else if (database.Overrides.Has("min_pool_size"))
            WarnIfAbove(
                problems,
                ("min_pool_size", settings.MinPoolSize),
                ("the pool size", config.GetSettings(database, database.User).PoolSize)
            );
        if (database.Overrides.Has("pool_size"))
            WarnIfAbove(problems, ("pool_size", poolSize), ("max_db_connections", maxDbConnections));
    }

    internal static void CheckUser(DcpConfig config, UserConfig user, ProblemList problems)
    {
        var settings = config.GetSettings(null, user.Name);
        if (user.Overrides.Has("pool_size") && user.Overrides.Has("max_user_connections"))
            WarnIfAbove(
                new EntryProblems(problems, user.At, $"user \"{user.Name}\""),
                ("pool_size", settings.DefaultPoolSize),
                ("max_user_connections", settings.MaxUserConnections)
            );
    }

    /// <summary>Checks the settings of an automatic size.</summary>
    private static void CheckAutoSize(PoolerSettings settings, DatabaseConfig database, EntryProblems problems)
    {
        var (min, max) = (settings.AutoPoolSizeMin, settings.AutoPoolSizeMax);
        if (settings.PoolMode == PoolMode.Session)
            problems.Error(
                "pool_size = auto requires pool_mode = transaction or statement: in session pooling, each client holds "
                    + "a server connection until it disconnects"
            );
        if (database is { AutoPoolSignals.Kind: CheckKind.Query, Check.User: null, User: null })
            problems.Error("auto_pool_signals=query requires check_user or user to log in to the database");
        if (min > max)
            problems.Error($"auto_pool_size_min ({min}) exceeds auto_pool_size_max ({max})");
        WarnIfAbove(problems, ("min_pool_size", settings.MinPoolSize), ("auto_pool_size_max", max));
        if (settings.MaxDbConnections > 0 && max > settings.MaxDbConnections)
            problems.Warning(
                $"auto_pool_size_max ({max}) exceeds max_db_connections ({settings.MaxDbConnections}), which still "
                    + "applies but is ignored by automatic sizing"
            );
        if (settings.ReservePoolSize > 0)
            problems.Warning("reserve_pool_size has no effect with pool_size = auto");
    }

    private static void WarnIfAbove(
        EntryProblems entry,
        (string Name, int Value) setting,
        (string Name, int Value) limit
    ) => WarnIfAbove(entry.Problems, entry.At, $"{entry.Title}: ", setting, limit);

    /// <summary>Warns of a value above a limit. A limit of 0 is none.</summary>
    private static void WarnIfAbove(
        ProblemList problems,
        Position at,
        string prefix,
        (string Name, int Value) setting,
        (string Name, int Value) limit
    )
    {
        if (limit.Value > 0 && setting.Value > limit.Value)
            problems.Warning(
                at,
                $"{prefix}{setting.Name} ({setting.Value}) exceeds {limit.Name} ({limit.Value}), which takes precedence"
            );
    }
}
