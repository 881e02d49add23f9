namespace Dcp.Server.Sql;

/// <summary>
/// The relations of one name in all schemas, each with the sequences of its defaults and identity columns. A sequence
/// counts as a relation that advances itself. Immutable.
/// </summary>
internal sealed class Namesakes
{
    private readonly Dictionary<uint, uint[]> _sequencesByRelation;

    internal Namesakes(IEnumerable<uint> relationOids, ILookup<uint, uint> sequencesByRelation)
    {
        _sequencesByRelation = relationOids.ToDictionary(oid => oid, oid => sequencesByRelation[oid].ToArray());
        uint[] all = [.. _sequencesByRelation.Values.SelectMany(oids => oids).Distinct()];
        Sequences = new(all) { IsAmbiguous = _sequencesByRelation.Values.Any(oids => oids.Length < all.Length) };
    }

    /// <summary>The sequences of all these relations.</summary>
    internal SequenceSet Sequences { get; }

    internal bool Contains(uint relationOid) => _sequencesByRelation.ContainsKey(relationOid);

    internal uint[] GetSequences(uint relationOid) => _sequencesByRelation.GetValueOrDefault(relationOid, []);
}
