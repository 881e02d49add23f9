using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// Caches what dcp learned when a pool's servers have listed all their settings. Such a list is exact and expensive.
/// The cache lets cheaper probes replace it. A lost entry only costs another full list. Any thread.
/// </summary>
internal sealed class SettingsProbeCache
{
    /// <summary>Maximum number of entries. When it is reached, all are forgotten.</summary>
    private const int MaxEntries = 2000;

    private readonly ConcurrentDictionary<(string Reason, string Hash), ParameterValues> _parametersByHash = new();

    /// <summary>The settings that loaded modules define, which a hash has to include.</summary>
    internal string[] ModuleSettings { get; private set; } = [];

    /// <summary>The number of all sessions' locks at the last probe for advisory locks.</summary>
    internal int LockCount { get; set; }

    /// <summary>The findings of an <see cref="SessionAudit"/> that a clean session has too.</summary>
    internal string[] BaselineFindings { get; set; } = [];

    /// <summary>
    /// A server with these parameters has returned this hash before, so no setting has changed. The key includes the
    /// cause, because a new cause may load modules whose settings only a full list shows.
    /// </summary>
    internal bool IsUnchanged(StateCause? cause, string hash, ParameterValues parameters) =>
        _parametersByHash.TryGetValue((cause?.Reason ?? "", hash), out var existing) && existing.Matches(parameters);

    internal void AddHash(StateCause? cause, string hash, ParameterValues parameters)
    {
        if (_parametersByHash.Count >= MaxEntries)
            _parametersByHash.Clear();

        _parametersByHash[(cause?.Reason ?? "", hash)] = parameters;
    }

    /// <summary>
    /// Records the modules' settings in a full list. A setting that was queried by name is a module's only if
    /// pg_settings has listed it too. All others are the applications', and would fill the table.
    /// </summary>
    internal void AddModuleSettings(IEnumerable<string?[]> rows, IEnumerable<string> queriedNames)
    {
        var queried = queriedNames.ToHashSet(StringComparer.OrdinalIgnoreCase);
        List<string> names = [];
        foreach (var row in rows)
        {
            if (row is ["s" or "d", { } name, _] && SettingNames.IsCustom(name) && !queried.Remove(name))
                names.Add(name);
        }

        string[] merged = [.. ModuleSettings.Union(names, StringComparer.OrdinalIgnoreCase)];
        if (merged.Length != ModuleSettings.Length && merged.Length <= MaxEntries)
            ModuleSettings = merged;
    }
}
