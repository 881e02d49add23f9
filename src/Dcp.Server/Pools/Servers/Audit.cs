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
    internal static long NextAt(Reactor reactor, PoolerSettings settings) =>
        settings.ServerAuditDelay > TimeSpan.Zero
            ? reactor.Clock.GetTimestamp() + reactor.ToTicks(settings.ServerAuditDelay)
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
        pool.AuditAt = NextAt(server.Reactor, pool.Settings);
        var found = await FindAsync(server);
        var name = $"{pool.Database.Name}/{pool.User.Name}";
        if (found.Count > 0 && server.IsUsable)
        {
            if (await Cleaning.RunAsync(server, keepsSequences: true) is { } error)
                return error;

            // Defaults of the role and the database are there after a cleaning too.
            var lasting = await FindAsync(server);
            pool.Listings.OfEverySession = [.. lasting.Union(pool.Listings.OfEverySession)];
            found.ExceptWith(lasting);
        }

        if (found.Count == 0)
        {
            pool.Set.Log.Problems.End(ProblemKind.Audit, name);
        }
        else
        {
            var text =
                $"{name}: the audit found state that a client left unnoticed, and removed it: {string.Join(", ", found)}. "
                + "Check harmless_functions, and functions that were just changed outside dcp.";
            pool.Set.Log.Problems.Add(ProblemKind.Audit, name, text);
            pool.Set.Log.Warn(text);
        }

        return server.IsUsable ? null : server.Loss;
    }

    /// <summary>The state that dcp's record of the server lacks, in words. Empty if the server does not tell.</summary>
    private static async Task<SortedSet<string>> FindAsync(ServerConnection server)
    {
        var database = server.Pool.Database;
        var rows = await ServerQuery.AskAsync(
            server,
            StateQuestion.Of(StateEffects.Leaves, database.Effects.Custom.All, server.IsCockroach)
        );
        StateAnswer answer = new(rows.Error is null ? rows.Rows : []);
        SortedSet<string> found =
        [
            .. from setting in answer.Settings
            where server.Parameters[setting.Key] is null && !server.IsOwnUser(setting.Key, setting.Value)
            where !SettingNames.Is(setting.Key, database.Config.Identity.Setting ?? "")
            select $"setting {setting.Key}",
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
        return found;
    }
}
