using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The settings and values that a server of one database has accepted from a user. The same SET needs no server again,
/// unless <see cref="KnownNames.IsCheckedPerSession"/> says so. Any thread.
/// </summary>
internal sealed class AcceptedSettings
{
    /// <summary>Limit of values. When it is reached, all are forgotten, and each needs a server once more.</summary>
    private const int Most = 10_000;
    private const int LongestValue = 256;

    /// <summary>Settings whose result depends on the session.</summary>
    private static readonly HashSet<string> s_dependent = new(
        [SettingNames.Encoding, "DateStyle", SettingNames.TempBuffers, SettingNames.Tracing],
        StringComparer.OrdinalIgnoreCase
    );

    private readonly ConcurrentDictionary<(string User, string Name, string? Value), string?> _all = new();
    private int _count;

    /// <summary>Notes a statement that has succeeded.</summary>
    /// <param name="value">Null for a RESET.</param>
    /// <param name="result">The value as the server reports it.</param>
    internal void Add(string user, string name, string? value, string? result)
    {
        if (s_dependent.Contains(name) || value?.Length > LongestValue || _all.ContainsKey((user, name, value)))
            return;

        if (Interlocked.Increment(ref _count) > Most)
            Clear();

        _all[(user, name, value)] = result;
    }

    /// <inheritdoc cref="Add"/>
    internal bool TryFind(string user, string name, string? value, out string? result) =>
        _all.TryGetValue((user, name, value), out result);

    internal void Clear()
    {
        Volatile.Write(ref _count, 0);
        _all.Clear();
    }
}
