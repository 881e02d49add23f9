using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The overrides that result from each set of startup parameters that a pool has seen. Any thread.</summary>
internal sealed class StartupCache
{
    /// <summary>It may have any value and often differs between clients, so it is not part of a key.</summary>
    internal const string ApplicationName = "application_name";

    /// <summary>
    /// A further set displaces a random one. With a few more tenants than this, clearing the cache or dropping its
    /// oldest set could make every login miss.
    /// </summary>
    private const int MaxCount = 1000;

    private readonly ConcurrentDictionary<string, ParameterValues> _overrides = new();

    internal static string GetKey(IReadOnlyList<KeyValuePair<string, string>> parameters) =>
        string.Join(
            '\0',
            parameters.Where(item => !IsApplicationName(item.Key)).Select(item => $"{item.Key}\0{item.Value}")
        );

    internal static bool IsApplicationName(string name) => SettingNames.AreEqual(name, ApplicationName);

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
