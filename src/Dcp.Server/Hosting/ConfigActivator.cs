using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>Puts a loaded configuration into effect for sessions, pools and hosts. One thread at a time.</summary>
internal sealed class ConfigActivator(SessionHost host)
{
    /// <summary>
    /// Applies a configuration. If its certificates are invalid, returns the reasons and keeps the old configuration.
    /// </summary>
    internal List<string> Apply(DcpConfig config)
    {
        var problems = LoadTls(config.Pooler);
        if (problems.Count == 0)
            Activate(config);
        return problems;
    }

    internal void Activate(DcpConfig config)
    {
        host.Log.Configure(host.Settings, config.Pooler);
        if (host.Registry.Apply(config, host.Pools) is { Count: > 0 } removedDatabases)
            host.StopSessions(StopRequest.DatabaseRemoved, session =>
                session.Pool is { } pool && removedDatabases.Contains(pool.Database)
            );
        host.ReconfigureSessions();
        host.Reactors[0].Post(() => _ = host.Log.WatchAsync(ModeChange.LogAsync(host), "reload"));
        host.Pools.ConfigureTargets();
        OpenForcedUserPools();
    }

    /// <summary>Applies certificates and keys. If they are invalid, keeps the old ones and returns why.</summary>
    internal List<string> LoadTls(PoolerSettings settings)
    {
        List<string> problems = [];
        var clientTls = ClientTls.Load(settings, problems);
        var serverTls = ServerTls.Load(settings, problems);
        if (clientTls is null || serverTls is null)
            return [.. problems.Select(text => $"TLS setup failed: {text}")];
        host.Tls = clientTls;
        var hasServerTlsChanged = host.Registry.ServerTls.SettingsKey != serverTls.SettingsKey;
        host.Registry.ServerTls = serverTls;
        if (!hasServerTlsChanged && serverTls.UserCertificates is null)
            return [];
        foreach (var pool in host.Pools.All)
        {
            if (hasServerTlsChanged)
                pool.Reconnect();
            pool.ClearLoginFailure();
        }

        return [];
    }

    /// <summary>
    /// Opens servers in pools whose user is known from the start, before the first client connects (min_pool_size).
    /// </summary>
    internal void OpenForcedUserPools()
    {
        foreach (var database in host.Registry.Databases)
        {
            if (database.Config.User is not { } user)
                continue;
            var account = host.Registry.GetAccount(user);
            if (host.Registry.GetSettings(database, account).MinServers > 0)
                host.Pools.GetOrCreate(database, account).Grow();
        }
    }
}
