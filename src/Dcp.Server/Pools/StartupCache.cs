using System.Collections.Concurrent;

namespace Dcp.Server.Pools;

/// <summary>The overrides that result from each set of startup parameters that a pool has seen. Any thread.</summary>
internal sealed class StartupCache
{
    /// <summary>
    /// A further set displaces a random one. With a few more tenants than this, clearing the cache or dropping its
    /// oldest set could make every login miss.
    /// </summary>
    private const int MaxCount = 1000;

    private readonly ConcurrentDictionary<string, ParameterValues> _overrides = new();

    internal ParameterValues? Find(string key) => _overrides.GetValueOrDefault(key);

    internal void Add(string key, ParameterValues overrides)
    {
        while (_overrides.Count >= MaxCount && !_overrides.ContainsKey(key))
        {
            if (_overrides.ElementAtOrDefault(Random.Shared.Next(MaxCount)).Key is { } displaced)
                _overrides.TryRemove(displaced, out _);
        }

        _overrides[key] = overrides;
    }

    internal void Clear() => _overrides.Clear();
}
