using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Dcp.Tests.Config;

/// <summary>Counts the entries that are enumerated, but not those that are found by their key.</summary>
internal sealed class CountingDictionary<TKey, TValue>(IReadOnlyDictionary<TKey, TValue> entries)
    : IReadOnlyDictionary<TKey, TValue>
    where TKey : notnull
{
    internal int EnumeratedCount { get; private set; }

    public int Count => entries.Count;

    public IEnumerable<TKey> Keys => this.Select(entry => entry.Key);

    public IEnumerable<TValue> Values => this.Select(entry => entry.Value);

    public TValue this[TKey key] => entries[key];

    public bool ContainsKey(TKey key) => entries.ContainsKey(key);

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value) => entries.TryGetValue(key, out value);

    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator()
    {
        foreach (var entry in entries)
        {
            EnumeratedCount++;
            yield return entry;
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
