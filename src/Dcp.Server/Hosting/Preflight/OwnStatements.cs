using Dcp.Server.Config;
using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Server.PoolSizing;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Attempt = System.Func<Dcp.Server.Pools.ServerConnection, System.Threading.Tasks.Task<Dcp.Wire.ErrorFields?>>;

namespace Dcp.Server.Hosting;

/// <summary>One kind of statement that dcp sends for its own purposes.</summary>
/// <param name="Consequence">A sentence that says what follows if the database rejects it.</param>
/// <param name="EndsSession">The next statement needs a new session.</param>
internal sealed record OwnStatement(string Name, string Consequence, Attempt RunAsync, bool EndsSession = false);

/// <summary>
/// The kinds of statements that a pool sends by itself. Each runs the pooler's own code or text, and changes nothing
/// outside its session. Statements that an operator wrote, such as connect_query, may write and are left out.
/// </summary>
internal sealed class OwnStatements(Pool pool, Dialect dialect, bool isStandby)
{
    private const string CustomSetting = "dcp_check.sample";
    private const string NoMigration = "A drain disconnects pinned clients. Set move_sessions=0.";

    private static readonly ErrorFields s_unexpectedResponse = ErrorFields.Error(
        SqlState.ProtocolViolation,
        CloseReason.UnexpectedResponse.Text
    );

    private readonly DatabaseConfig _entry = pool.Database.Config;
    private SessionMigration? _migration;
    private ErrorFields? _exportError;

    /// <summary>Null until the catalog query has succeeded.</summary>
    internal SchemaGraph? Catalog { get; private set; }

    /// <summary>In the order in which they must run.</summary>
    internal IEnumerable<OwnStatement> All =>
        [.. ForSessions(), .. ForChanges(), .. ForPassthrough(), .. ForHosts(), .. ForActivity(), .. ForMigration()];

    private IEnumerable<OwnStatement> ForSessions()
    {
        yield return new(
            "catalog query",
            "In transaction pooling, every transaction then costs a session state query and a reset.",
            LoadCatalogAsync
        );
        yield return new(
            "settings restore",
            "Clients that change a setting fail in transaction pooling. Use pool_mode=session.",
            RestoreSettingsAsync
        );
        yield return new(
            "session state query",
            "In transaction pooling, a client that may have changed its session keeps its server connection.",
            QueryStateAsync
        );
        yield return new(
            "session reset",
            "dcp closes the server connections that it cannot reset, so the database gets many more logins.",
            server => ServerReset.RunAsync(server)
        );
        yield return new(
            "sequence discard",
            "In transaction pooling, a client that calls lastval or currval may be disconnected. Use RETURNING.",
            ServerReset.DiscardSequencesAsync
        );
        if (dialect.HasNativeCatalog)
            yield return new(
                "sequence value query",
                "If clients call lastval or currval, each write costs more queries, which may log errors.",
                server => Query(OwnTransaction.LiftTimeout(server, SequenceQueries.SampleSql))(server)
            );
        if (dialect.HasNativeCatalog)
            yield return new(
                "preloaded libraries query",
                "In transaction pooling, every client that runs LOAD keeps its server connection.",
                QueryCatalog(PermanentChanges.PreloadedSql)
            );
        yield return new(
            "read-only transaction",
            "A read that loses its server cannot be repeated, and its client is disconnected.",
            Send(ReadOnlyRepeat.BeginSql, "COMMIT")
        );
        if (dialect.HasListen && !isStandby)
            yield return new("LISTEN", "Clients get no notifications.", Send("LISTEN dcp_check", "UNLISTEN *"));
    }

    private IEnumerable<OwnStatement> ForChanges()
    {
        if (!dialect.HasNativeCatalog || pool.Settings.RestoresLikePgBouncer)
            yield break;
        foreach (var part in new OriginReader(pool.User.Name).Parts)
            yield return Ask(part);
        yield return new(
            "defaults query",
            "ALTER ROLE and ALTER DATABASE change the settings of connected clients too.",
            QueryCatalog(RoleDefaults.GetSql(pool.User.Name))
        );
        yield return new(
            "column type query",
            "PL/pgSQL may use the old type of a changed column until server_lifetime. Run RECONNECT after a migration.",
            QueryCatalog(ColumnTypes.ChecksumSql)
        );
        yield return Ask(CompiledCodeAge.Part);
        yield return Ask(ChangeDetector.LoginPart);
        yield return new(
            "seed query",
            "In transaction pooling, a client that calls setseed keeps its server connection.",
            Query(AppendedQuery.FormatText(RandomSeed.Statement, "0", "0"))
        );
        yield return new(
            "session end query",
            "In session pooling, dcp closes each server connection after its client.",
            server => QueryCatalog(ExtensionState.GetSessionEndSql(server))(server)
        );
    }

    private IEnumerable<OwnStatement> ForPassthrough()
    {
        var config = pool.PoolSet.Registry.Config;
        if (!dialect.HasRoleIds || (config.Pooler.AuthType != AuthType.Passthrough && !config.Hba.HasPassthrough))
            yield break;
        yield return new("role ID query", "Pass-through logins may fail.", Query(PasswordVerifier.RoleIdSql));
        yield return new(
            "admission query",
            "Pass-through logins fail while the database has no free connection.",
            async server => (await ServerQuery.QueryAsync(server, AdmissionCheck.AdmissionSql, pool.User.Name)).Error
        );
    }

    private IEnumerable<OwnStatement> ForHosts()
    {
        var routesReads = _entry.Reads.Mode != ReadsMode.Off;
        var needsRole = _entry.SessionAttrs != SessionAttrs.Any || _entry.Reads.LagMonitoring is not null;
        if (needsRole || (dialect.HasNativeCatalog && !pool.Settings.RestoresLikePgBouncer))
        {
            foreach (var part in HostQuery.GetParts(dialect, reportedRole: null, needsRole || _entry.Targets.Count > 1))
                yield return Ask(part);
        }

        if (routesReads && dialect.HasStandbys)
            yield return new("WAL position query", "All reads go to the primary.", Query(WalPosition.FullSql));
        if (routesReads && _entry.FollowerReads)
            yield return new(
                "follower read query",
                "dcp does not know the age of follower reads. Remove follower_reads.",
                Query(FollowerReads.AgeSql)
            );
        if (_entry.Locality is not null && dialect.HasLocalities)
            yield return new("locality query", "dcp cannot prefer the nearest nodes.", Query(ServerLogin.LocalitySql));
        if (_entry.DiscoversNodes)
            yield return new(
                "node list query",
                "dcp uses only the hosts in its configuration.",
                async server => (await QueryInternalsAsync(server, ClusterNodes.NodesSql)).Result.Error,
                EndsSession: true
            );
    }

    private IEnumerable<OwnStatement> ForActivity()
    {
        if (!dialect.HasActivityViews)
            yield break;
        yield return new("crash check", "A read whose server closes without an error is not repeated.", server =>
            Query(CrashCheck.GetSql(server))(server)
        );
        if (pool.Settings.EvictsForDropDatabase)
            yield return new(
                "database lock query",
                "Idle server connections can block DROP DATABASE.",
                Query(DropDatabaseWatcher.LocksSql)
            );
        if (pool.Settings.PinnedOverflow)
            yield return new(
                "free connections query",
                "pinned_overflow adds no connections.",
                Query(PinnedOverflow.HeadroomQuery)
            );
        var activitySql =
            $"{ActivityProbe.SetupSql};{ActivityProbe.ActiveSql};{ActivityProbe.SessionsSql};{PostgresLoad.Sql}";
        yield return new(
            "activity query",
            "dcp cannot diagnose a slow pool, or see the database's load for pool_size=auto.",
            server => Query(OwnTransaction.LiftTimeout(server, activitySql))(server)
        );
    }

    private IEnumerable<OwnStatement> ForMigration() =>
        dialect.CanMigrateSessions && pool.Settings.MigratesSessions
            ?
            [
                new("session export", NoMigration, ExportAsync, EndsSession: true),
                new("session import", NoMigration, ImportAsync),
            ]
            : [];

    private OwnStatement Ask(QueryPart part) =>
        new(part.Name, part.Consequence, Query(dialect.HasNativeCatalog ? PartedQuery.SetupSql + part.Sql : part.Sql));

    private static Attempt Query(string sql) => async server => (await ServerQuery.QueryAsync(server, sql)).Error;

    private static Attempt QueryCatalog(string sql) =>
        async server => (await CatalogReader.QueryAsync(server, sql)).Error;

    private static Attempt Send(params string[] statements) =>
        async server =>
        {
            ErrorFields? error = null;
            foreach (var sql in statements)
                error ??= await ServerQuery.RunAsync(server, sql);
            return error;
        };

    /// <summary>Later refreshes send other queries than the first.</summary>
    private async Task<ErrorFields?> LoadCatalogAsync(ServerConnection server)
    {
        SchemaLoader loader = new();
        await loader.LoadAsync(server, FunctionDeclarations.None, RefreshOccasion.Login);
        Catalog = (await loader.LoadAsync(server, FunctionDeclarations.None, RefreshOccasion.Idle))?.Graph;
        return Catalog is not null ? null : loader.LastError ?? s_unexpectedResponse;
    }

    private static async Task<ErrorFields?> RestoreSettingsAsync(ServerConnection server)
    {
        var settings = ParameterValues
            .Empty.With("search_path", "pg_catalog")
            .With(CustomSetting, "1")
            .With(SettingNames.Role, server.Pool.User.Name);
        return (await SettingsRestore.RunAsync(server, settings)).Error
            ?? (await SettingsRestore.RunAsync(server, ParameterValues.Empty)).Error;
    }

    private Task<ErrorFields?> QueryStateAsync(ServerConnection server)
    {
        var sql = StateProbeSql.Build(StateEffects.AllSessionState, [CustomSetting], dialect);
        return ServerQuery.RunAsync(
            server,
            StateProbeSql.WrapWithoutTimeout(sql, listsSettings: true, isStandby, OwnTransaction.HasTimeout(server))
        );
    }

    private async Task<ErrorFields?> ExportAsync(ServerConnection server)
    {
        var (result, needsInternals) = await QueryInternalsAsync(server, SessionMigration.SerializeSql);
        _migration = SessionMigration.FromResult(result, needsInternals);
        return _exportError = result.Error;
    }

    private async Task<ErrorFields?> ImportAsync(ServerConnection server) =>
        _migration is null
            ? _exportError ?? s_unexpectedResponse
            : await ServerQuery.RunAsync(server, _migration.ScopeSql)
                ?? (await QueryInternalsAsync(server, _migration.DeserializeSql)).Result.Error;

    /// <summary>CockroachDB 26.1 and later reject a query of their internals until the session allows it.</summary>
    private static async Task<(ServerQueryResult Result, bool NeedsInternals)> QueryInternalsAsync(
        ServerConnection server,
        string sql
    )
    {
        var result = await ServerQuery.QueryAsync(server, sql);
        return
            result.Error?.SqlState == SqlState.InsufficientPrivilege
            && server.IsUsable
            && await ServerQuery.RunAsync(server, ClusterNodes.AllowInternalsSql) is null
            ? (await ServerQuery.QueryAsync(server, sql), true)
            : (result, false);
    }
}
