using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;

namespace Dcp.Server.QueryStats;

/// <summary>
/// The fingerprints of a client's prepared statements by name, where dcp does not track them otherwise. The oldest
/// names are evicted, because some drivers use a new name for each statement.
/// </summary>
internal sealed class FingerprintsByName
{
    /// <summary>Maximum number of names.</summary>
    internal const int MaxNames = 200;

    private readonly Dictionary<byte[], StoredFingerprint> _byName = new(StatementName.Comparer);
    private readonly Queue<byte[]> _namesByAge = new();

    internal StoredFingerprint? Find(ReadOnlySpan<byte> name) =>
        _byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var fingerprint) ? fingerprint : null;

    internal void Set(ReadOnlySpan<byte> name, StoredFingerprint fingerprint)
    {
        var key = StatementName.Truncate(name).ToArray();
        if (!_byName.TryAdd(key, fingerprint))
        {
            _byName[key] = fingerprint;
            return;
        }

        _namesByAge.Enqueue(key);
        if (_namesByAge.Count > MaxNames)
            _byName.Remove(_namesByAge.Dequeue());
    }
}
