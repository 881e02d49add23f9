using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The results of lastval and currval in a server's session.</summary>
internal sealed class SequenceReading
{
    /// <summary>
    /// The values by OID or <see cref="SequenceSet.Lastval"/>; null if one cannot be read. Undefined ones are missing.
    /// </summary>
    internal Dictionary<uint, long?> Values { get; } = [];

    /// <summary>False if a missing value may be defined all the same.</summary>
    internal bool IsComplete { get; set; }

    /// <summary>The values that the session may have cached.</summary>
    internal SequenceCaching Caching { get; set; }

    /// <summary>The session has none of the values that were asked for.</summary>
    internal bool IsBlank => IsComplete && Values.Count == 0;

    /// <summary>lastval has no value, or that of one of the sequences that were read.</summary>
    internal bool ExplainsLastval =>
        Values.GetValueOrDefault(SequenceSet.Lastval) is not { } last
        || Values.Values.Count(value => value == last) > 1;

    /// <summary>Adds a later reading of the same session, and returns the values that have changed since.</summary>
    /// <param name="isOnlySet">No nextval can have changed this sequence.</param>
    internal Dictionary<uint, long?> Update(SequenceReading later, Predicate<uint> isOnlySet)
    {
        Dictionary<uint, long?> changes = [];
        foreach (var (oid, value) in later.Values)
        {
            var wasDefined = Values.TryGetValue(oid, out var previous);
            if (previous != value || value is null)
                changes[oid] = wasDefined && previous is null ? null : value;

            Values[oid] = value;
        }

        var last = later.Values.GetValueOrDefault(SequenceSet.Lastval);
        uint[] sources = [.. changes.Keys.Where(oid => oid != SequenceSet.Lastval && changes[oid] == last)];
        if (last is null || sources is [])
            return changes;

        // A setval changes lastval if any client's last nextval was on its sequence. A nextval counts even if lastval
        // is unchanged, because another sequence may have reached the same number.
        if (Array.TrueForAll(sources, isOnlySet))
            changes.Remove(SequenceSet.Lastval);
        else
            changes[SequenceSet.Lastval] = last;

        return changes;
    }
}
