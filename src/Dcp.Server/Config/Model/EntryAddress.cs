namespace Dcp.Server.Config;

/// <summary>
/// A dedicated listen address of one or more [databases] entries (<c>listen</c>). A client selects one of these entries
/// by the entry's name or its dbname.
/// </summary>
public sealed class EntryAddress
{
    private readonly Dictionary<string, string> _entryByName = new(StringComparer.Ordinal);
    private readonly List<DatabaseConfig> _entries = [];
    private readonly List<string> _wildcardNames = [];
    private bool _hasVirtualClusters;

    private EntryAddress(BindAddress address) => Address = address;

    public BindAddress Address { get; }

    /// <summary>The entries in the order of the file.</summary>
    public IReadOnlyList<DatabaseConfig> Entries => _entries;

    /// <summary>The names that clients may ask for, each with its entry. <c>*</c> stands for all others.</summary>
    public IReadOnlyDictionary<string, string> EntryByName => _entryByName;

    /// <summary>Describes the address's entries in messages.</summary>
    public string Title =>
        _entries.Count == 1
            ? $"database \"{_entries[0].Name}\""
            : $"database \"{_entries[0].Name}\" and {_entries.Count - 1} more";

    /// <summary>All addresses of entries. Reports names that could mean several entries.</summary>
    internal static IReadOnlyDictionary<BindAddress, EntryAddress> CreateAll(
        IEnumerable<DatabaseConfig> entries,
        ProblemList problems
    )
    {
        OrderedDictionary<BindAddress, EntryAddress> addresses = new();
        foreach (var entry in entries)
        {
            foreach (var bind in entry.ListenAddresses.Distinct())
            {
                if (!addresses.TryGetValue(bind, out var address))
                    addresses.Add(bind, address = new EntryAddress(bind));
                address._entries.Add(entry);
                address._hasVirtualClusters |= entry.VirtualClusters.Names.Count > 0;
                address._entryByName.Add(entry.Name, entry.Name);
                if (WildcardEntry.IsWildcard(entry.Name))
                    address._wildcardNames.Add(entry.Name);
            }
        }

        foreach (var address in addresses.Values)
            address.AddDbNameAliases(problems);
        return addresses;
    }

    /// <summary>The name of the entry that a client gets; null if it asks for none of this address.</summary>
    public string? Find(string requestedName)
    {
        if (!WildcardEntry.IsWildcard(requestedName) && _entryByName.TryGetValue(requestedName, out var entry))
            return entry;

        var dot = requestedName.IndexOf('.', StringComparison.Ordinal);
        if (dot > 0 && _hasVirtualClusters && Find(requestedName[(dot + 1)..]) is { } database)
            return VirtualCluster.FormatName(requestedName[..dot], database);
        if (_wildcardNames.Exists(wildcard => WildcardEntry.Matches(wildcard, requestedName)))
            return requestedName;
        return _wildcardNames.Count > 0 ? WildcardEntry.AddSuffix(_wildcardNames[0], requestedName) : null;
    }

    /// <summary>Adds the names of the databases, unless an entry has the same name.</summary>
    private void AddDbNameAliases(ProblemList problems)
    {
        foreach (var entry in _entries)
        {
            var database = WildcardEntry.IsWildcard(entry.Name) ? WildcardEntry.CatchAll : entry.DbName;
            if (
                !_entryByName.TryAdd(database, entry.Name)
                && _entryByName[database] is var firstEntry
                && firstEntry != database
            )
                problems.Warning(
                    entry.At,
                    $"database \"{entry.Name}\": clients that request \"{database}\" on {Address} are routed to "
                        + $"\"{firstEntry}\", which is listed first"
                );
        }
    }
}
