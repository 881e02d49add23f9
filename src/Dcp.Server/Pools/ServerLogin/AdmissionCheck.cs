using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides a pass-through login that the database has ended with "too many connections". That error proves the
/// password, but PostgreSQL raises it before it checks the CONNECT privilege, and also for a role that is locked by a
/// limit of 0. dcp's own pool may be what fills the limit, so one of its servers runs the remaining checks. Reactor
/// thread.
/// </summary>
internal static class AdmissionCheck
{
    /// <summary>
    /// Has a row if the role may connect: its ID, and whether it is below its limit. All names are qualified, because
    /// the server's last client may have chosen the search path.
    /// </summary>
    internal const string AdmissionSql = """
        SELECT r.oid, r.rolconnlimit OPERATOR(pg_catalog.<) 0 OR r.rolconnlimit OPERATOR(pg_catalog.>)
            (SELECT pg_catalog.count(*) FROM pg_catalog.pg_stat_activity WHERE usesysid OPERATOR(pg_catalog.=) r.oid)
        FROM pg_catalog.pg_roles r, pg_catalog.pg_database d
        WHERE r.rolname OPERATOR(pg_catalog.=) $1 AND d.datname OPERATOR(pg_catalog.=) pg_catalog.current_database()
            AND r.rolcanlogin AND r.rolconnlimit OPERATOR(pg_catalog.<>) 0
            AND d.datallowconn AND d.datconnlimit OPERATOR(pg_catalog.<>) 0
            AND pg_catalog.has_database_privilege(r.oid, d.oid, 'CONNECT')
        """;

    /// <param name="refusal">The database's verdict, which stands unless the checks pass.</param>
    internal static async Task<PasswordVerdict> RunAsync(
        Database database,
        string user,
        PasswordVerdict refusal,
        Reactor reactor
    )
    {
        var poolUser = database.Config.User ?? user;
        if (
            database.Pools.All.FirstOrDefault(candidate => candidate.User.Name == poolUser) is not { } pool
            || !pool.Snapshot().Servers.Any(open => open is { TargetState: not null, Dialect.HasActivityViews: true })
        )
            return refusal;

        var timeout = pool.Settings.EffectiveConnectTimeout;
        if (await pool.BorrowAsync(reactor, timeout) is not { } server)
            return new(VerdictKind.Unavailable, refusal.Reason);
        var result = await ServerQuery.QueryAsync(server, AdmissionSql, user, timeout);
        if (!server.IsUsable)
        {
            pool.Discard(server, Telemetry.CloseReason.ServerLost);
            return new(VerdictKind.Unavailable, refusal.Reason);
        }

        pool.Return(server);
        if (result.Error is { IsTransient: true })
            return new(VerdictKind.Unavailable, refusal.Reason);

        // The servers of a forced user do not count toward the role's limit, so they are no excuse for exceeding it.
        return result is { Error: null, Rows: [[var roleId, var hasRoom]] } && (poolUser == user || hasRoom == "t")
            ? PasswordVerdict.Accepted with
            {
                RoleId = roleId,
            }
            : refusal;
    }
}
