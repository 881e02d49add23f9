using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The results of lastval and currval in a server's session.</summary>
internal sealed class SequenceReading
{
    /// <summary>The number of each sequence's file. A restart gives it a new one.</summary>
    private readonly Dictionary<uint, long> _files = [];

    /// <summary>The sequences that may have been restarted since they gave their value, and can repeat it.</summary>
    private HashSet<uint>? _restarted;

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

    internal void Add(uint oid, long? value, long? file)
    {
        Values[oid] = value;
        if (file is not null)
            _files[oid] = file.Value;
    }

    /// <summary>
    /// Adds a later reading of the same session, and returns the values that have changed since. Those that may have
    /// changed are null.
    /// </summary>
    /// <param name="held">The values of the client that has written in between.</param>
    /// <param name="isOnlySet">No nextval can have changed this sequence.</param>
    internal Dictionary<uint, long?> Update(
        SequenceReading later,
        Dictionary<uint, long> held,
        Predicate<uint> isOnlySet
    )
    {
        var repeated = FindRepeated(later);
        var changes = FindChanges(later, isOnlySet);
        foreach (var oid in repeated ?? [])
        {
            ForgetIfOther(oid, Values[oid]);
            if (Values[oid] == later.Values.GetValueOrDefault(SequenceSet.Lastval))
                ForgetIfOther(SequenceSet.Lastval, Values[oid]);
        }

        return changes;

        // With the same value, it makes no difference whether the client has advanced the sequence.
        void ForgetIfOther(uint oid, long? value)
        {
            if (held.TryGetValue(oid, out var own) && own != value)
                changes.TryAdd(oid, null);
        }
    }

    /// <summary>The restarted sequences with an unchanged value, which they may have given again.</summary>
    private List<uint>? FindRepeated(SequenceReading later)
    {
        List<uint>? repeated = null;
        foreach (var (oid, file) in later._files)
        {
            var isUnchanged = Values.GetValueOrDefault(oid) == later.Values[oid];
            if (_files.GetValueOrDefault(oid, file) != file)
                (_restarted ??= []).Add(oid);
            else if (!isUnchanged)
                _restarted?.Remove(oid);

            _files[oid] = file;
            if (isUnchanged && _restarted?.Contains(oid) == true)
                (repeated ??= []).Add(oid);
        }

        return repeated;
    }

    private Dictionary<uint, long?> FindChanges(SequenceReading later, Predicate<uint> isOnlySet)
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
