namespace Dcp.Server.Config;

/// <summary>
/// One of several CockroachDB clusters behind one address (a tenant). A client names it in its options,
/// <c>--cluster=NAME</c>, or before the database, <c>NAME.database</c> or <c>cluster:NAME/database</c>. All forms lead
/// to a database entry <c>NAME.database</c>, made from the entry of the database without a cluster.
/// </summary>
internal static class VirtualCluster
{
    /// <summary>The name of the option, and of the setting that StartupOptions makes from it.</summary>
    public const string OptionName = "cluster";

    public const int MaxNameLength = 100;

    private const string Prefix = "cluster:";

    /// <summary>
    /// The name of the entry for a requested database: <c>NAME.database</c> for <c>cluster:NAME/database</c>, if this
    /// is one of its clusters. Other names stay as they are.
    /// </summary>
    public static string NormalizeName(DcpConfig config, string requestedName)
    {
        if (!requestedName.StartsWith(Prefix, StringComparison.Ordinal) || config.Databases.ContainsKey(requestedName))
            return requestedName;
        var slash = requestedName.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0)
            return requestedName;
        var name = FormatName(requestedName[Prefix.Length..slash], requestedName[(slash + 1)..]);
        return FindEntry(config, name) is null ? requestedName : name;
    }

    public static string FormatName(string cluster, string database) => $"{cluster}.{database}";

    /// <summary>
    /// The entry for <c>NAME.database</c>. Null if there is none, or if clients may not choose its clusters.
    /// </summary>
    public static DatabaseConfig? FindEntry(DcpConfig config, string name)
    {
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        if (dot <= 0 || dot == name.Length - 1)
            return null;
        var (cluster, database) = (name[..dot], name[(dot + 1)..]);
        var entry =
            database == DcpConfig.ConsoleDatabase
                ? null
                : config.Databases.GetValueOrDefault(database) ?? config.FindByWildcard(database);
        if (entry is null || !Allows(entry, cluster))
            return null;
        return entry.ForDatabase(name) with { VirtualClusterName = cluster, DbNameAsWritten = entry.DbName };
    }

    /// <summary>The name is copied unchanged to the servers' options, so it must not contain anything else.</summary>
    public static bool IsValidName(string cluster) =>
        cluster.Length is > 0 and <= MaxNameLength
        && cluster.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
        && !cluster.StartsWith('-');

    private static bool Allows(DatabaseConfig entry, string cluster) =>
        IsValidName(cluster) && (entry.VirtualClusters.Contains("*") || entry.VirtualClusters.Contains(cluster));
}
