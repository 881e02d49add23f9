using System.Collections.Concurrent;

namespace Dcp.Server.Sql;

/// <summary>
/// Names of custom settings (<c>app.tenant</c>) that clients have used. A database lists its own settings but not
/// these, so it has to be asked for each. Any thread.
/// </summary>
internal sealed class CustomSettingNames
{
    /// <summary>
    /// Maximum number of names, as each makes every probe a little slower. Clients that use further names are pinned to
    /// their server.
    /// </summary>
    internal const int MaxCount = 200;

    private const int MaxNameLength = 63 * 2 + 1;

    private readonly ConcurrentDictionary<string, bool> _names = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lock _gate = new();
    private volatile string[] _sortedNames = [];

    private readonly ConcurrentDictionary<string, ulong> _bitsByName = new(StringComparer.OrdinalIgnoreCase);

    internal IReadOnlyList<string> All => _sortedNames;

    /// <summary>There was no room for a setting that a function changes.</summary>
    internal bool IsMissingFunctionSettings { get; private set; }

    /// <summary>
    /// Adds a setting's name if it is a custom one, with two parts. False if there is no room for it.
    /// </summary>
    internal bool TryAdd(string name)
    {
        if (!name.Contains('.', StringComparison.Ordinal) || _names.ContainsKey(name))
            return true;
        // The lock keeps an older list from replacing a newer one.
        lock (_gate)
        {
            if (_names.ContainsKey(name))
                return true;
            if (_names.Count >= MaxCount || name.Length > MaxNameLength)
                return false;
            // The list comes first, because a thread that finds the name takes no lock.
            _sortedNames = [.. _sortedNames.Append(name).Order(StringComparer.Ordinal)];
            _names[name] = true;
            return true;
        }
    }

    /// <summary>The bit for a name in a set of names. 0 after the first 64 names.</summary>
    internal ulong GetBit(string name)
    {
        if (_bitsByName.TryGetValue(name, out var bit) || name.Length > MaxNameLength)
            return bit;

        lock (_gate)
            return _bitsByName.Count < 64 ? _bitsByName.GetOrAdd(name, 1UL << _bitsByName.Count) : 0;
    }

    internal IEnumerable<string> GetNames(ulong bits) =>
        _bitsByName.Where(item => (item.Value & bits) != 0).Select(item => item.Key);

    /// <summary>Adds a setting that a function changes.</summary>
    internal void AddFromFunction(string name) => IsMissingFunctionSettings |= !TryAdd(name);
}
