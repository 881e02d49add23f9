using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Targets;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>Recognizes the kinds that <see cref="Dcp.Server.Hosting.OwnStatements"/> lists.</summary>
internal static class OwnStatementKinds
{
    /// <summary>For each kind, a part that only its statements have.</summary>
    internal static IReadOnlyDictionary<string, string> Fragments { get; } =
        new Dictionary<string, string>
        {
            ["catalog query"] = "prosrc",
            ["settings restore"] = "app.tenant",
            ["session state query"] = "SELECT 's'",
            ["session reset"] = "RESET ALL",
            ["sequence discard"] = ServerReset.DiscardSequencesSql,
            ["sequence value query"] = "lastval()",
            ["preloaded libraries query"] = PermanentChanges.PreloadedSql,
            ["read-only transaction"] = ReadOnlyRepeat.BeginSql,
            ["LISTEN"] = "LISTEN \"",
            ["origin query"] = "pg_db_role_setting WHERE setdatabase",
            ["defaults query"] = "unnest(setconfig)",
            ["column type query"] = ColumnTypes.ChecksumSql,
            ["PL/pgSQL query"] = CompiledCodeAge.Part.Sql,
            ["change check"] = "pg_filenode_relation(1,1)",
            ["seed query"] = "float8send",
            ["session end query"] = "FROM pg_extension WHERE extname='set_user'",
            ["role ID query"] = PasswordVerifier.RoleIdSql,
            ["admission query"] = "rolconnlimit",
            ["role query"] = HostQuery.Role.Sql,
            ["timeline query"] = HostQuery.PrimaryTimeline.Sql,
            ["WAL position query"] = WalPosition.FullSql,
            ["start time query"] = HostQuery.StartTime.Sql,
            ["system identifier query"] = HostQuery.SystemId.Sql,
            ["database query"] = HostQuery.Database.Sql,
            ["query for a standby's timeline"] = HostQuery.StandbyTimeline.Sql,
            ["replay position query"] = HostQuery.Replay.Sql,
            ["snapshot query"] = "SELECT " + Dcp.Server.Sql.CatalogQueries.SnapshotColumn,
            ["reload time query"] = "pg_conf_load_time",
            ["search_path query"] = "SET LOCAL search_path TO DEFAULT",
            ["follower read query"] = FollowerReads.AgeSql,
            ["locality query"] = ServerLogin.LocalitySql,
            ["node list query"] = ClusterNodes.NodesSql,
            ["crash check"] = "pg_stat_bgwriter",
            ["database lock query"] = DropDatabaseWatcher.LocksSql,
            ["free connections query"] = PinnedOverflow.HeadroomQuery,
            ["activity query"] = ActivityProbe.SetupSql,
            ["session export"] = SessionMigration.SerializeSql,
            ["session import"] = "deserialize_session",
        };

    internal static bool IsAudit(string sql) => sql.Contains("is_holdable", StringComparison.Ordinal);
}
