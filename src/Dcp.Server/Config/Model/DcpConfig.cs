using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Secrets;

namespace Dcp.Server.Config;

/// <summary>
/// A complete, valid configuration. Immutable: a reload creates a new one, and readers replace their reference.
/// </summary>
public sealed record DcpConfig
{
    /// <summary>The name of the console's database, which no entry may have.</summary>
    public const string ConsoleDatabase = "pgbouncer";

    public required PoolerSettings Pooler { get; init; }

    /// <summary>The entries of [databases] that stand for one database, by the name that clients use.</summary>
    public required IReadOnlyDictionary<string, DatabaseConfig> Databases { get; init; }

    /// <summary>The entry <c>*</c>, or null.</summary>
    public DatabaseConfig? FallbackEntry { get; init; }

    /// <summary>Entries for all names with an ending, such as <c>*_ro</c>.</summary>
    public IReadOnlyList<DatabaseConfig> SuffixEntries { get; init; } = [];

    /// <summary>All entries of [databases] as written.</summary>
    internal IEnumerable<DatabaseConfig> Entries =>
        Databases.Values.Concat(SuffixEntries).Concat(FallbackEntry is null ? [] : [FallbackEntry]);

    /// <summary>The dedicated listen addresses of [databases] entries.</summary>
    public IReadOnlyDictionary<BindAddress, EntryAddress> EntryListenAddresses { get; init; } =
        new Dictionary<BindAddress, EntryAddress>();

    public required IReadOnlyDictionary<string, UserConfig> Users { get; init; }

    public required IReadOnlyDictionary<int, PeerConfig> Peers { get; init; }

    /// <summary>The frontends in the order of the file.</summary>
    public IReadOnlyList<FrontendConfig> Frontends { get; init; } = [];

    /// <summary>The web page; null for none.</summary>
    public WebConfig? Web { get; init; }

    /// <summary>The receiver of metrics; null for none.</summary>
    public MetricsConfig? Metrics { get; init; }

    /// <summary>The entries of [cluster] as written. The cluster's own commands check them.</summary>
    internal IReadOnlyList<IniEntry> ClusterEntries { get; init; } = [];

    /// <summary>
    /// The names of the cluster's nodes in the order of the file; the first one is Corosync's node 1. A removed node
    /// keeps its place, with an empty name. Empty without [cluster].
    /// </summary>
    public IReadOnlyList<string> ClusterNodes { get; init; } = [];

    internal int ClusterSize => ClusterNodes.Count(name => name.Length > 0);

    internal bool IsConsoleUser(string user) => Pooler.AdminUsers.Contains(user) || Pooler.StatsUsers.Contains(user);

    /// <summary>The content of auth_file at the time of reading; empty without one.</summary>
    public required UserList Secrets { get; init; }

    /// <summary>The users that environment variables have added to <see cref="Secrets"/>.</summary>
    internal UserList EnvironmentUsers { get; init; } = UserList.Empty;

    /// <summary>No client of a database can log in: there is no user, and no way to look one up.</summary>
    internal bool HasNoUsers { get; init; }

    /// <summary>The reasons why auth_file, or lines of it, were skipped.</summary>
    internal IReadOnlyList<ConfigProblem> UserListFaults { get; init; } = [];

    /// <summary>The same for auth_hba_file and the files that it refers to.</summary>
    internal IReadOnlyList<ConfigProblem> HbaFaults { get; init; } = [];

    /// <summary>The warnings about revocation lists in CA files.</summary>
    internal IReadOnlyList<ConfigProblem> IgnoredRevocations { get; init; } = [];

    /// <summary>dcp runs in its container image, whose health check sees only the clients' port.</summary>
    internal bool IsInContainer { get; init; }

    /// <summary>dcp runs in its container image, with the file or environment variables of a PgBouncer image.</summary>
    internal bool ReplacesPgBouncerImage { get; init; }

    /// <summary>A URL or variables hold all passwords, so advice must not send the operator to a file.</summary>
    internal bool HasOnlyEnvironment => Pooler is { ConfFile: ConfigSource.EnvironmentName, AuthFile: null or "" };

    /// <summary>The content of auth_hba_file; empty without one.</summary>
    public Hba.HbaRules Hba { get; init; } = Config.Hba.HbaRules.Empty;

    /// <summary>The position of each setting of [pgbouncer].</summary>
    internal IReadOnlyDictionary<string, Position> SettingPositions { get; init; } = new Dictionary<string, Position>();

    internal ConfigSize Size { get; init; }

    /// <summary>The files that were read: first the main one, then its includes.</summary>
    public required IReadOnlyList<string> Files { get; init; }

    /// <summary>
    /// The entry of a database, or one made from a wildcard entry (a new object each time, so keep it). Null if
    /// neither exists, and for the console, which has no entry.
    /// </summary>
    public DatabaseConfig? FindDatabase(string name)
    {
        if (Databases.TryGetValue(name, out var database))
            return database;
        return name == ConsoleDatabase ? null : VirtualCluster.FindEntry(this, name) ?? FindByWildcard(name);
    }

    /// <summary>Creates a database's entry from the first matching wildcard entry. Null if none matches.</summary>
    internal DatabaseConfig? FindByWildcard(string name)
    {
        foreach (var wildcard in SuffixEntries)
        {
            if (WildcardEntry.Resolve(wildcard, name) is { } entry)
                return entry;
        }

        return FallbackEntry?.ForDatabase(name);
    }

    /// <summary>The origin of a setting's value: a file's line, a variable, SET, or a default.</summary>
    internal string DescribeSource(string setting) =>
        SettingPositions.TryGetValue(setting, out var at) ? $"{at}" : "default";

    public UserConfig? FindUser(string name) => Users.GetValueOrDefault(name);
}
