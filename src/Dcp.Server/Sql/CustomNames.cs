using System.Collections.Concurrent;

namespace Dcp.Server.Sql;

/// <summary>
/// Names of custom settings (<c>app.tenant</c>) that clients have used. A database lists its own settings but not
/// these, so it has to be asked for each. Any thread.
/// </summary>
internal sealed class CustomNames
{
    /// <summary>
    /// Limit of names, as each makes every question a little slower. Clients with others keep a server of their own.
    /// </summary>
    internal const int Most = 200;

    private const int Longest = 63 * 2 + 1;

    private readonly ConcurrentDictionary<string, bool> _names = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lock _gate = new();
    private volatile string[] _all = [];

    private readonly ConcurrentDictionary<string, ulong> _bits = new(StringComparer.OrdinalIgnoreCase);

    internal IReadOnlyList<string> All => _all;

    /// <summary>There was no room for a setting that a function changes.</summary>
    internal bool LacksThoseOfFunctions { get; private set; }

    /// <summary>
    /// Adds a setting's name if it is a custom one, with two parts. False if there is no room for it.
    /// </summary>
    internal bool Add(string name)
    {
        if (!name.Contains('.', StringComparison.Ordinal) || _names.ContainsKey(name))
            return true;
        // One at a time, so that an older list cannot replace a newer one.
        lock (_gate)
        {
            if (_names.ContainsKey(name))
                return true;
            if (_names.Count >= Most || name.Length > Longest)
                return false;
            // The list comes first, because a thread that finds the name takes no lock.
            _all = [.. _all.Append(name).Order(StringComparer.Ordinal)];
            _names[name] = true;
            return true;
        }
    }

    /// <summary>The bit for a name in a set of names. 0 after the first 64 names.</summary>
    internal ulong BitOf(string name)
    {
        if (_bits.TryGetValue(name, out var bit) || name.Length > Longest)
            return bit;

        lock (_gate)
            return _bits.Count < 64 ? _bits.GetOrAdd(name, 1UL << _bits.Count) : 0;
    }

    internal IEnumerable<string> NamesOf(ulong bits) =>
        _bits.Where(item => (item.Value & bits) != 0).Select(item => item.Key);

    /// <summary>Adds a setting that a function changes.</summary>
    internal void AddOfFunction(string name) => LacksThoseOfFunctions |= !Add(name);
}
