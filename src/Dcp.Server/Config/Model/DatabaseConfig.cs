using Dcp.Wire.Authentication;

namespace Dcp.Server.Config;

/// <summary>One entry of [databases].</summary>
public sealed record DatabaseConfig
{
    /// <summary>The name that clients use; <c>*</c> in the fallback entry itself.</summary>
    public required string Name { get; init; }

    public Position At { get; init; }

    /// <summary>The key=value pairs, with any passwords.</summary>
    internal string TextAsWritten { get; init; } = "";

    /// <summary>The entry was made from the fallback entry, for a name without an entry of its own.</summary>
    public bool IsAutoCreated { get; init; }

    /// <summary>The settings that this entry overrides for its pools and clients.</summary>
    public EntryOverrides Overrides { get; init; } = EntryOverrides.None;

    public string? DbNameAsWritten { get; init; }

    /// <summary>The database's name on the server.</summary>
    public string DbName => DbNameAsWritten ?? Name;

    /// <summary>The list of hosts as written, or null for a Unix socket in unix_socket_dir.</summary>
    public string? Host { get; init; }

    /// <summary>The ports as written: one for all hosts, or one for each.</summary>
    public IReadOnlyList<int> Ports { get; init; } = [5432];

    /// <summary>
    /// The addresses of the database's servers, in the order as written. Never empty in a loaded configuration.
    /// </summary>
    public IReadOnlyList<Target> Targets { get; init; } = [];

    /// <summary>The forced user, whose single pool all clients share; null if each client has its own name.</summary>
    public string? User { get; init; }

    /// <summary>The forced user's password; null for the one in auth_file.</summary>
    public UserSecret? Password { get; init; }

    /// <summary>The source of passwords that expire.</summary>
    public PasswordSource PasswordSource { get; init; } = PasswordSource.None;

    public string? AuthUser { get; init; }

    public string? AuthQuery { get; init; }

    public string? AuthDbName { get; init; }

    /// <summary>Null if not set (see <see cref="EffectiveSettings.GetLoadSignalSource"/>).</summary>
    public CheckMethod? AutoPoolSignals { get; init; }

    /// <summary>The number of cores of each host; 0 if not set.</summary>
    public int AutoPoolCores { get; init; }

    /// <summary>Servers read from the nearest replicas, whose data is a few seconds old, and cannot write.</summary>
    public bool FollowerReads { get; init; }

    /// <summary>Functions that leave nothing in a session, whatever the catalog says about them.</summary>
    public NameList HarmlessFunctions { get; init; } = NameList.Empty;

    /// <summary>Routes that send the clients of certain applications to other entries (by_application).</summary>
    public ApplicationRoutes ApplicationRoutes { get; init; } = ApplicationRoutes.None;

    /// <summary>Addresses where clients get this entry if they ask for its database.</summary>
    public IReadOnlyList<BindAddress> ListenAddresses { get; init; } = [];

    /// <summary>Settings for passing each client's identity to the database.</summary>
    public IdentityConfig Identity { get; init; } = IdentityConfig.None;

    /// <summary>SQL that runs on each new server before its first use.</summary>
    public string? ConnectQuery { get; init; }

    /// <summary>Each entry of each reload has its own object, by which its loaded certificates are found.</summary>
    internal EntryTls Tls { get; init; } = new();

    public AuthPolicy AuthPolicy { get; init; } = AuthPolicy.Default;

    /// <summary>Command-line options for the backend, such as <c>-c search_path=app</c>.</summary>
    public string? Options { get; init; }

    /// <summary>The startup parameter <c>options</c> of a server; null for none.</summary>
    public string? StartupOptions =>
        VirtualClusterName is null
            ? Options
            : $"--{VirtualCluster.OptionName}={VirtualClusterName} {Options}".TrimEnd();

    public BalanceChoice LoadBalanceHosts { get; init; } = BalanceChoice.RoundRobin;

    /// <summary>The entry sets load_balance_hosts.</summary>
    public bool HasExplicitBalancing { get; init; }

    /// <summary>
    /// The role that a host must have for its servers to be used. With <c>reads=off</c>, some hosts are probably
    /// standbys, which must not begin to get writes.
    /// </summary>
    public SessionAttrs SessionAttrs =>
        ExplicitSessionAttrs
        ?? (
            Reads.IsExplicitlyOff && Targets.Count > 1 && Dialect.HasStandbys
                ? SessionAttrs.ReadWrite
                : SessionAttrs.Any
        );

    /// <summary>The value of target_session_attrs; null if the entry has none.</summary>
    public SessionAttrs? ExplicitSessionAttrs { get; init; }

    /// <summary>The kind of database.</summary>
    public Flavor Flavor
    {
        get;
        init => (field, Dialect) = (value, value == Flavor.CockroachDb ? Dialect.CockroachDb : Dialect.PostgreSql);
    }

    /// <summary>The dialect of <see cref="Flavor"/>; PostgreSQL's if that is left to the servers.</summary>
    internal Dialect Dialect { get; private init; } = Dialect.PostgreSql;

    /// <summary>The virtual clusters that clients may choose; <c>*</c> for any.</summary>
    public NameList VirtualClusters { get; init; } = NameList.Empty;

    /// <summary>The virtual cluster that servers ask for; null for none.</summary>
    public string? VirtualClusterName { get; init; }

    /// <summary>The locality of dcp, so that nearer hosts are preferred; null if all are equal.</summary>
    public Locality? Locality { get; init; }

    /// <summary>True to discover further hosts from CockroachDB's list of nodes.</summary>
    public bool DiscoversNodes { get; init; }

    /// <summary>Interval between queries for CockroachDB's node list.</summary>
    public TimeSpan NodeListInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of vCPUs of one host, for advice; 0 if not set.</summary>
    public int NodeVcpus { get; init; }

    /// <summary>The check for each of the hosts.</summary>
    public CheckConfig Check { get; init; } = CheckConfig.None;

    /// <summary>The use of standbys, and their maximum lag.</summary>
    public ReadsConfig Reads { get; init; } = ReadsConfig.None;

    public TimeSpan SlowStart { get; init; }

    public bool ClosesConnectionsWhenDown { get; init; }

    public string? ClientEncoding { get; init; }

    public string? DateStyle { get; init; }

    public string? TimeZone { get; init; }

    public string? ApplicationName { get; init; }

    /// <summary>The fallback entry applied to a database without an entry of its own.</summary>
    public DatabaseConfig ForDatabase(string name) => this with { Name = name, IsAutoCreated = true };

    /// <summary>
    /// Servers that were opened with <paramref name="other"/> may stay in use with this entry. False after a change of
    /// the target, the login or the session's defaults. Such servers are closed when they are released.
    /// </summary>
    public bool CanReuseServersOf(DatabaseConfig other) => ServerKey.Compute(this) == ServerKey.Compute(other);
}
