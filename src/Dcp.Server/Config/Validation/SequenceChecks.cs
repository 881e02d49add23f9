namespace Dcp.Server.Config.Validation;

/// <summary>dcp puts a client's sequence values only into the prepared statements that it tracks.</summary>
internal static class SequenceChecks
{
    /// <summary>Warns once, because <c>max_prepared_statements</c> is global.</summary>
    internal static void Check(DcpConfig config, ConfigDraft draft)
    {
        if (config.Pooler.MaxPreparedStatements > 0)
            return;

        // One user stands for all with the same keys, so that the work does not grow with entries times users.
        List<string?> users = [null, .. config.Users.Values.DistinctBy(GetKeys).Select(user => user.Name)];
        if (config.Entries.Any(entry => users.Exists(user => NeedsStatements(config.GetSettings(entry, user)))))
            draft.Problems.Warning(
                draft.GetPosition("max_prepared_statements"),
                "with max_prepared_statements = 0, lastval and currval fail in the extended protocol despite "
                    + "track_sequences = always: set max_prepared_statements = 200"
            );

        (SequenceTracking?, PoolMode?) GetKeys(UserConfig user)
        {
            var settings = config.GetSettings(null, user.Name);
            return (
                user.Overrides.Has("track_sequences") ? settings.TrackSequences : null,
                user.Overrides.Has("pool_mode") ? settings.PoolMode : null
            );
        }
    }

    private static bool NeedsStatements(PoolerSettings settings) =>
        settings is { TrackSequences: SequenceTracking.Always, PoolMode: not PoolMode.Session };
}
