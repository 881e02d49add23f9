using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The statements of one database that cause most probes and resets, and why. Any thread.</summary>
internal sealed class StateCosts
{
    /// <summary>Maximum number of statements. When it is reached, the cheaper half is forgotten.</summary>
    internal const int MaxEntries = 200;

    private readonly ConcurrentDictionary<(string User, int Fingerprint, string Reason), CauseCounters> _entries =
        new();

    /// <summary>All statements, the most expensive first.</summary>
    internal IEnumerable<CauseCounters> All =>
        _entries.Values.OrderByDescending(cost => cost.ProbeCount + cost.ResetCount);

    /// <summary>The statistics of a statement of this user; created at the first use.</summary>
    internal CauseCounters GetOrAdd(string user, StateCause cause)
    {
        var key = (user, cause.Statement.Hash, cause.Reason);
        if (_entries.TryGetValue(key, out var existing))
            return existing;

        foreach (var cheapEntry in _entries.Count >= MaxEntries ? All.Skip(MaxEntries / 2) : [])
            _entries.TryRemove((cheapEntry.User, cheapEntry.Cause.Statement.Hash, cheapEntry.Cause.Reason), out _);

        return _entries.GetOrAdd(key, new CauseCounters(user, cause));
    }
}

/// <summary>The probes and resets that one statement has caused in the pool of one user. Any thread.</summary>
internal sealed class CauseCounters(string user, StateCause cause)
{
    private long _probeCount;
    private long _resetCount;

    internal string User => user;

    internal StateCause Cause => cause;

    internal long ProbeCount => Volatile.Read(ref _probeCount);

    internal long ResetCount => Volatile.Read(ref _resetCount);

    internal void RecordProbe() => Interlocked.Increment(ref _probeCount);

    internal void RecordReset() => Interlocked.Increment(ref _resetCount);
}
