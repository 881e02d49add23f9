using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Dcp.Server.Sql;

/// <summary>
/// Finds the sequences that a text may advance. It follows the text's names through the catalog, and through the
/// changes that clients have made since that was read. Each such change makes a new object. Any thread.
/// </summary>
/// <param name="changes">The changes by the key of their target.</param>
internal sealed class SequenceIndex(SequenceCatalog catalog, ImmutableDictionary<ulong, SequenceChange> changes)
{
    private static readonly SequenceChange s_newSequence = new([], [], DefaultSources: []);

    // Most objects of a migration are replaced before any client asks them. A race only loses cached results.
    private ConcurrentDictionary<ulong, SequenceSet?> Closures => field ??= new();

    private ConcurrentDictionary<ulong, SequenceSet> ChangedDefaults => field ??= new();

    /// <inheritdoc cref="SequenceCatalog.HasDeferredTriggers"/>
    internal bool HasDeferredTriggers { get; private init; } = catalog.HasDeferredTriggers;

    /// <summary>
    /// The index without changes that this one extends; null if this is that index. Each change only adds ways.
    /// </summary>
    internal SequenceIndex? Origin { get; private init; }

    /// <summary>This index together with a change that the catalog does not have yet.</summary>
    internal SequenceIndex With(SchemaChange schemaChange)
    {
        if (schemaChange.Sequences is not { } change)
            return this;

        var merged = changes;
        foreach (var target in schemaChange.TargetKeys)
        {
            Add(target, change);

            // A table that is created again gets a new sequence of the old name.
            foreach (var name in change.DefaultSources is null ? [] : catalog.GetSequenceNames(target))
                Add(name, s_newSequence);
        }

        return merged == changes && !change.MayDefer
            ? this
            : new(catalog, merged)
            {
                HasDeferredTriggers = HasDeferredTriggers || change.MayDefer,
                Origin = Origin ?? this,
            };

        void Add(ulong key, SequenceChange added) =>
            merged = merged.SetItem(GetName(key), merged.GetValueOrDefault(GetName(key))?.Merge(added) ?? added);
    }

    /// <summary>The sequences to which these names may lead; null if there are none.</summary>
    internal SequenceSet? Find(HashSet<Mention> mentions)
    {
        var found = GetClosure(GetName(NameKey.EveryStatement));
        List<ulong> starts = [];
        foreach (var mention in mentions)
        {
            for (var use = NameUse.Call; use <= NameUse.Type; use++)
            {
                var key = NameKey.WithUse(mention.Key, use);
                if ((mention.Kind == MentionKind.Read && use == NameUse.Write) || !HasCode(key))
                    continue;
                if (Closures.TryGetValue(key, out var closure))
                    found = SequenceSet.Union(found, closure);
                else
                    starts.Add(key);
            }

            if (mention.Kind >= MentionKind.Defaulted)
                found = SequenceSet.Union(found, FindOwnSequences(mention))?.LimitNames();
        }

        // The names of a migration lead to each other, so a search for each would repeat the same long way. All of them
        // share one search, and one is cached. A text that is sent again is soon cached whole.
        if (starts.Count > 0)
            found = SequenceSet.Union(found, GetClosure(starts[0]));
        return starts.Count > 1 ? SequenceSet.Union(found, ComputeClosure(starts[1..])) : found;
    }

    private static ulong GetName(ulong key) => NameKey.WithUse(key, NameUse.Call);

    /// <summary>The sequences of a relation that the text names itself, so that the database can resolve it.</summary>
    private SequenceSet? FindOwnSequences(Mention mention)
    {
        var candidates = GetDefaults(mention.Key);
        if (catalog.FindRelations(mention.Key) is not { } namesakes)
            return mention.Kind >= MentionKind.Target ? SequenceSet.Any : candidates;

        return mention.Name is { } name && candidates is { IsAmbiguous: true } or { NewerThan: not null }
            ? new([]) { Named = [new(name, namesakes, candidates)] }
            : candidates;
    }

    /// <summary>The sequences of all relations of this name; null if there are none.</summary>
    private SequenceSet? GetDefaults(ulong name) =>
        changes.GetValueOrDefault(name)?.DefaultSources is not null ? ChangedDefaults.GetOrAdd(name, ComputeDefaults)
        : catalog.FindRelations(name)?.Sequences is { IsEmpty: false } sequences ? sequences
        : null;

    private SequenceSet ComputeDefaults(ulong start)
    {
        SequenceSet found = new([]) { NewerThan = catalog };
        HashSet<ulong> seen = [start];
        for (Stack<ulong> open = new(seen); open.TryPop(out var name); )
        {
            found = SequenceSet.Union(found, catalog.FindRelations(name)?.Sequences)!;
            foreach (var source in (changes.GetValueOrDefault(name)?.DefaultSources ?? []).Where(seen.Add))
                open.Push(source);
        }

        return found;
    }

    /// <summary>The sequences that the code behind a name may advance, without the name's own defaults.</summary>
    private SequenceSet? GetClosure(ulong key) =>
        HasCode(key) ? Closures.GetOrAdd(key, static (start, index) => index.ComputeClosure([start]), this) : null;

    private bool HasCode(ulong key) => catalog.HasCode(key) || changes.ContainsKey(GetName(key));

    private SequenceSet? ComputeClosure(List<ulong> starts)
    {
        SequenceSet? found = null;
        HashSet<SequenceNode> seen = [.. starts.Select(start => new SequenceNode(start, UsesDefaults: false))];
        for (Stack<SequenceNode> open = new(seen); open.TryPop(out var node); )
        {
            var change = changes.GetValueOrDefault(GetName(node.Key));
            foreach (var call in catalog.GetAdvances(node.Key).Concat(change?.Advances ?? []))
                found = SequenceSet.Union(
                    found,
                    (GetDefaults(call.Key) ?? SequenceSet.Any) with
                    {
                        MayCallSetval = call.IsSetval,
                    }
                );

            var edges = catalog.GetEdges(node.Key).Concat(change?.Edges ?? []);
            if (NameKey.GetUse(node.Key) == NameUse.Write)
            {
                found = SequenceSet.Union(found, node.UsesDefaults ? GetDefaults(GetName(node.Key)) : null);

                // A column's domain may have a default.
                edges = edges.Append(new(NameKey.WithUse(node.Key, NameUse.Type), UsesDefaults: true));
            }

            foreach (var next in edges.Where(seen.Add))
                open.Push(next);
        }

        return found;
    }
}
