using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Chooses the queries for one read of sequence values. The pool's history picks the cheapest that is likely to work,
/// and each falls back to a more thorough one. See docs/decisions/024-sequence-values.md.
/// </summary>
/// <param name="server">It has only this client's values, or dcp knows all the others.</param>
/// <param name="held">The client's values from earlier reads.</param>
internal sealed class SequenceReader(
    ServerConnection server,
    UnreadWrites writes,
    LeaseScopes scopes,
    Dictionary<uint, long> held
)
{
    /// <summary>Up to this many sequences of one name are read in case of doubt; of more, only the client's.</summary>
    private const int MaxDoubtfulCount = 16;

    private readonly SequenceHistory _history = server.Pool.Sequences.History;
    private readonly NameScope _scope = NameScope.From(server.Overrides);
    private readonly bool _isInTransaction = server.Replies.Status != TransactionStatus.Idle;

    /// <param name="hasFailed">A statement has failed, so the history says nothing about these writes.</param>
    internal async Task<SequenceReading> ReadAsync(bool hasFailed)
    {
        var set = writes.Sequences!.Widen(relation => !CanResolve(relation.Name));
        var shape = HashCode.Combine(writes.Shape, _isInTransaction, scopes.All.Length);
        var (reading, advanced) = await ReadExpectedAsync(set, hasFailed ? Advanced.Some : _history.Expect(shape));
        if (!hasFailed)
            _history.Record(shape, advanced);

        return FindMissed(set, reading) is { } wider ? await ReadThoroughlyAsync(wider) : reading;
    }

    /// <summary>False on a server that keeps its values, where a missed one would reach another client.</summary>
    private bool CanResolve(RelationName name) =>
        scopes.CanResolve(name) && server.Residue.KnownSequences is null && SequenceQueries.CanPrepare(server);

    private async Task<(SequenceReading, Advanced)> ReadExpectedAsync(SequenceSet set, Advanced expected)
    {
        if (
            expected == Advanced.None
            && set is { IsEmpty: false, MayCallSetval: false }
            && await SequenceQueries.ReadAsync(server, SequenceSet.Empty) is { IsBlank: true } blank
        )
            return (blank, Advanced.None);

        var canSelect = expected == Advanced.All && SequenceQueries.CanPrepare(server);
        var guesses = canSelect ? GuessRelations(set) : null;
        var triesOneScope = writes.Scope is not null && set is { Named: not [], IsAmbiguous: false, IsListed: true };
        var likelyScopes = triesOneScope ? [writes.Scope!] : scopes.All;
        var listed = guesses is null ? await ResolveAsync(set, likelyScopes) : ApplyGuesses(set, guesses);
        var reading =
            guesses is [_, ..] || (canSelect && listed is { IsListed: true, IsAmbiguous: false, IsEmpty: false })
                ? await SequenceQueries.TrySelectAsync(server, listed.Oids, guesses ?? [])
                : await ReadThoroughlyAsync(listed);

        // A client can bind a SET without running it, so only new values confirm the writes' scope.
        var advanced = reading is null ? Advanced.Some : Classify(reading, listed);
        if (reading is null || (advanced == Advanced.Some && triesOneScope))
            reading = await ReadThoroughlyAsync(await ResolveAsync(set, scopes.All));

        return (reading, advanced);
    }

    /// <summary>
    /// The relations that the names have meant before, which the prepared read can check by itself. Null if the names
    /// have to be resolved first.
    /// </summary>
    private (RelationName Name, uint Oid)[]? GuessRelations(SequenceSet set)
    {
        if (!set.IsListed || set.IsAmbiguous || scopes != LeaseScopes.Unchanged)
            return null;

        var guesses = new (RelationName, uint)[set.Named.Length];
        foreach (var (i, relation) in set.Named.Index())
        {
            var oid = _history.GuessRelation(relation.Name, _scope);
            if (!relation.IsCurrent(oid) || relation.Namesakes.GetSequences(oid) is [])
                return null;

            guesses[i] = (relation.Name, oid);
        }

        return guesses;
    }

    private static SequenceSet ApplyGuesses(SequenceSet set, (RelationName Name, uint Oid)[] guesses)
    {
        var oids = set.Named.SelectMany((relation, i) => relation.Namesakes.GetSequences(guesses[i].Oid));
        return set.Named is [] ? set : set with { Oids = [.. set.Oids.Union(oids)], Named = [] };
    }

    /// <summary>Asks the database which relations the names mean, and replaces them by their sequences.</summary>
    private async Task<SequenceSet> ResolveAsync(SequenceSet set, NameScope[] lookupScopes)
    {
        if (set.Named is [])
            return set;

        var found = await RelationQueries.ResolveAsync(
            server,
            set.Named.Select(relation => relation.Name),
            lookupScopes
        );
        var resolved = set.Widen(relation => !found.Contains(relation.Name)) with { Named = [] };
        foreach (var relation in set.Named)
        {
            foreach (var (i, oid) in found[relation.Name].Index())
            {
                SequenceSet listed = new(relation.Namesakes.GetSequences(oid)) { IsAmbiguous = i > 0 };
                resolved = SequenceSet.Union(resolved, listed)!;
                if (!relation.IsCurrent(oid))
                    resolved = SequenceSet.Union(resolved, await FindNewSequencesAsync(oid))!;
                if (scopes == LeaseScopes.Unchanged)
                    _history.RecordRelation(relation.Name, _scope, oid);
            }
        }

        return resolved;
    }

    /// <summary>A transaction's snapshot may be older than the relation's defaults.</summary>
    private async Task<SequenceSet> FindNewSequencesAsync(uint relationOid) =>
        (_isInTransaction ? null : await RelationQueries.GetSequencesAsync(server, relationOid)) ?? SequenceSet.Any;

    /// <summary>Reads sequences of which any may be undefined.</summary>
    private async Task<SequenceReading> ReadThoroughlyAsync(SequenceSet set)
    {
        // currval would lock other tenants' sequences until the client commits.
        if (
            _isInTransaction
            && !writes.MayHaveEnded
            && (set.IsAmbiguous || !set.IsListed)
            && await SequenceQueries.ReadLockedAsync(server) is { IsComplete: true, ExplainsLastval: true } locked
        )
            return locked;

        return await SequenceQueries.ReadAsync(server, set);
    }

    /// <summary>The sequences to read instead, if the reading shows that it may have missed one; else null.</summary>
    private SequenceSet? FindMissed(SequenceSet set, SequenceReading reading)
    {
        // Unknown code may have called only setval, which leaves lastval undefined.
        if (set.IsOpen)
            return reading.IsBlank && held.Count > 0 ? ListAgain(held.Keys) : null;

        if (!IsNew(reading, SequenceSet.Lastval))
            return null;

        // A new lastval from an unexpected sequence shows that the schema has changed.
        if (!reading.ExplainsLastval)
            return SequenceSet.Any;

        // A name without a new value may have been given to another relation since the write.
        uint[] suspects =
        [
            .. from relation in set.Named
            where !reading.Values.Keys.Any(oid => IsNew(reading, oid) && relation.Candidates.Oids.Contains(oid))
            let oids = relation.Candidates.Oids
            from oid in oids
            where !reading.Values.ContainsKey(oid) && (oids.Length <= MaxDoubtfulCount || held.ContainsKey(oid))
            select oid,
        ];
        return suspects is [] || !reading.IsComplete ? null : ListAgain(suspects.Concat(reading.Values.Keys));

        static SequenceSet ListAgain(IEnumerable<uint> oids) =>
            new([.. oids.Except([SequenceSet.Lastval])], MayCallSetval: true) { IsAmbiguous = true };
    }

    private Advanced Classify(SequenceReading reading, SequenceSet set) =>
        reading.IsBlank ? Advanced.None
        : !set.MayCallSetval && set.Oids.All(oid => IsNew(reading, oid)) ? Advanced.All
        : Advanced.Some;

    private bool IsNew(SequenceReading reading, uint oid) =>
        reading.Values.GetValueOrDefault(oid) is { } value
        && value
            != (
                server.Residue.KnownSequences is { } known
                    ? known.Values.GetValueOrDefault(oid)
                    : held.GetValueOrDefault(oid)
            );
}
