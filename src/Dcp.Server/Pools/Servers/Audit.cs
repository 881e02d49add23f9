using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks a server that counts as clean for its whole session state, once in each server_audit_delay. State that dcp did
/// not know of is cleaned and reported, so that a gap in its rules does not stay silent. On the server's reactor.
/// </summary>
internal static class Audit
{
    /// <summary>
    /// An audit costs the database as much as 50 small queries, so the pools of a large fleet take turns.
    /// </summary>
    private const int MaxAuditsPerDelay = 10;

    /// <param name="pools">The number of pools in the process.</param>
    internal static long NextAt(Reactor reactor, PoolerSettings settings, int pools = 1) =>
        settings.ServerAuditDelay > TimeSpan.Zero
            ? reactor.Clock.GetTimestamp()
                + reactor.ToTicks(settings.ServerAuditDelay * Math.Max(1.0, (double)pools / MaxAuditsPerDelay))
            : 0;

    /// <summary>The server counts as clean, and no client waits for it, unless all servers are audited.</summary>
    internal static bool MayRun(ServerConnection server) =>
        (server.Dirt & Dirt.Settings) == 0
        && !server.Pool.Database.RefusesQuestions
        && (server.Pool.AuditAt == 0 || !server.Pool.HasWaiters);

    /// <summary>
    /// Audits a server that is in sync and the caller's. Returns an error if it can no longer be used.
    /// </summary>
    internal static async Task<ErrorFields?> RunAsync(ServerConnection server)
    {
        var pool = server.Pool;
        pool.AuditAt = NextAt(server.Reactor, pool.Settings, pool.Set.Count);
        var (found, values) = await FindAsync(server);
        var name = $"{pool.Database.Name}/{pool.User.Name}";
        if (found.Count > 0 && server.IsUsable)
        {
            if (await Cleaning.RunAsync(server, keepsSequences: true) is { } error)
                return error;

            // Defaults of the role and the database are there after a cleaning too.
            var (lasting, _) = await FindAsync(server);
            pool.Listings.OfEverySession = [.. lasting.Union(pool.Listings.OfEverySession)];
            found.ExceptWith(lasting);

            // After RESET and SET LOCAL in one transaction, PostgreSQL lists a default as the session's own.
            var now = await AskAsync(server, StateEffects.None, [.. values.Keys]);
            found.ExceptWith(
                from setting in now.Settings
                where values.GetValueOrDefault(setting.Key) == setting.Value
                select $"setting {setting.Key}"
            );
        }

        if (found.Count == 0)
        {
            pool.Set.Log.Problems.End(ProblemKind.Audit, name);
        }
        else
        {
            var text =
                $"{name}: the audit found state that dcp had not tracked, and reset it: {string.Join(", ", found)}. "
                + "Check harmless_functions and any functions recently changed outside dcp.";
            pool.Set.Log.Problems.Add(ProblemKind.Audit, name, text);
            pool.Set.Log.Warn(text);
        }

        return server.IsUsable ? null : server.Loss;
    }

    private static async Task<StateAnswer> AskAsync(
        ServerConnection server,
        StateEffects about,
        IReadOnlyList<string> names
    )
    {
        var answer = await ServerQuery.AskAsync(server, StateQuestion.Of(about, names, server.Dialect));
        return new StateAnswer(answer.Error is null ? answer.Rows : []);
    }

    /// <summary>
    /// The state that dcp's record of the server lacks, in words, and the values of its settings. Empty if the server
    /// does not tell.
    /// </summary>
    private static async Task<(SortedSet<string> Found, Dictionary<string, string> Values)> FindAsync(
        ServerConnection server
    )
    {
        var database = server.Pool.Database;
        var answer = await AskAsync(server, StateEffects.Leaves, database.Effects.Custom.All);
        List<string> unknown =
        [
            .. answer.Settings.Keys.Except(answer.BackAtDefault).Where(name => server.Overrides[name] is null),
        ];
        foreach (
            var name in unknown.Where(name =>
                SettingNames.IsUnlisted(name) && !server.Defaults.IsDefault(name, answer.Settings[name])
            )
        )
            await server.Defaults.LoadAsync(name);

        SortedSet<string> found =
        [
            .. from name in unknown
            where !SettingNames.IsUnlisted(name) || !server.Defaults.IsDefault(name, answer.Settings[name])
            where !SettingNames.Is(name, database.Config.Identity.Setting ?? "")
            select $"setting {name}",
        ];
        if (answer.Found != StateEffects.None)
            found.Add(StateRefusal.Words(answer.Found));

        if (answer.Prepared.Exists(one => server.Prepared[one.Key] is null))
            found.Add("prepared statement");

        if (
            !ReferenceEquals(server.Channels, ChannelSet.Unknown)
            && !answer.Channels.TrueForAll(server.Channels.Contains)
        )
            found.Add("listen");

        found.ExceptWith(server.Pool.Listings.OfEverySession);
        return (found, answer.Settings);
    }
}
