using System.Collections;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>The sections of an haproxy.cfg, in order and by name. There may be thousands.</summary>
internal sealed class HaproxySections : IEnumerable<HaproxySection>
{
    private const string Defaults = "defaults";

    private readonly List<HaproxySection> _all = [];
    private readonly Dictionary<(string Kind, string Name), HaproxySection> _first = [];
    private readonly Dictionary<string, HaproxySection> _defaults = new(StringComparer.Ordinal);
    private HaproxySection? _lastDefaults;

    internal HaproxySection? Last => _all.Count > 0 ? _all[^1] : null;

    /// <summary>The number of loops over all sections. There must not be one for each section.</summary>
    internal int EnumerationCount { get; private set; }

    internal void Add(HaproxySection section)
    {
        _all.Add(section);
        _first.TryAdd((section.Kind, section.Name), section);
        if (section.Kind == Defaults)
            _defaults[section.Name] = _lastDefaults = section;
    }

    internal HaproxySection? First(string kind, string? name) =>
        name is null ? null : _first.GetValueOrDefault((kind, name));

    /// <summary>The last section of defaults read so far.</summary>
    internal HaproxySection? LastDefaults() => _lastDefaults;

    /// <summary>The last section of defaults with this name.</summary>
    internal HaproxySection? LastDefaults(string name) => _defaults.GetValueOrDefault(name);

    public IEnumerator<HaproxySection> GetEnumerator()
    {
        EnumerationCount++;
        return _all.GetEnumerator();
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
