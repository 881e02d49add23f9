using System.Net;
using Dcp.Net;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Applies server_keepalive_timeout, so that each end of a server notices when the other's host has died. Otherwise
/// PostgreSQL keeps a dead dcp's locks for two hours.
/// </summary>
/// <remarks>
/// The settings go in the startup packet. That needs no privilege, RESET returns to them, and the state probe does not
/// list them. Keepalives do not fire while a response is unacknowledged, so tcp_user_timeout is needed too. That
/// timeout also ends a connection whose peer does not read. <c>ServerLiveness</c> and <c>SlowListeners</c> prevent
/// this, but not through a proxy's buffers, so by default only a direct connection gets tcp_user_timeout.
/// They also need the kernel's <see cref="TcpStatus"/>.
/// </remarks>
internal sealed class ServerKeepAlive(ServerConnection server)
{
    /// <summary>The part of the timeout for which a network outage ends no connection.</summary>
    internal const double ToleratedShare = 0.8;

    private const string PortQuery = "SELECT pg_catalog.inet_client_port()";

    /// <summary>
    /// On a local network, Linux retransmits a lost response after about 13, 27 and 54 seconds. One of these has to lie
    /// in the last fifth of the timeout, or the database gives up although a tolerated outage has ended.
    /// </summary>
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The clients of a dead node are back on another one in seconds, and need the old row locks released.
    /// That can take twice as long, whatever the probes' timing. A session that waits for a lock outlives the holder if
    /// its last packet came later. It then gets the lock, and its response starts tcp_user_timeout again.
    /// </summary>
    private static readonly TimeSpan s_clusterTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The timeout must be long enough for its probes, and short enough for the kernel's idle time.</summary>
    private const int MinTimeoutSeconds = 4,
        MaxTimeoutSeconds = short.MaxValue;

    /// <summary>The TCP settings of the server's login; null if another process has logged in.</summary>
    private (KeepAliveLevel Level, TimeSpan Timeout)? _settings;

    /// <summary>The time after which the database is to give up on dcp; zero to leave that to the database.</summary>
    internal static TimeSpan GetDatabaseTimeout(Pool pool, EndPoint? endPoint) =>
        GetTimeout(pool, endPoint, pool.PoolSet.Registry.Config.ClusterSize > 1 ? s_clusterTimeout : s_defaultTimeout);

    /// <summary>The time after which dcp gives up on the database's host; zero to leave that to the kernel.</summary>
    internal static TimeSpan GetLocalTimeout(Pool pool, EndPoint? endPoint) =>
        GetTimeout(pool, endPoint, s_defaultTimeout);

    /// <summary>The options of dcp's own socket. The settings that begin with tcp_ take precedence.</summary>
    internal static SocketSettings GetSocketSettings(Pool pool, EndPoint endPoint)
    {
        var configured = SocketOptions.From(pool.PoolSet.Registry.Settings);
        var timeout = GetLocalTimeout(pool, endPoint);
        if (
            timeout == TimeSpan.Zero
            || configured.KeepAliveCount > 0
            || configured.KeepAliveIdle + configured.KeepAliveInterval > TimeSpan.Zero
        )
            return configured;
        var (idle, interval, count) = GetProbeTiming(timeout);
        return configured with
        {
            KeepAliveIdle = TimeSpan.FromSeconds(idle),
            KeepAliveInterval = TimeSpan.FromSeconds(interval),
            KeepAliveCount = count,
        };
    }

    /// <summary>
    /// Logs in with as many of the settings as the host is known to support. If it turns out to support fewer, logs in
    /// again.
    /// </summary>
    /// <param name="logIn">Connects, and logs in with these additional startup parameters.</param>
    internal async Task<ServerLoginFailure?> LogInAsync(
        TargetState target,
        SharedDeadline deadline,
        Func<IEnumerable<KeyValuePair<string, string>>, Task<ServerLoginFailure?>> logIn
    )
    {
        var timeout = GetDatabaseTimeout(server.Pool, target.EndPoint);
        var isAuto = server.Pool.Settings.ServerKeepAliveTimeout is null;
        var sendsSettings = timeout > TimeSpan.Zero && ShouldSendSettings;
        if (sendsSettings && target.KeepAliveLevel is null && !server.Reactor.ReportsTcpStatus)
            DowngradeLevel(target, KeepAliveLevel.Probes, "dcp's kernel lacks TCP_INFO, so it only gets keepalives");
        var level =
            !sendsSettings ? KeepAliveLevel.None
            : target.KeepAliveLevel is KeepAliveLevel.Probes && !isAuto && server.Reactor.ReportsTcpStatus
                ? KeepAliveLevel.Full
            : target.KeepAliveLevel ?? KeepAliveLevel.Full;
        _settings = (level, timeout);
        var failure = await logIn(GetStartupParameters());
        if (level == KeepAliveLevel.None || (failure is not null && !MayBeCausedBySettings(failure)))
            return failure;

        if (failure is not null)
        {
            _settings = (KeepAliveLevel.None, timeout);
            var retryFailure = await logIn(GetStartupParameters());
            if (retryFailure is null)
                DowngradeLevel(target, KeepAliveLevel.None, $"it rejects the settings ({failure.Error.Message})");
            return retryFailure;
        }

        if (!server.Dialect.NeedsKeepAliveSettings)
            target.KeepAliveLevel = KeepAliveLevel.None;
        if (!isAuto || target.KeepAliveLevel is not null)
            return null;
        var portResult = await ServerQuery.QueryAsync(server, PortQuery, deadline.Remaining);
        if (portResult.Error is { IsTransient: true } error)
            return ServerLoginFailure.AbortSetup(server, "the query for the client port", error.Message);
        if (portResult.FirstValue == $"{(server.Connection!.LocalEndPoint as IPEndPoint)?.Port}")
        {
            target.KeepAliveLevel = KeepAliveLevel.Full;
            return null;
        }

        DowngradeLevel(target, KeepAliveLevel.Probes, "it is behind a proxy or NAT, so it only gets keepalives");
        FrontendMessages.WriteTerminate(server.Connection);
        server.Connection.Close();
        _settings = (KeepAliveLevel.Probes, timeout);
        return await logIn(GetStartupParameters());
    }

    /// <summary>The startup parameters for the server's login.</summary>
    private IEnumerable<KeyValuePair<string, string>> GetStartupParameters()
    {
        if (_settings is not (var level, var timeout) || level == KeepAliveLevel.None)
            yield break;
        var (idle, interval, count) = GetProbeTiming(timeout);
        yield return new("tcp_keepalives_idle", $"{idle}");
        yield return new("tcp_keepalives_interval", $"{interval}");
        yield return new("tcp_keepalives_count", $"{count}");
        if (level == KeepAliveLevel.Full)
            yield return new("tcp_user_timeout", $"{(long)timeout.TotalMilliseconds}");
    }

    /// <summary>The database's tcp_user_timeout for the server; zero if dcp has set none.</summary>
    internal TimeSpan UserTimeout =>
        _settings switch
        {
            // Another process has logged in, probably with the same configuration.
            null => GetDatabaseTimeout(server.Pool, server.EndPoint),
            (KeepAliveLevel.Full, var timeout) => timeout,
            _ => TimeSpan.Zero,
        };

    /// <summary>A database on a loopback address dies with dcp, or is behind a local proxy.</summary>
    private static TimeSpan GetTimeout(Pool pool, EndPoint? endPoint, TimeSpan autoTimeout) =>
        (endPoint, pool.Settings.ServerKeepAliveTimeout) switch
        {
            (IPEndPoint ip, null) when !IPAddress.IsLoopback(ip.Address) => autoTimeout,
            (IPEndPoint, { Ticks: > 0 } timeout) => TimeSpan.FromSeconds(
                Math.Clamp(timeout.TotalSeconds, MinTimeoutSeconds, MaxTimeoutSeconds)
            ),
            _ => TimeSpan.Zero,
        };

    /// <summary>Replication has wal_sender_timeout. Startup parameters would override the entry's options.</summary>
    private bool ShouldSendSettings =>
        server is { Kind: ServerKind.Shared or ServerKind.Listening, Dialect.NeedsKeepAliveSettings: true }
        && server.Pool.Database.Config.Options?.Contains("tcp_", StringComparison.OrdinalIgnoreCase) != true;

    /// <summary>A wrong password must not be tried twice, because it may lock the account.</summary>
    private static bool MayBeCausedBySettings(ServerLoginFailure failure) =>
        failure is { IsRejected: true, IsFromServer: true }
        && failure.Error.SqlState is not (['2', '8', ..] or SqlState.InvalidCatalogName);

    private void DowngradeLevel(TargetState target, KeepAliveLevel level, string reason)
    {
        if (target.KeepAliveLevel != level)
            server.Pool.PoolSet.Log.Note(
                $"{target.Entry.Target} may keep locks beyond server_keepalive_timeout if dcp's host dies: {reason}"
            );
        target.KeepAliveLevel = level;
    }

    /// <summary>
    /// The idle time and the interval in seconds, and the number of probes, of which the last fails at the timeout. An
    /// outage ends a connection if it covers the first and the last probe, so these are as far apart as
    /// <see cref="ToleratedShare"/> requires.
    /// </summary>
    internal static (int Idle, int Interval, int Count) GetProbeTiming(TimeSpan timeout)
    {
        var seconds = (int)timeout.TotalSeconds;
        var interval = Math.Max(1, seconds / 15);
        var count = (seconds / interval) - 1;
        return (seconds - (count * interval), interval, count);
    }
}
