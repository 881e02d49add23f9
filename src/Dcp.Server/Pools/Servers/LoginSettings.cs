using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// Records the settings that connect_query and login event triggers make on a new server. RESET ALL removes them, so
/// dcp has to set them again.
/// </summary>
internal static class LoginSettings
{
    private const int FirstVersionWithTriggers = 17;

    private const string HasTriggerQuery =
        "SELECT dathasloginevt FROM pg_catalog.pg_database WHERE datname OPERATOR(pg_catalog.=) pg_catalog.current_database()";

    /// <summary>The server's login may have made settings.</summary>
    internal static bool MayExist(ServerConnection server) =>
        server.Pool.Database.Config.ConnectQuery is { Length: > 0 } || SupportsTriggers(server);

    internal static async Task<bool> HasTriggerAsync(ServerConnection server, TimeSpan limit) =>
        SupportsTriggers(server) && (await ServerQuery.AskAsync(server, HasTriggerQuery, limit)).Value == "t";

    /// <summary>
    /// Runs connect_query, and records the session's settings. If the query fails, this is only logged. False if the
    /// server can no longer be used.
    /// </summary>
    internal static async Task<bool> LoadAsync(ServerConnection server, TimeSpan limit)
    {
        if (server.Startup is not null || !MayExist(server))
            return true;

        CommonLimit time = new(server.Reactor.Clock, limit);
        var (effects, query) = (server.Pool.Database.Effects, server.Pool.Database.Config.ConnectQuery);
        if (await HasTriggerAsync(server, limit))
            await effects.GuessSettingsAsync(server);
        else if (string.IsNullOrEmpty(query))
            return server.IsUsable;

        if (!string.IsNullOrEmpty(query) && server.IsUsable)
        {
            if (await ServerQuery.RunAsync(server, query, time.Left) is { } error)
                server.Pool.Set.Log.ConnectQueryFailed(server.LogName, error.Message);

            // Reading the text adds the custom settings that it names.
            var names = KnownNames.Trusting(effects.Custom, routesReads: false);
            TextFacts.Of(Encoding.UTF8.GetBytes(query), SqlRules.Standard, names);
        }

        var question = StateQuestion.Of(StateEffects.Settings, effects.Custom.All, server.Dialect);
        var answer = server.IsUsable ? await ServerQuery.AskAsync(server, question, time.Left) : new ServerAnswer();
        var own = ParameterValues.Empty;
        foreach (var (name, value) in new StateAnswer(answer.Rows).Settings)
        {
            if (SettingNames.IsUnlisted(name) && server.Defaults.IsMissing(name))
                await server.Defaults.LoadAsync(name);

            if (!SettingNames.IsUnlisted(name) || !server.Defaults.IsDefault(name, value))
                own = own.With(name, server.IsReported(name) ? server.Reported[name]! : value);
        }

        server.Own = server.Overrides = own;
        return server.IsUsable && answer.Error?.IsFatal != true;
    }

    private static bool SupportsTriggers(ServerConnection server) =>
        server.Dialect.HasLoginTriggers
        && CatalogueReader.MajorVersion(server.WelcomeValue("server_version") ?? "") >= FirstVersionWithTriggers;
}
