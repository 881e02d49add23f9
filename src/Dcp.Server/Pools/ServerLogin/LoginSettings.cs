using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

internal enum LoginSettingsResult
{
    Loaded,

    /// <summary>The server can no longer be used.</summary>
    Lost,

    /// <summary>The same after the scan of functions, which the next login skips.</summary>
    LostInScan,
}

/// <summary>
/// Records the settings that connect_query and login event triggers make on a new server. RESET ALL removes them, so
/// dcp has to set them again.
/// </summary>
internal static class LoginSettings
{
    private const int MinLoginTriggerVersion = 17;

    private const string LoginTriggerSql =
        "SELECT dathasloginevt FROM pg_catalog.pg_database WHERE datname OPERATOR(pg_catalog.=) pg_catalog.current_database()";

    /// <summary>The server's login may have made settings.</summary>
    internal static bool MayExist(ServerConnection server) =>
        server.Pool.Database.Config.ConnectQuery is { Length: > 0 } || SupportsLoginTriggers(server);

    internal static async Task<bool> HasLoginTriggerAsync(ServerConnection server, TimeSpan timeout) =>
        SupportsLoginTriggers(server)
        && (await ServerQuery.QueryAsync(server, LoginTriggerSql, timeout)).FirstValue == "t";

    /// <summary>False if the server can no longer be used.</summary>
    internal static async Task<bool> LoadAsync(ServerConnection server, TimeSpan timeout) =>
        await RunAsync(server, timeout) == LoginSettingsResult.Loaded;

    /// <summary>
    /// Runs connect_query, and records the session's settings. If the query fails, this is only logged.
    /// </summary>
    internal static async Task<LoginSettingsResult> RunAsync(ServerConnection server, TimeSpan timeout)
    {
        if (server.DedicatedStartupParameters is not null || !MayExist(server))
            return LoginSettingsResult.Loaded;

        var (pool, schema) = (server.Pool, server.Pool.Database.Schema);
        var entry = pool.Database.Config;
        var connectQuery = entry.ConnectQuery ?? "";
        var hasLoginTrigger = await HasLoginTriggerAsync(server, timeout);
        if (!hasLoginTrigger && connectQuery.Length == 0)
            return GetResult(server);

        // The catalog is not read yet, or may be older than the function. The scan has a time limit of its own.
        var mayRunCode = hasLoginTrigger || !OnlyChangesSettings(Encoding.UTF8.GetBytes(connectQuery));
        var needsScan = hasLoginTrigger || (mayRunCode && pool.Settings.UsesCatalog && server.Dialect.HasNativeCatalog);
        if (needsScan && !await schema.Scanner.ScanAtLoginAsync(server, pool.Settings.EffectiveConnectTimeout))
            return LoginSettingsResult.LostInScan;

        SharedDeadline deadline = new(server.Reactor.Clock, timeout);
        if (connectQuery.Length > 0 && server.IsUsable)
        {
            if (await ServerQuery.RunAsync(server, connectQuery, deadline.Remaining) is { } error)
                pool.PoolSet.Log.ConnectQueryFailed(server.LogName, error.Message);

            // Analyzing connect_query registers the custom settings that it names.
            var schemaEffects = SchemaEffects.CreateEmpty(schema.CustomSettings, routesReads: false);
            SqlAnalysis.Analyze(Encoding.UTF8.GetBytes(connectQuery), LexerRules.Standard, schemaEffects);
        }

        if (!server.IsUsable || !await ReadSettingsAsync(server, entry, deadline.Remaining))
            return LoginSettingsResult.Lost;

        if (mayRunCode && !pool.Settings.RestoresLikePgBouncer && pool.Database.TryBeginLoginCheck(connectQuery))
            await WarnOfOtherStateAsync(server, hasLoginTrigger, deadline.Remaining);
        return GetResult(server);
    }

    /// <summary>
    /// The text has only SET, RESET, and SELECT of constants or set_config. Any other name may reach a function, also
    /// through a view or a trigger.
    /// </summary>
    internal static bool OnlyChangesSettings(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        while (lexer.Read())
        {
            if (lexer.Is("set"u8) || lexer.Is("reset"u8))
                lexer.SkipStatement();
            else if (
                lexer.IsName
                && !(lexer.Is("select"u8) || lexer.Is("true"u8) || lexer.Is("false"u8))
                && !(lexer.Is("pg_catalog"u8) || lexer.Is("set_config"u8))
            )
                return false;
        }

        return true;
    }

    private static LoginSettingsResult GetResult(ServerConnection server) =>
        server.IsUsable ? LoginSettingsResult.Loaded : LoginSettingsResult.Lost;

    private static async Task<bool> ReadSettingsAsync(ServerConnection server, DatabaseConfig entry, TimeSpan timeout)
    {
        var names = server.Pool.Database.Schema.CustomSettings.All;
        var probeSql = StateProbeSql.Build(StateEffects.Settings, names, server.Dialect);
        var result = await ServerQuery.QueryAsync(server, probeSql, timeout);
        var settings = ParameterValues.Empty;
        foreach (var (name, value) in new StateProbeResult(result.Rows).Settings)
        {
            if (SettingNames.IsUnlisted(name) && server.Defaults.NeedsLoad(name))
                await server.Defaults.LoadAsync(name);

            if (!SettingNames.IsUnlisted(name) || !server.Defaults.IsDefault(name, value))
                settings = settings.With(name, server.IsReported(name) ? server.Reported[name]! : value);
        }

        if ((server.Reported.Rules & LexerRules.NonUtf8) != 0)
            settings = settings.AsBytes();
        server.OnLoginSettingsRead(new(ConnectQueryResult.GetQueryHash(entry), settings));
        return server.IsUsable && result.Error?.IsFatal != true;
    }

    /// <summary>A reset removes all state but the settings, because it cannot tell it from a client's.</summary>
    private static async Task WarnOfOtherStateAsync(ServerConnection server, bool hasLoginTrigger, TimeSpan timeout)
    {
        var probeSql = StateProbeSql.Build(StateKinds.Immovable | StateEffects.Prepares, [], server.Dialect);
        StateProbeResult result = new((await ServerQuery.QueryAsync(server, probeSql, timeout)).Rows);
        var found = result.FoundState | (result.PreparedStatements.Count > 0 ? StateEffects.Prepares : default);
        if (found == StateEffects.None)
            return;

        var database = server.Pool.Database;
        var source =
            !hasLoginTrigger ? "connect_query"
            : string.IsNullOrEmpty(database.Config.ConnectQuery) ? "a login trigger"
            : "connect_query or a login trigger";
        var alternative =
            server.Pool.Settings.PoolMode == PoolMode.Session
                ? ""
                : " Or set defaults = pgbouncer, with which clients also see each other's session state.";
        server.Pool.PoolSet.Log.Warn(
            $"database {database.Name}: {source} leaves state that dcp's resets remove ({StateKinds.Describe(found)}), "
                + $"so clients will sometimes miss it. Let each client create what it needs.{alternative}"
        );
    }

    private static bool SupportsLoginTriggers(ServerConnection server) =>
        server.Dialect.HasLoginTriggers && ServerVersion.GetMajor(server.LoginParameters) >= MinLoginTriggerVersion;
}
