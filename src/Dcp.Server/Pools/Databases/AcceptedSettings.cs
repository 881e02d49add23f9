using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The settings and values that a server of one database has accepted from a user. A repeated SET is answered without a
/// server, except for settings in <see cref="SchemaEffects.IsCheckedPerSession"/>. Any thread.
/// </summary>
internal sealed class AcceptedSettings
{
    /// <summary>
    /// Maximum number of values. When it is reached, all are forgotten, and each needs a server once more.
    /// </summary>
    private const int MaxEntries = 10_000;
    private const int MaxValueLength = 256;

    /// <summary>Settings whose result depends on the session.</summary>
    private static readonly HashSet<string> s_sessionDependentSettings = new(
        [SettingNames.ClientEncoding, "DateStyle", SettingNames.TempBuffers, SettingNames.Tracing],
        StringComparer.OrdinalIgnoreCase
    );

    private readonly ConcurrentDictionary<(string User, string Name, string? Value), string?> _reportedValues = new();
    private int _count;

    /// <summary>Records a statement that has succeeded.</summary>
    /// <param name="value">Null for a RESET.</param>
    /// <param name="reportedValue">The value as the server reports it.</param>
    internal void Add(string user, string name, string? value, string? reportedValue)
    {
        if (
            s_sessionDependentSettings.Contains(name)
            || value?.Length > MaxValueLength
            || _reportedValues.ContainsKey((user, name, value))
        )
            return;

        if (Interlocked.Increment(ref _count) > MaxEntries)
            Clear();

        _reportedValues[(user, name, value)] = reportedValue;
    }

    /// <inheritdoc cref="Add"/>
    internal bool TryFind(string user, string name, string? value, out string? reportedValue) =>
        _reportedValues.TryGetValue((user, name, value), out reportedValue);

    internal void Clear()
    {
        Volatile.Write(ref _count, 0);
        _reportedValues.Clear();
    }
}
