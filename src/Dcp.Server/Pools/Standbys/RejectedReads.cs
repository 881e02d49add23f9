using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// Statements that looked like reads but were rejected by a standby, by their texts without values. From then on they
/// go to the primary. Any thread.
/// </summary>
internal sealed class RejectedReads
{
    /// <summary>
    /// Maximum number of statements, after which all are forgotten. Each then costs one more attempt on a standby.
    /// </summary>
    private const int MaxEntries = 10_000;

    private readonly ConcurrentDictionary<ulong, bool> _fingerprints = new();
    private volatile bool _hasAny;

    internal void Add(ReadOnlySpan<byte> sql)
    {
        if (_fingerprints.Count >= MaxEntries)
            _fingerprints.Clear();
        _fingerprints[ReadRoutingScan.HashFingerprint(sql)] = true;
        _hasAny = true;
    }

    internal bool Contains(ReadOnlySpan<byte> sql) =>
        _hasAny && _fingerprints.ContainsKey(ReadRoutingScan.HashFingerprint(sql));

    /// <summary>Forgets all statements, because the schema has changed.</summary>
    internal void Clear()
    {
        _hasAny = false;
        _fingerprints.Clear();
    }
}
