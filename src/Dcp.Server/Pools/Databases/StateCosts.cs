using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The statements of one database that cause most questions and cleanings, and why. Any thread.</summary>
internal sealed class StateCosts
{
    /// <summary>Limit of statements. When it is reached, the cheaper half is forgotten.</summary>
    internal const int Most = 200;

    private readonly ConcurrentDictionary<(string User, int Shape, string Why), StateCost> _all = new();

    /// <summary>All statements, the most expensive first.</summary>
    internal IEnumerable<StateCost> All => _all.Values.OrderByDescending(cost => cost.Questions + cost.Cleanings);

    /// <summary>The figures of a statement of this user; created at the first use.</summary>
    internal StateCost Of(string user, Cause cause)
    {
        var key = (user, cause.Statement.Hash, cause.Why);
        if (_all.TryGetValue(key, out var known))
            return known;

        foreach (var cheap in _all.Count >= Most ? All.Skip(Most / 2) : [])
            _all.TryRemove((cheap.User, cheap.Cause.Statement.Hash, cheap.Cause.Why), out _);

        return _all.GetOrAdd(key, new StateCost(user, cause));
    }
}

/// <summary>The questions and cleanings that one statement has caused in the pool of one user. Any thread.</summary>
internal sealed class StateCost(string user, Cause cause)
{
    private long _questions;
    private long _cleanings;

    internal string User => user;

    internal Cause Cause => cause;

    internal long Questions => Volatile.Read(ref _questions);

    internal long Cleanings => Volatile.Read(ref _cleanings);

    internal void Asked() => Interlocked.Increment(ref _questions);

    internal void Cleaned() => Interlocked.Increment(ref _cleanings);
}
