namespace Dcp.Server.Config.Checks;

/// <summary>Checks the sizes of pools against each other and against the limits on connections.</summary>
internal static class SizeChecks
{
    internal static void Global(PoolerSettings settings, ConfigDraft draft)
    {
        var problems = draft.Problems;
        if (settings.MaxClientConn == 0)
            problems.Warning(draft.PositionOf("max_client_conn"), "no client can connect: max_client_conn is 0");
        AtMost("min_pool_size", settings.MinPoolSize, "default_pool_size", settings.DefaultPoolSize);
        AtMost("default_pool_size", settings.DefaultPoolSize, "max_db_connections", settings.MaxDbConnections);
        AtMost("default_pool_size", settings.DefaultPoolSize, "max_user_connections", settings.MaxUserConnections);
        if (settings.ReservePoolSize == 0)
            return;
        var (reserve, wait) = (settings.ReservePoolTimeout, settings.QueryWaitTimeout);
        if (reserve == TimeSpan.Zero)
            problems.Warning(
                draft.PositionOf("reserve_pool_timeout"),
                "the reserve pool is never used: reserve_pool_timeout is 0"
            );
        else if (wait > TimeSpan.Zero && reserve >= wait)
            problems.Warning(
                draft.PositionOf("reserve_pool_timeout"),
                "the reserve pool is never used: query_wait_timeout expires before reserve_pool_timeout"
            );

        void AtMost(string setting, int value, string limit, int most) =>
            SizeChecks.AtMost(problems, draft.PositionOf(setting), "", (setting, value), (limit, most));
    }

    internal static void Database(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        var settings = config.SettingsOf(database);
        var (size, connections) = (settings.DefaultPoolSize, settings.MaxDbConnections);
        if (size == PoolerSettings.Auto)
            Auto(settings, database, problems);
        else if (database.Own.Has("min_pool_size"))
            AtMost(
                problems,
                ("min_pool_size", settings.MinPoolSize),
                ("the pool size", config.SettingsOf(database, database.User).PoolSize)
            );
        if (database.Own.Has("pool_size"))
            AtMost(problems, ("pool_size", size), ("max_db_connections", connections));
    }

    internal static void User(DcpConfig config, UserConfig user, ProblemList problems)
    {
        var settings = config.SettingsOf(null, user.Name);
        if (user.Own.Has("pool_size") && user.Own.Has("max_user_connections"))
            AtMost(
                new EntryProblems(problems, user.At, $"user \"{user.Name}\""),
                ("pool_size", settings.DefaultPoolSize),
                ("max_user_connections", settings.MaxUserConnections)
            );
    }

    /// <summary>Checks the settings of a size that steers itself.</summary>
    private static void Auto(PoolerSettings settings, DatabaseConfig database, EntryProblems problems)
    {
        var (least, most) = (settings.AutoPoolSizeMin, settings.AutoPoolSizeMax);
        if (settings.PoolMode == PoolMode.Session)
            problems.Error(
                "pool_size = auto requires pool_mode = transaction or statement: in session pooling, each client holds "
                    + "a server connection until it disconnects"
            );
        if (database is { AutoPoolSignals.Kind: CheckKind.Query, Check.User: null, User: null })
            problems.Error("auto_pool_signals=query requires check_user or user to log in to the database");
        if (least > most)
            problems.Error($"auto_pool_size_min ({least}) exceeds auto_pool_size_max ({most})");
        AtMost(problems, ("min_pool_size", settings.MinPoolSize), ("auto_pool_size_max", most));
        if (settings.MaxDbConnections > 0 && most > settings.MaxDbConnections)
            problems.Warning(
                $"auto_pool_size_max ({most}) exceeds max_db_connections ({settings.MaxDbConnections}), which still "
                    + "applies but is ignored by automatic sizing"
            );
        if (settings.ReservePoolSize > 0)
            problems.Warning("reserve_pool_size has no effect with pool_size = auto");
    }

    private static void AtMost(EntryProblems entry, (string Name, int Value) setting, (string Name, int Value) limit) =>
        AtMost(entry.All, entry.At, $"{entry.Name}: ", setting, limit);

    /// <summary>Warns of a value above a limit. A limit of 0 is none.</summary>
    private static void AtMost(
        ProblemList problems,
        Position at,
        string where,
        (string Name, int Value) setting,
        (string Name, int Value) limit
    )
    {
        if (limit.Value > 0 && setting.Value > limit.Value)
            problems.Warning(
                at,
                $"{where}{setting.Name} ({setting.Value}) exceeds {limit.Name} ({limit.Value}), which takes precedence"
            );
    }
}
