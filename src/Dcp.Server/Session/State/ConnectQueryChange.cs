using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Finds the clients that a change of connect_query has not reached. A client keeps the settings of its login, as on a
/// direct connection. A reload only counts these clients, so that a mistyped query disconnects none.
/// </summary>
/// <remarks>
/// Both the text and the settings must differ. One query can give each server another value, such as its process id.
/// </remarks>
internal static class ConnectQueryChange
{
    /// <summary>Counts these clients for the operator; null if there is none. Any thread.</summary>
    internal static async Task<string?> DescribeAsync(SessionHost host) =>
        (await host.CollectAsync(MayHaveOldSettings)).Count(mayHave => mayHave) is > 0 and var count
            ? $"an entry's connect_query has changed, and {Plural.Format(count, "client")} may still have its old "
                + "settings; RECONNECT disconnects those whose settings differ between transactions"
            : null;

    /// <summary>Disconnects each of these clients between two calls. On that reactor.</summary>
    internal static async Task DisconnectAsync(SessionHost host, IReadOnlySet<Pool> pools, Reactor reactor)
    {
        var affected = await host.CollectAsync(session => IsAffected(session) ? session.Pool : null);
        await Task.WhenAll(affected.OfType<Pool>().Distinct().Select(pool => LearnSettingsAsync(pool, reactor)));
        await PlannedDisconnect.OrderAllAsync(host, StopRequest.ConnectQueryChanged, IsAffected);

        bool IsAffected(ClientSession session) => MayHaveOldSettings(session) && pools.Contains(session.Pool!);
    }

    /// <summary>
    /// Gives a client the settings of its server's connect_query, except those that the server reports. That is what
    /// PgBouncer's clients get, because it restores only reported settings. On the session's reactor.
    /// </summary>
    internal static void FollowServer(ClientSession session, ServerConnection server)
    {
        var (login, current) = (session.LoginValues, server.ConnectQueryResult);
        if (login.ConnectQuery is not { } old || old.QueryHash == current.QueryHash)
            return;

        var (overrides, loginOverrides, settings) = (session.Overrides, login.Overrides, old.Settings);
        foreach (var name in FindChanged(login, current).Where(name => !server.IsReported(name)))
        {
            if (overrides[name] == old.Settings[name])
                overrides = Update(overrides, name);
            (loginOverrides, settings) = (Update(loginOverrides, name), Update(settings, name));
        }

        session.OnOverridesChanged(overrides);
        session.OnLoggedIn(login with { Overrides = loginOverrides, ConnectQuery = new(current.QueryHash, settings) });
        InitialSettings.Register(session);

        ParameterValues Update(ParameterValues values, string name) =>
            current.Settings[name] is { } value ? values.With(name, value) : values.Without(name);
    }

    /// <summary>True also while no server has run the new query. On the session's reactor.</summary>
    private static bool MayHaveOldSettings(ClientSession session)
    {
        if (session is not { Pool: { Settings.RestoresLikePgBouncer: false } pool, LoginValues.ConnectQuery: { } old })
            return false;

        var (queryHash, latest) = (ConnectQueryResult.GetQueryHash(pool.Database.Config), pool.ConnectQueryResult);
        return old.QueryHash != queryHash
            && (latest.QueryHash != queryHash || FindChanged(session.LoginValues, latest).Any());
    }

    /// <summary>The settings that would have another value after a new login with the same parameters.</summary>
    private static IEnumerable<string> FindChanged(LoginValues login, ConnectQueryResult current)
    {
        var old = login.ConnectQuery!.Settings;
        return old
            .Names.Where(name => current.Settings[name] != old[name])
            .Concat(current.Settings.Names.Where(name => old[name] is null && login.Overrides[name] is null));
    }

    /// <summary>Only a server's login shows the new settings. A pause or a pool full of sessions prevents it.</summary>
    private static async Task LearnSettingsAsync(Pool pool, Reactor reactor)
    {
        var isKnown = pool.ConnectQueryResult.QueryHash == ConnectQueryResult.GetQueryHash(pool.Database.Config);
        if (isKnown || pool.Constraints.IsPaused)
            return;

        var (timeout, mayQueue) = (pool.Settings.EffectiveConnectTimeout, pool.Settings.PoolMode != PoolMode.Session);
        if (await pool.BorrowAsync(reactor, timeout, () => mayQueue) is { } server)
            pool.Return(server);
    }
}
