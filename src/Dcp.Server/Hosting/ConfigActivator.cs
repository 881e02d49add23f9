using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>Puts a loaded configuration into effect for sessions, pools and hosts. One thread at a time.</summary>
internal sealed class ConfigActivator(SessionHost host, ClientListeners clientListeners, ExtraListeners extraListeners)
{
    /// <summary>
    /// Applies a configuration. If its certificates are invalid, returns the reasons and keeps the old configuration.
    /// </summary>
    /// <param name="mayKeepOldTls">Applies the rest of the configuration even then. Its entries must be the running
    /// ones.</param>
    internal List<string> Apply(DcpConfig config, bool mayKeepOldTls = false)
    {
        var oldEntries = host.Registry.Config.Entries.DistinctBy(entry => entry.Tls);
        var oldTls = oldEntries.ToDictionary(entry => entry.Tls, host.Registry.ServerTls.Get);
        var problems = LoadTls(config);
        if (problems.Count == 0 || mayKeepOldTls)
            Activate(config, oldTls);
        return problems;
    }

    private void Activate(DcpConfig config, Dictionary<EntryTls, ServerTls> oldTls)
    {
        var oldConfig = host.Registry.Config;
        host.Log.Configure(host.Settings, config.Pooler);
        if (host.Registry.Apply(config, host.Pools) is { Count: > 0 } removedDatabases)
            host.StopSessions(StopRequest.DatabaseRemoved, session =>
                session.Pool is { } pool && removedDatabases.Contains(pool.Database)
            );
        foreach (var database in host.Registry.Databases)
        {
            if (oldConfig.FindDatabase(database.Name) is { } oldEntry)
                OnTlsReloaded(database, oldTls[oldEntry.Tls]);
        }

        ReconfigureListeners(SocketOptions.From(oldConfig.Pooler));
        AmbiguousIdentity.OnReload(host);
        host.ReconfigureSessions();
        host.Reactors[0].Post(() => _ = host.Log.WatchAsync(ModeChange.LogAsync(host), "reload"));
        host.Pools.ConfigureTargets();
        OpenForcedUserPools();
    }

    /// <summary>Applies certificates and keys. If they are invalid, keeps the old ones and returns why.</summary>
    internal List<string> LoadTls(DcpConfig config)
    {
        List<string> problems = [];
        if (
            ClientTls.Load(config.Pooler, problems) is { } clientTls
            && host.Registry.ServerTls.TryLoad(config, problems)
        )
            host.Tls = clientTls;
        return [.. problems.Select(text => $"TLS setup failed: {text}")];
    }

    /// <summary>A new client inherits the options of its listener.</summary>
    private void ReconfigureListeners(SocketSettings oldOptions)
    {
        var options = SocketOptions.From(host.Settings);
        if (options == oldOptions)
            return;
        foreach (var listener in clientListeners.All)
            listener.Reconfigure(options);
        _ = host.Log.WatchAsync(extraListeners.ReconfigureEntriesAsync(options), "listeners");
    }

    private void OnTlsReloaded(Database database, ServerTls oldTls)
    {
        var tls = host.Registry.ServerTls.Get(database.Config);
        var hasChanged = tls.SettingsKey != oldTls.SettingsKey;
        if (!hasChanged && tls.UserCertificates is null)
            return;
        foreach (var pool in database.AllPools)
        {
            if (hasChanged)
                pool.Reconnect();
            pool.ClearLoginFailure();
        }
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
            if (host.Registry.Config.GetSettings(database.Config, user).MinServers > 0)
                host.Pools.GetOrCreate(database, user).Grow();
        }
    }
}
