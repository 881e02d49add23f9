namespace Dcp.Server.Config;

/// <summary>
/// The settings that an entry of [databases] or [users] has of its own, which replace the global ones. Immutable.
/// </summary>
public sealed class EntryOverrides
{
    public static readonly EntryOverrides None = new([]);

    private readonly (string Name, Func<PoolerSettings, PoolerSettings> Change)[] _changes;

    /// <summary>The cached result of the last call. Nearly all calls have the same argument.</summary>
    private CachedResult? _lastResult;

    private EntryOverrides((string, Func<PoolerSettings, PoolerSettings>)[] changes) => _changes = changes;

    /// <summary>Returns the settings with this entry's overrides applied. Any thread.</summary>
    public PoolerSettings ApplyTo(PoolerSettings settings)
    {
        if (_changes.Length == 0)
            return settings;
        if (_lastResult is { } last && ReferenceEquals(last.Input, settings))
            return last.Output;
        var result = _changes.Aggregate(settings, (current, entry) => entry.Change(current));
        _lastResult = new CachedResult(settings, result);
        return result;
    }

    /// <summary>The entry sets this key.</summary>
    public bool Has(string name) => _changes.Any(entry => entry.Name == name);

    internal EntryOverrides With(string name, Func<PoolerSettings, PoolerSettings> change) =>
        new([.. Without(name)._changes, (name, change)]);

    internal EntryOverrides Without(string name) => new([.. _changes.Where(entry => entry.Name != name)]);

    private sealed record CachedResult(PoolerSettings Input, PoolerSettings Output);
}
