using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Opens a short-lived connection for dcp's own questions while all servers of a pool are busy. It logs in as the pool
/// does, and is not part of it. On the first reactor.
/// </summary>
internal static class SideConnection
{
    private static readonly CheckConfig s_question = new()
    {
        Method = new CheckMethod(CheckKind.Query),
        Timeout = TimeSpan.FromSeconds(3),
    };

    /// <summary>The host that has most of the pool's servers, and those servers. Null if the pool has none.</summary>
    internal static (Member? Host, ServerConnection[] Servers) ChooseHost(Pool pool)
    {
        var servers = pool.Snapshot().Servers.Where(server => server is { Member: not null, ProcessId: not 0 });
        var onHost = servers.GroupBy(server => server.Member).MaxBy(same => same.Count());
        return (onHost?.Key, [.. onHost ?? Enumerable.Empty<ServerConnection>()]);
    }

    /// <summary>Connects and logs in. Without a session, the result has the reason.</summary>
    internal static async Task<(CheckSession? Session, string? Failure)> OpenAsync(Pool pool, Member? host)
    {
        if (host?.EndPoint is not { } endPoint)
            return (null, "the pool has no server connection");
        if (ReachedLimit(pool) is { } limit)
            return (null, $"{limit.Setting} has been reached");
        var (session, refusal) = await CheckSession.OpenAsync(
            new CheckCall(pool.Reactors[0], endPoint, host.Entry.Target, s_question, await AccessAsync(pool, host))
        );
        return (session, refusal is null ? null : TextOf(refusal));
    }

    /// <summary>A limit that the pool shares with others and that allows no further server, or null.</summary>
    internal static Budget? ReachedLimit(Pool pool) =>
        Array.Find([pool.Database.Budget, pool.User.Budget, pool.Database.Host?.Budget], budget =>
            budget is { Limit: > 0 } && budget.Taken >= budget.Limit
        );

    internal static string TextOf(CheckResult failure) => failure.Info.Length > 0 ? failure.Info : failure.Code;

    private static async Task<CheckAccess> AccessAsync(Pool pool, Member host)
    {
        var (entry, tls) = (pool.Database.Config, pool.Set.Catalog.ServerTls);
        var credentials =
            entry.PasswordSource.IsSet
            && await ExpiringLogin.AskAsync(pool.Set, pool.Database, pool.User.Name, host.Entry.Target)
                is { Password: { } password }
                ? ServerCredentials.FromPassword(pool.User.Name, password)
                : pool.Credentials;
        return new CheckAccess(
            credentials,
            entry.DbName,
            tls.ForCheck(pool.User.Name, pool.Reactors[0].Clock.GetUtcNow()),
            tls.Mode is not (SslMode.Allow or SslMode.Prefer)
        );
    }
}
