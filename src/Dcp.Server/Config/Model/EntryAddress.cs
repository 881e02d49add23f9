namespace Dcp.Server.Config;

/// <summary>
/// A dedicated listen address of one or more [databases] entries (<c>listen</c>). A client selects one of these entries
/// by the entry's name or its dbname.
/// </summary>
public sealed class EntryAddress
{
    private readonly Dictionary<string, string> _entryByName = new(StringComparer.Ordinal);
    private readonly List<DatabaseConfig> _owners = [];
    private readonly List<string> _wildcards = [];
    private bool _hasVirtualClusters;

    private EntryAddress(BindAddress address) => Address = address;

    public BindAddress Address { get; }

    /// <summary>The entries in the order of the file.</summary>
    public IReadOnlyList<DatabaseConfig> Owners => _owners;

    /// <summary>The names that clients may ask for, each with its entry. <c>*</c> stands for all others.</summary>
    public IReadOnlyDictionary<string, string> Names => _entryByName;

    /// <summary>Its entries, for messages.</summary>
    public string Title =>
        _owners.Count == 1
            ? $"database \"{_owners[0].Name}\""
            : $"database \"{_owners[0].Name}\" and {_owners.Count - 1} more";

    /// <summary>All addresses of entries. Reports names that could mean several entries.</summary>
    internal static IReadOnlyDictionary<BindAddress, EntryAddress> CreateAll(
        IEnumerable<DatabaseConfig> entries,
        ProblemList problems
    )
    {
        OrderedDictionary<BindAddress, EntryAddress> all = new();
        foreach (var entry in entries)
        {
            foreach (var bind in entry.ListenAddresses.Distinct())
            {
                if (!all.TryGetValue(bind, out var address))
                    all.Add(bind, address = new EntryAddress(bind));
                address._owners.Add(entry);
                address._hasVirtualClusters |= entry.VirtualClusters.Names.Count > 0;
                address._entryByName.Add(entry.Name, entry.Name);
                if (WildcardEntry.IsWildcard(entry.Name))
                    address._wildcards.Add(entry.Name);
            }
        }

        foreach (var address in all.Values)
            address.AddDatabases(problems);
        return all;
    }

    /// <summary>The name of the entry that a client gets; null if it asks for none of this address.</summary>
    public string? Find(string requested)
    {
        if (!WildcardEntry.IsWildcard(requested) && _entryByName.TryGetValue(requested, out var entry))
            return entry;

        var dot = requested.IndexOf('.', StringComparison.Ordinal);
        if (dot > 0 && _hasVirtualClusters && Find(requested[(dot + 1)..]) is { } database)
            return VirtualCluster.FormatName(requested[..dot], database);
        if (_wildcards.Exists(wildcard => WildcardEntry.Matches(wildcard, requested)))
            return requested;
        return _wildcards.Count > 0 ? WildcardEntry.GetName(_wildcards[0], requested) : null;
    }

    /// <summary>Adds the names of the databases, unless an entry has the same name.</summary>
    private void AddDatabases(ProblemList problems)
    {
        foreach (var owner in _owners)
        {
            var database = WildcardEntry.IsWildcard(owner.Name) ? WildcardEntry.Any : owner.DbName;
            if (!_entryByName.TryAdd(database, owner.Name) && _entryByName[database] is var first && first != database)
                problems.Warning(
                    owner.At,
                    $"database \"{owner.Name}\": clients that request \"{database}\" on {Address} are routed to "
                        + $"\"{first}\", which is listed first"
                );
        }
    }
}
