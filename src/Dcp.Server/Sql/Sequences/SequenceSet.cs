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

    /// <summary>The sequences of these relations are among them too. Only the database can resolve the names.</summary>
    internal NamedRelation[] Named { get; init; } = [];

    /// <summary>Any sequence that this catalog lacks may be among them too.</summary>
    internal SequenceCatalog? NewerThan { get; init; }

    /// <summary><see cref="Oids"/> has the sequences of several relations of one name, such as all tenants'.</summary>
    internal bool IsAmbiguous { get; init; }

    /// <summary><see cref="Oids"/> and <see cref="Named"/> have all of them, and one query can read them.</summary>
    internal bool IsListed => !IsOpen && NewerThan is null && Oids.Length <= MaxCount;

    internal bool IsEmpty => this is { IsListed: true, Oids: [], Named: [] };

    internal bool MayContain(uint oid) =>
        IsOpen
        || Oids.Contains(oid)
        || NewerThan?.HasSequence(oid) == false
        || Array.Exists(Named, relation => relation.Candidates.MayContain(oid));

    /// <summary>Replaces more names than one query can resolve by all sequences.</summary>
    internal SequenceSet LimitNames() => Named.Length > MaxCount ? this with { IsOpen = true, Named = [] } : this;

    /// <summary>Replaces these names by the sequences of all relations that they may mean.</summary>
    internal SequenceSet Widen(Func<NamedRelation, bool> matches) =>
        Named
            .Where(matches)
            .Aggregate(this, (set, relation) =>
                Union(set with { Named = [.. set.Named.Except([relation])] }, relation.Candidates)!
            );

    /// <summary>Null stands for a statement that advances no sequence.</summary>
    internal static SequenceSet? Union(SequenceSet? first, SequenceSet? second)
    {
        if (first is null || second is null || ReferenceEquals(first, second))
            return first ?? second;

        return new(Union(first.Oids, second.Oids))
        {
            IsOpen = first.IsOpen || second.IsOpen,
            MayCallSetval = first.MayCallSetval || second.MayCallSetval,
            Named = Union(first.Named, second.Named),
            NewerThan = first.NewerThan ?? second.NewerThan,
            IsAmbiguous = first.IsAmbiguous || second.IsAmbiguous,
        };
    }

    private static T[] Union<T>(T[] first, T[] second) =>
        first is [] ? second
        : second is [] || first == second ? first
        : second is [var item] ? (Array.IndexOf(first, item) >= 0 ? first : [.. first, item])
        : [.. first.Union(second)];
}

/// <summary>The name of a table or sequence in a client's text.</summary>
/// <param name="Schema">Null if search_path decides.</param>
internal sealed record RelationName(string? Schema, string Name)
{
    internal string Sql =>
        Schema is null ? Quote.Identifier(Name) : $"{Quote.Identifier(Schema)}.{Quote.Identifier(Name)}";
}

/// <summary>A table or sequence that a text names itself, where the name alone does not tell its sequences.</summary>
/// <param name="Namesakes">The relations of that name in the catalog.</param>
/// <param name="Candidates">The sequences that any of them may advance.</param>
internal sealed record NamedRelation(RelationName Name, Namesakes Namesakes, SequenceSet Candidates)
{
    /// <summary>The catalog has this relation, and no client has given its name other sequences since.</summary>
    internal bool IsCurrent(uint oid) => Candidates.NewerThan is null && Namesakes.Contains(oid);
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
