using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>A command to disconnect all clients of a database, one after the other.</summary>
/// <param name="StartedAt">Time of the command (timestamp). Clients that have connected since then stay.</param>
/// <param name="Duration">Time within which all of them are disconnected, in ticks of the clock.</param>
internal sealed record ReconnectWindow(long StartedAt, long Duration);

/// <param name="At">The time of the trial login (timestamp).</param>
internal sealed record IdentitySample(DatabaseIdentity Identity, long At);

/// <summary>A database name that clients connect to, and its hosts. Any thread.</summary>
internal sealed class Database(string name, DatabaseConfig config, ServerLimit limit)
{
    private readonly ConcurrentDictionary<string, CachedSecret> _authQuerySecrets = new(StringComparer.Ordinal);
    private string? _checkedConnectQuery;

    /// <summary>The name that clients use.</summary>
    internal string Name { get; } = name;

    /// <summary>The entry in the configuration. A reload replaces it.</summary>
    internal DatabaseConfig Config
    {
        get;
        set
        {
            if (SchemaCache.GetDeclarations(field) != SchemaCache.GetDeclarations(value))
                Schema.ScheduleRefresh();

            field = value;
            HostList = string.Join(',', value.Targets);
            AcceptedSettings.Clear();
            SignsIdentity = value.Identity.SettingName is not null;
        }
    } = config;

    /// <summary>The entry's hosts as one text, which is equal for databases on the same hosts.</summary>
    internal string HostList { get; private set; } = string.Join(',', config.Targets);

    /// <summary>Each transaction carries a signed identity of its client.</summary>
    internal bool SignsIdentity { get; private set; } = config.Identity.SettingName is not null;

    /// <summary>The database's hosts; null until <see cref="PoolSet.GetTargets"/> has created them.</summary>
    internal TargetSet? Targets { get; set; }

    /// <summary>A reload or a DNS change has removed this address from the database's hosts.</summary>
    internal bool IsFormerTarget(TargetState target) => Targets?.States.Contains(target) == false;

    /// <summary>The record of whether dcp can reach the hosts. Databases with the same hosts share it.</summary>
    internal required Outage Outage { get; set; }

    /// <summary>
    /// A host is down according to its checks, but its servers stay in use because there is no other host.
    /// </summary>
    internal bool HasSuspectHost { get; set; }

    /// <summary>The dialect that a server has shown under flavor=auto. A change is logged, once.</summary>
    internal Dialect DetectedDialect { get; set; } = Dialect.PostgreSql;

    /// <summary>Shared with the databases of its standbys.</summary>
    internal Refusals Refusals { get; init; } = new();

    /// <summary>The pools of this database, one for each user.</summary>
    internal PoolList Pools { get; } = new();

    /// <summary>The totals of removed pools, so that SHOW STATS does not fall; null if there were none.</summary>
    internal Counters? RetiredCounters { get; set; }

    /// <summary>The pools of this database and of its read standbys.</summary>
    internal IEnumerable<Pool> AllPools =>
        ReadStandbys is { } readStandbys
            ? [.. Pools.All, .. readStandbys.Databases.SelectMany(standby => standby.Pools.All)]
            : Pools.All;

    /// <summary>The pools of one user, here and on the read standbys.</summary>
    internal IEnumerable<Pool> GetPoolsOf(string user) => AllPools.Where(pool => pool.User.Name == user);

    /// <summary>The standbys that serve reads; null until a read is routed to one.</summary>
    internal ReadStandbys? ReadStandbys { get; set; }

    /// <summary>The configured database, if this object represents one of its standbys; otherwise null.</summary>
    internal Database? Parent { get; init; }

    internal TargetState? StandbyTarget { get; init; }

    /// <summary>Queries the cluster for its nodes; null if that is not configured.</summary>
    internal NodeDiscovery? NodeDiscovery { get; set; }

    /// <summary>Nodes that the cluster has reported, in addition to the configured ones.</summary>
    internal IReadOnlyList<Target> DiscoveredNodes { get; set; } = [];

    /// <summary>The load of the hosts; null if no pool of the database is sized automatically.</summary>
    internal DatabaseLoadMonitor? LoadMonitor { get; set; }

    /// <summary>The functions, views and tables that may change session state.</summary>
    internal SchemaCache Schema { get; init; } = new();

    internal DatabaseWatch Watch => field ?? Interlocked.CompareExchange(ref field, new(this), null) ?? field;

    /// <summary>The time of its clients' last query that lists backends (timestamp); 0 for none.</summary>
    internal long BackendsListedAt { get; set; }

    /// <summary>The log has said that the standbys get no servers.</summary>
    internal bool HasLoggedIdleStandbys { get; set; }

    internal AcceptedSettings AcceptedSettings { get; } = new();

    /// <summary>
    /// True for the first server that logs in with this connect_query, which is then asked for the state that it has.
    /// Any thread.
    /// </summary>
    internal bool TryBeginLoginCheck(string connectQuery) =>
        Parent?.TryBeginLoginCheck(connectQuery)
        ?? Interlocked.Exchange(ref _checkedConnectQuery, connectQuery) != connectQuery;

    /// <summary>The statements that cause state probes and resets.</summary>
    internal StateCosts StateCosts { get; init; } = new();

    /// <summary>Not shared with the read standbys, because dcp repeats their rejected writes on the primary.</summary>
    internal NotableReplies Replies { get; } = new();

    internal MissedRoutes MissedRoutes { get; } = new();

    /// <summary>The limit of max_db_connections.</summary>
    internal ServerLimit ServerLimit { get; } = limit;

    /// <summary>max_host_connections; null: its hosts have no limit. Set by <see cref="HostLimit.Assign"/>.</summary>
    internal HostLimit? SharedHostLimit { get; set; }

    /// <summary>
    /// The number of host slots that its servers hold. Guarded by the lock of <see cref="HostLimit"/>.
    /// </summary>
    internal int HostSlotCount { get; set; }

    /// <summary>The limit of server_connect_rate.</summary>
    internal ConnectRateLimiter ConnectRateLimiter { get; init; } = new();

    /// <summary>The clients that have logged in (max_db_client_connections).</summary>
    internal ConnectionLimit ClientLimit { get; } = new(0);

    /// <summary>
    /// The time since which a database from the fallback entry has had no client and no server (timestamp), or null.
    /// </summary>
    internal long? UnusedSince { get; set; }

    /// <summary>PAUSE is in effect: clients get no server, and wait.</summary>
    internal bool IsPaused
    {
        get => Parent?.IsPaused ?? field;
        set;
    }

    /// <summary>The number of times that a command has paused the database. It tells one pause from the next.</summary>
    internal int PauseCount { get; set; }

    /// <summary>The result of the first IDENTIFY during the present pause; null if there was none.</summary>
    internal IdentitySample? IdentityAtPause { get; set; }

    internal SwitchoverClaim Claim { get; } = new();

    /// <summary>The owner of the claim when the present pause began; null if there was none.</summary>
    internal string? PauseOwner { get; set; }

    /// <summary>A client has reached a time limit during the present pause.</summary>
    internal bool HasPauseFailedClients { get; set; }

    /// <summary>The last RECONNECT_CLIENTS; null: there was none.</summary>
    internal ReconnectWindow? PendingReconnect { get; set; }

    /// <summary>DISABLE is in effect: clients cannot log in.</summary>
    internal bool IsDisabled { get; set; }

    /// <summary>The name is that of a real database, and not just one that a client has sent.</summary>
    internal bool HasHadServer { get; set; }

    /// <summary>The fallback entry can create this database again, without losing a state that matters.</summary>
    internal bool CanBeRecreated =>
        Config.IsAutoCreated
        && !IsPaused
        && !IsDisabled
        && !(
            HasHadServer
            && Targets is { Topology.Current.HasReplacedPrimary: true } or { Identities.HasExclusions: true }
        );

    /// <summary>
    /// Keeps a secret from auth_query. The user's servers log in with it if auth_file has none. True if the secret has
    /// changed.
    /// </summary>
    internal bool CacheSecret(string user, UserSecret secret)
    {
        CachedSecret cached = new(secret);
        var existing = _authQuerySecrets.GetOrAdd(user, cached);
        _authQuerySecrets[user] = cached;
        return existing.Secret.Text != secret.Text;
    }

    /// <summary>Keeps another process's secret, unless this one has a newer one. False if they differ.</summary>
    internal bool InheritSecret(string user, UserSecret secret) =>
        _authQuerySecrets.GetOrAdd(user, new CachedSecret(secret)).Secret.Text == secret.Text;

    /// <summary>The user's last secret from <see cref="CacheSecret"/>, or null.</summary>
    internal UserSecret? FindCachedSecret(string user) => _authQuerySecrets.GetValueOrDefault(user)?.Secret;

    /// <summary>
    /// Removes the secrets of users that were gone at the last call too. A client stores its secret just before it gets
    /// its pool.
    /// </summary>
    internal void RemoveSecrets(Predicate<string> isGone)
    {
        foreach (var (user, cached) in _authQuerySecrets)
        {
            var wasGone = cached.IsUserGone;
            cached.IsUserGone = isGone(user);
            if (wasGone && cached.IsUserGone)
                _authQuerySecrets.TryRemove(new(user, cached));
        }
    }

    /// <summary>Logs once which settings are useful for a database that turns out to be CockroachDB.</summary>
    internal void LogFlavor(ServerConnection server)
    {
        if (
            DetectedDialect == Dialect.CockroachDb
            || Config.Flavor != Flavor.Auto
            || server.Dialect != Dialect.CockroachDb
        )
            return;
        DetectedDialect = Dialect.CockroachDb;
        server.Pool.PoolSet.Log.CockroachDetected(Name);
    }

    private sealed class CachedSecret(UserSecret secret)
    {
        internal UserSecret Secret => secret;

        internal bool IsUserGone { get; set; }
    }
}
