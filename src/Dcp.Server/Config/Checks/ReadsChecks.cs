namespace Dcp.Server.Config.Checks;

/// <summary>Requirements for entries that use standbys.</summary>
internal static class ReadsChecks
{
    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        var reads = database.Reads;
        if (database.Flavor == Flavor.CockroachDb)
        {
            if (reads.Mode != ReadsMode.Off && !database.FollowerReads)
                problems.Error(
                    "with CockroachDB, reads needs follower_reads=1 too: "
                        + "such reads miss what other connections have written in the last five seconds"
                );
            if (reads.Consistency == ReadsConsistency.Strong)
                problems.Error("follower reads see the past: with CockroachDB, reads_consistency can only be session");
            return;
        }

        if (reads.Lag is not null && database.Check.User is null && database.User is null)
            problems.Error(
                $"{(reads.Mode == ReadsMode.Off ? "max_lag" : "reads")} asks the hosts how far they are: "
                    + "it needs check_user, or user"
            );
        if (reads.IsSwitchedOff && database is { SessionAttrs: SessionAttrs.Any, Targets.Count: > 1 })
            problems.Warning(
                "with reads=off and target_session_attrs=any, writes go to standbys too: set target_session_attrs=primary"
            );
        if (reads.Mode == ReadsMode.Off)
            return;
        if (database.SessionAttrs is not (SessionAttrs.ReadWrite or SessionAttrs.Primary))
            problems.Error("with reads, writes go to the primary: target_session_attrs must be read-write or primary");
        if (database.Targets.Count < 2)
            problems.Warning("reads has no effect with one host: name the standbys too");
        if (config.SettingsOf(database).PoolMode == PoolMode.Session)
            problems.Warning("reads has no effect with pool_mode = session: a client keeps its server");
    }
}
