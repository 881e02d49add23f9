using System.Collections;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>The sections of an haproxy.cfg, in order and by name. There may be thousands.</summary>
internal sealed class HaproxySections : IEnumerable<HaproxySection>
{
    private const string DefaultsKind = "defaults";

    private readonly List<HaproxySection> _all = [];
    private readonly Dictionary<(string Kind, string Name), HaproxySection> _firstByName = [];
    private readonly Dictionary<string, HaproxySection> _defaultsByName = new(StringComparer.Ordinal);
    private HaproxySection? _lastDefaults;

    internal HaproxySection? Last => _all.Count > 0 ? _all[^1] : null;

    /// <summary>The number of enumerations so far, which must not grow with the number of sections.</summary>
    internal int EnumerationCount { get; private set; }

    internal void Add(HaproxySection section)
    {
        _all.Add(section);
        _firstByName.TryAdd((section.Kind, section.Name), section);
        if (section.Kind == DefaultsKind)
            _defaultsByName[section.Name] = _lastDefaults = section;
    }

    internal HaproxySection? Find(string kind, string? name) =>
        name is null ? null : _firstByName.GetValueOrDefault((kind, name));

    /// <summary>The last section of defaults read so far.</summary>
    internal HaproxySection? LastDefaults() => _lastDefaults;

    /// <summary>The last section of defaults with this name.</summary>
    internal HaproxySection? LastDefaults(string name) => _defaultsByName.GetValueOrDefault(name);

    public IEnumerator<HaproxySection> GetEnumerator()
    {
        EnumerationCount++;
        return _all.GetEnumerator();
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
