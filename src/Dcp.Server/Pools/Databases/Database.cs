using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>A database name that clients connect to, and its hosts. Any thread.</summary>
internal sealed class Database(string name, DatabaseConfig config, Budget budget)
{
    private readonly ConcurrentDictionary<string, UserSecret> _learned = new(StringComparer.Ordinal);

    /// <summary>The name that clients use.</summary>
    internal string Name { get; } = name;

    /// <summary>The entry in the configuration. A reload replaces it.</summary>
    internal DatabaseConfig Config
    {
        get;
        set
        {
            if (KnownEffects.DeclarationsOf(field) != KnownEffects.DeclarationsOf(value))
                Effects.LookSoon();

            field = value;
            Accepted.Clear();
            SignsIdentity = value.Identity.Setting is not null;
        }
    } = config;

    /// <summary>Each transaction carries a signed identity of its client.</summary>
    internal bool SignsIdentity { get; private set; } = config.Identity.Setting is not null;

    /// <summary>The database's hosts; null until <see cref="PoolSet.TargetsOf"/> has created them.</summary>
    internal TargetSet? Targets { get; set; }

    /// <summary>The record of whether dcp can reach the hosts. Databases with the same hosts share it.</summary>
    internal required Outage Outage { get; set; }

    /// <summary>
    /// A host is down according to its checks, but its servers stay in use because there is no other host.
    /// </summary>
    internal bool HasDoubts { get; set; }

    /// <summary>The dialect that a server has shown under flavor=auto. A change is logged, once.</summary>
    internal Dialect DetectedDialect { get; set; } = Dialect.PostgreSql;

    /// <summary>The log has said that the database refuses dcp's question about a session.</summary>
    internal bool RefusesQuestions { get; set; }

    /// <summary>The pools of this database, one for each user.</summary>
    internal PoolList Pools { get; } = new();

    /// <summary>The same with the pools on its standbys.</summary>
    internal IEnumerable<Pool> AllPools =>
        Reads is { } reads ? [.. Pools.All, .. reads.Standbys.SelectMany(standby => standby.Pools.All)] : Pools.All;

    internal PoolsInUse InUse { get; init; } = new();

    /// <summary>Its standbys, where reads go there; null: they do not, or have not yet.</summary>
    internal StandbyReads? Reads { get; set; }

    /// <summary>The database of which this one stands for one standby, and that host; null: it is none.</summary>
    internal Database? Main { get; init; }

    internal Member? At { get; init; }

    /// <summary>Asks the cluster for its nodes; null if that is not configured.</summary>
    internal NodeList? Nodes { get; set; }

    /// <summary>Nodes that the cluster has reported, in addition to the configured ones.</summary>
    internal IReadOnlyList<Target> FurtherNodes { get; set; } = [];

    /// <summary>The load of the hosts; null if no pool of the database steers its size.</summary>
    internal DatabaseSignals? Signals { get; set; }

    /// <summary>The functions, views and tables that may change session state.</summary>
    internal KnownEffects Effects { get; init; } = new();

    internal AcceptedSettings Accepted { get; } = new();

    /// <summary>The statements that cause questions about session state, and cleanings.</summary>
    internal StateCosts StateCosts { get; init; } = new();

    /// <summary>The limit of max_db_connections.</summary>
    internal Budget Budget { get; } = budget;

    /// <summary>max_host_connections; null: its hosts have no limit. Set by <see cref="HostShare.Place"/>.</summary>
    internal HostShare? Host { get; set; }

    /// <summary>Its servers as <see cref="HostShare"/> counts them, and under its lock.</summary>
    internal int Places { get; set; }

    /// <summary>The limit of server_connect_rate.</summary>
    internal ConnectRate Connects { get; init; } = new();

    /// <summary>The clients that have logged in (max_db_client_connections).</summary>
    internal Budget Clients { get; } = new(0);

    /// <summary>
    /// The time since which a database from the fallback entry has had no client and no server (timestamp), or null.
    /// </summary>
    internal long? UnusedSince { get; set; }

    /// <summary>PAUSE is in effect: clients get no server, and wait.</summary>
    internal bool IsPaused
    {
        get => Main?.IsPaused ?? field;
        set;
    }

    /// <summary>The last RECONNECT_CLIENTS; null: there was none.</summary>
    internal ReconnectRound? Reconnecting { get; set; }

    /// <summary>DISABLE is in effect: clients cannot log in.</summary>
    internal bool IsDisabled { get; set; }

    /// <summary>
    /// Keeps a secret from auth_query. The user's servers log in with it if auth_file has none. True if the secret has
    /// changed.
    /// </summary>
    internal bool Learn(string user, UserSecret secret)
    {
        var isOther = _learned.TryGetValue(user, out var known) && known.Text != secret.Text;
        _learned[user] = secret;
        return isOther;
    }

    /// <summary>The user's last secret from <see cref="Learn"/>, or null.</summary>
    internal UserSecret? Learned(string user) => _learned.GetValueOrDefault(user);
}
