using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Finds out which database an entry's next servers would reach, with a trial login on each host. It takes no slot, and
/// works during a pause. On its reactor.
/// </summary>
internal sealed class IdentityProbe(PoolSet pools, Database database, Reactor reactor)
{
    /// <summary>Bounds the failed logins on a host that refuses all users.</summary>
    private const int MaxUsers = 3;

    /// <param name="Identity">Null if there is no usable host, or no single database.</param>
    /// <param name="Error">The reason for that. With an identity, the other hosts whose login has failed.</param>
    internal sealed record Result(string Host, DatabaseIdentity? Identity, string? Error = null)
    {
        /// <summary>Null unless the login has failed, and empty if that had no code.</summary>
        internal string? SqlState { get; init; }

        public override string ToString() => $"{Host} ({Error ?? Identity!.ToString()})";
    }

    internal async Task<Result> RunAsync()
    {
        var targets = pools.GetTargets(database);
        await targets.RefreshAddressesAsync();
        var hosts = targets.States;

        // An answer can show that another host was replaced, so the hosts are judged after all have answered.
        Result[] results = [.. hosts.Zip(await Task.WhenAll(hosts.Select(AskAsync)), ExcludeIfUnavailable)];
        Result[] usable =
        [
            .. results.Where(result => result.Identity is not null).OrderBy(result => result.Identity!.IsStandby),
        ];
        if (usable is not [{ Identity: { } chosen } first, ..])
            return new("", null, $"no usable host: {string.Join<Result>(", ", results)}")
            {
                SqlState = results.DistinctBy(result => result.SqlState).ToArray() is [var only] ? only.SqlState : null,
            };
        return usable.All(other =>
            other.Identity!.IsStandby
                ? other.Identity.Lineage == chosen.Lineage
                : other.Identity.Server == chosen.Server
        )
            ? first with
            {
                Error = string.Join(", ", results.Where(result => result.SqlState is not null)),
            }
            : new("", null, $"the hosts lead to different databases: {string.Join<Result>(", ", usable)}");
    }

    private Result ExcludeIfUnavailable(TargetState host, Result result) =>
        result.Identity is null || host.IsAvailable ? result
        : host.Successor is { } successor
            ? new(
                result.Host,
                null,
                $"{successor.DescribeSuccession()}; to go back, run SET TARGET {database.Name}/{successor.Name} STATE maint"
            )
        : new(result.Host, null, "it lags, or has the weight 0");

    private async Task<Result> AskAsync(TargetState host)
    {
        var name = host.Entry.Target.ToString();
        if (host.EndPoint is null)
            return new(name, null, "the name does not resolve");
        if (!host.IsHealthy || host.EffectiveAdminState != AdminState.Ready)
            return new(name, null, host.IsHealthy ? "out of service" : "its health check fails");

        var (session, failure) = await LogInAsync(host);
        if (session is null)
            return new(name, null, SideConnection.DescribeFailure(failure!)) { SqlState = failure!.SqlState ?? "" };
        using (session)
            return await QueryAsync(session, host, name);
    }

    private async Task<Result> QueryAsync(CheckSession session, TargetState host, string name)
    {
        if (Dialect.Detect(session.LoginParameters) is { HasStandbys: false } dialect)
            return new(name, null, $"{dialect.Name} has no system identifier");

        var probe = RoleProbe.For(session);
        var info = await probe.RunAsync(
            session.LoginParameters,
            queryRole: true,
            queryTimeline: true,
            queryStandbyTimeline: true
        );
        var (rows, failure) = await session.QueryAsync(ServerOrigin.Sql + ServerOrigin.SystemSql);
        if (
            info is not { IsRoleOnly: false } hostInfo
            || ServerOrigin.Parse(rows) is not { SystemId: { } systemId } origin
        )
            return new(name, null, $"cannot read the identity: {probe.TransientError ?? failure?.Info}");

        // Without health checks, nothing else would report a promotion during a pause.
        if (database.Targets is { RequiresRole: true, States.Count: > 1 })
            DatabaseTargets.ApplyHostInfo(pools, database, host, hostInfo);
        return hostInfo.Role.Satisfies(database.Config.SessionAttrs)
            ? new(
                name,
                new(systemId, origin.DatabaseId, $"{hostInfo.Timeline}", hostInfo.Role.Label, $"{origin.StartTime}")
            )
            : new(name, null, hostInfo.Role.Label);
    }

    private async Task<(CheckSession? Session, CheckResult? Failure)> LogInAsync(TargetState host)
    {
        CheckResult? firstFailure = null;
        foreach (var credentials in ListCredentials(host).DistinctBy(credentials => credentials.User).Take(MaxUsers))
        {
            var (session, failure) = await SideConnection.OpenAsync(
                pools,
                database,
                credentials,
                reactor,
                host.Entry.Target,
                host.EndPoint!
            );
            if (session is not null || failure!.IsHostFailure || failure.SqlState == SqlState.InvalidCatalogName)
                return (session, failure);
            firstFailure ??= failure;
        }

        return (
            null,
            firstFailure ?? CheckResult.Fail("", "no user to log in with: set check_user and check_password")
        );
    }

    /// <summary>An instance that has had no clients yet has no pools.</summary>
    private IEnumerable<ServerCredentials> ListCredentials(TargetState host)
    {
        var config = pools.Registry.Config;
        foreach (var pool in database.Pools.All.OrderByDescending(pool => pool.ClientCount).Take(MaxUsers - 1))
            yield return pool.Credentials;
        if (host.Entry.Check is { User: { } checkUser, Password: { } checkPassword })
            yield return new(checkUser, checkPassword);
        var users = database.Config.User is { } forcedUser
            ? [forcedUser]
            : config.Secrets.Names.OrderBy(config.IsConsoleUser).AsEnumerable();
        foreach (var user in users)
            yield return PoolCredentials.Resolve(config, database, user, keys: null);
    }
}
