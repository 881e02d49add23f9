namespace Dcp.Server.Sql;

/// <summary>
/// The custom settings (<c>app.tenant</c>) that unknown code may set in a database. A database lists its own settings
/// but not these, so it has to be asked for each. Every session adds the names that it has used itself. Any thread.
/// </summary>
/// <remarks>
/// A name is dead once a refresh of the catalog has not found it. It stays until its room is needed, because an open
/// transaction may have run the dropped code.
/// </remarks>
internal sealed class CustomSettingNames
{
    /// <summary>
    /// Maximum number of names in a database's code, and of those that one client uses, as each makes a probe a little
    /// slower. Clients that may set further names are pinned to their server.
    /// </summary>
    internal const int MaxCount = 200;

    /// <summary>Maximum number of names that are remembered from other clients' statements.</summary>
    internal const int MaxRecentCount = 32;

    private const int MaxNameLength = 63 * 2 + 1;

    private readonly Lock _gate = new();

    /// <summary>The names in code, each with the number of refreshes that had begun when it was last seen.</summary>
    private readonly Dictionary<string, long> _codeNames = new(StringComparer.OrdinalIgnoreCase);
    private readonly Queue<string> _recentNames = new();
    private volatile Snapshot _snapshot = new([], []);
    private long _refreshCount;

    /// <summary>The number of the last refresh whose catalog was applied.</summary>
    private long _liveSince;
    private int _liveCount;

    /// <summary>The number of refreshes that had begun when a function's setting last found no room.</summary>
    private long _missedAt = -1;

    /// <summary>The names in ordinal order, so that equal sets give the same probe.</summary>
    internal IReadOnlyList<string> All => _snapshot.Sorted;

    /// <summary>There was no room for a setting that a function changes.</summary>
    internal bool IsMissingFunctionSettings { get; private set; }

    /// <summary>A probe can ask for the setting.</summary>
    internal static bool CanQuery(string name) => name.Length <= MaxNameLength;

    /// <summary>Adds a name from a client's statement, in place of the oldest such name.</summary>
    internal void AddRecent(string name)
    {
        if (!SettingNames.IsCustom(name) || _snapshot.Live.Contains(name) || !CanQuery(name))
            return;

        lock (_gate)
        {
            if (_snapshot.Live.Contains(name))
                return;
            if (_recentNames.Count == MaxRecentCount)
                _recentNames.Dequeue();
            _recentNames.Enqueue(name);
            Publish();
        }
    }

    /// <summary>Adds a setting that stored code changes. False if there is no room for it.</summary>
    internal bool TryAddFromCode(string name)
    {
        lock (_gate)
        {
            if (!TryAdd(name, MaxCount))
                return false;
            if (SettingNames.IsCustom(name) && !_snapshot.Live.Contains(name))
                Publish();
            return true;
        }
    }

    /// <summary>Adds settings that code only mentions. They leave half of the room to certain ones.</summary>
    internal void AddMentioned(IEnumerable<string> names)
    {
        lock (_gate)
        {
            foreach (var name in names)
                TryAdd(name, MaxCount / 2);
            Publish();
        }
    }

    /// <summary>Adds a setting that an existing function changes.</summary>
    internal void AddFromFunction(string name)
    {
        lock (_gate)
        {
            if (!TryAddFromCode(name))
                (_missedAt, IsMissingFunctionSettings) = (_refreshCount, true);
        }
    }

    /// <summary>Names that are added from now on may be too new for this refresh, and outlive it.</summary>
    internal void BeginRefresh()
    {
        lock (_gate)
            _refreshCount++;
    }

    /// <summary>Lets those of these names that are known outlive the present refresh.</summary>
    internal void Keep(IEnumerable<string> names)
    {
        lock (_gate)
        {
            foreach (var name in names.Where(_codeNames.ContainsKey))
                _codeNames[name] = _refreshCount;
        }
    }

    /// <summary>Applies the result of the present refresh.</summary>
    /// <param name="changed">The settings that the catalog's code changes.</param>
    /// <param name="mentioned">The names that it only mentions.</param>
    internal void ApplyCatalog(string[] changed, string[] mentioned)
    {
        lock (_gate)
        {
            Keep(changed.Concat(mentioned));
            _liveSince = _refreshCount;
            _liveCount = _codeNames.Keys.Count(IsLive);
            foreach (var name in changed)
                _missedAt = TryAdd(name, MaxCount) ? _missedAt : _refreshCount;
            AddMentioned(mentioned);
            IsMissingFunctionSettings = _missedAt == _refreshCount;
        }
    }

    private bool IsLive(string name) => _codeNames.GetValueOrDefault(name, -1) >= _liveSince;

    private bool TryAdd(string name, int maxLiveCount)
    {
        if (!SettingNames.IsCustom(name))
            return true;
        if (!IsLive(name))
        {
            if (_liveCount >= maxLiveCount || !CanQuery(name))
                return false;
            _liveCount++;
        }

        _codeNames[name] = _refreshCount;
        if (_codeNames.Count > MaxCount)
            _codeNames.Remove(_codeNames.MinBy(entry => entry.Value).Key);
        return true;
    }

    private void Publish()
    {
        var comparer = StringComparer.OrdinalIgnoreCase;
        _snapshot = new(
            [.. _codeNames.Keys.Union(_recentNames, comparer).Order(StringComparer.Ordinal)],
            _codeNames.Keys.Where(IsLive).Concat(_recentNames).ToHashSet(comparer)
        );
    }

    private sealed record Snapshot(string[] Sorted, HashSet<string> Live);
}
