namespace Dcp.Server.Sql;

/// <summary>The sequences that a statement may advance. Immutable.</summary>
/// <param name="IsOpen">Any other sequence may be among them too.</param>
/// <param name="MayCallSetval">A sequence may change although lastval does not.</param>
internal sealed record SequenceSet(uint[] Oids, bool IsOpen = false, bool MayCallSetval = false)
{
    /// <summary>Stands for lastval among the OIDs of sequences.</summary>
    internal const uint Lastval = 0;

    /// <summary>The most sequences that dcp reads at once, because each takes a place in the lock table.</summary>
    internal const int MaxCount = 500;

    internal static readonly SequenceSet Empty = new([]);
    internal static readonly SequenceSet Any = new([], IsOpen: true);

    /// <summary><see cref="Oids"/> has all of them.</summary>
    internal bool IsListed => !IsOpen && Oids.Length <= MaxCount;

    internal bool Contains(uint oid) => !IsListed || oid == Lastval || Oids.Contains(oid);

    /// <summary>Null stands for a statement that advances no sequence.</summary>
    internal static SequenceSet? Union(SequenceSet? first, SequenceSet? second)
    {
        if (first is null || second is null || ReferenceEquals(first, second))
            return first ?? second;

        uint[] oids = [.. first.Oids.Union(second.Oids).Take(MaxCount + 1)];
        return new(oids, first.IsOpen || second.IsOpen, first.MayCallSetval || second.MayCallSetval);
    }
}

/// <summary>The harm of DISCARD SEQUENCES, which drops the values that a session has cached.</summary>
internal enum SequenceCaching : byte
{
    None,

    /// <summary>A bigint sequence gets a gap.</summary>
    Wide,

    /// <summary>An integer or smallint sequence gets a gap, and enough of those would exhaust it.</summary>
    Narrow,
}
