using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// A client's writes since its sequence values were read. It keeps their names, because a write that waits for a
/// migration's lock runs with defaults and triggers that did not exist when it was sent.
/// </summary>
internal sealed class UnreadWrites
{
    /// <summary>Writes with more names than this may advance any sequence, and their names are forgotten.</summary>
    private const int MaxMentions = 5000;

    /// <summary>Stands for writes that dcp has not looked at. Nothing is added to it.</summary>
    internal static readonly UnreadWrites Untracked = new() { _sequences = SequenceSet.Any, MayHaveEnded = true };

    private HashSet<Mention>? _mentions;

    /// <summary>The index through which all names have been followed.</summary>
    private SequenceIndex? _index;

    /// <summary>
    /// The index through which the names have yet to be followed. During a migration, each statement makes a new index
    /// in which a shared name, such as the tables' owner, leads to all earlier ones. So only the last one is searched.
    /// </summary>
    private SequenceIndex? _dueIndex;

    private SequenceSet? _sequences;

    /// <summary>The sequences that the writes may have advanced; null if there are none.</summary>
    internal SequenceSet? Sequences
    {
        get
        {
            FollowNames();
            return _sequences;
        }
    }

    /// <summary>False if all writes belong to the open transaction, which then holds their sequences' locks.</summary>
    internal bool MayHaveEnded { get; private set; }

    /// <summary>The one changed scope in which all writes were sent; null if there is none.</summary>
    internal NameScope? Scope { get; private set; }

    /// <summary>A hash of the writes that is the same for all tenants and values.</summary>
    internal int Shape =>
        _mentions?.Aggregate(0, (sum, name) => unchecked(sum + HashCode.Combine(name.Key, name.Kind))) ?? 0;

    /// <summary>Joins two groups of writes, of which either may be missing. The result replaces both.</summary>
    internal static UnreadWrites? Join(UnreadWrites? first, UnreadWrites? second)
    {
        if (first is null || second is null)
            return first ?? second;

        var joined = first == Untracked ? new() { _mentions = [] } : first;

        // Another catalog may lack a trigger that the first writes have fired.
        if (first._dueIndex?.Origin != second._dueIndex?.Origin)
            first.FollowNames();

        // An open set includes every sequence, so a restore's thousands of writes need not lengthen its list.
        var isFull = first._sequences is { IsOpen: true, Oids.Length: > SequenceSet.MaxCount };
        var added = isFull && second._sequences is { } sequences ? sequences with { Oids = [] } : second._sequences;
        joined._sequences = SequenceSet.Union(first._sequences, added)?.LimitNames();
        joined.MayHaveEnded = first.MayHaveEnded || second.MayHaveEnded;
        joined.Scope = first.Scope == second.Scope ? first.Scope : null;
        joined._index = first._index == second._index ? first._index : null;
        joined._dueIndex = second._dueIndex;
        joined._mentions!.UnionWith(second._mentions ?? []);
        if (joined._mentions.Count > MaxMentions)
        {
            joined._sequences = (joined.Sequences ?? SequenceSet.Empty) with { IsOpen = true, Named = [] };
            joined._mentions = [];
        }

        return joined;
    }

    /// <param name="sql">The statement's text or a part of it; empty if it is unknown.</param>
    internal static UnreadWrites From(
        ClientSession session,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> sql,
        NameScope? scope = null
    )
    {
        if (sql.IsEmpty)
            return Untracked;

        var isOpaque =
            (analysis.AllEffects & (StateEffects.Unknown | StateEffects.Executes)) != 0
            || session.StateTracker is { MayHaveTempObjects: true };
        var (scan, index) = (WriteScan.Read(sql, session.LexerRules), session.Pool!.Database.Schema.Sequences);
        var isDeferred = index?.Origin is not null;
        return new()
        {
            _mentions = scan.Mentions,
            _index = index,
            _dueIndex = isDeferred ? index : null,
            Scope = scope,
            _sequences = isDeferred && !isOpaque ? scan.Baseline : scan.FindSequences(isOpaque ? null : index),

            // A text that dcp could not analyze may contain a COMMIT.
            MayHaveEnded = (analysis.Effects & StateEffects.Unknown) != 0,
        };
    }

    /// <summary>Only a setval in the client's own text can have changed this sequence.</summary>
    internal bool IsOnlySet(uint oid) =>
        Sequences is { MayCallSetval: true, IsOpen: false }
        && Sequences.MayContain(oid)
        && _mentions is not null
        && _index is not null
        && _index.Find([.. _mentions.Where(name => name.Kind != MentionKind.SetvalTarget)])?.MayContain(oid) != true;

    internal void OnTransactionBoundary()
    {
        // All threads share Untracked.
        if (!MayHaveEnded)
            MayHaveEnded = true;
    }

    /// <summary>Returns <see cref="Sequences"/>, after adding those of the schema's latest changes.</summary>
    internal SequenceSet? Refresh(ClientSession session)
    {
        var index = session.Pool!.Database.Schema.Sequences;
        if (_dueIndex is not null && _dueIndex.Origin == index?.Origin)
            _dueIndex = index;

        FollowNames();
        if (_mentions is not null && index != _index)
            Follow(index);

        return _sequences;
    }

    private void FollowNames()
    {
        if (_dueIndex is not null)
            Follow(_dueIndex);
    }

    private void Follow(SequenceIndex? index) =>
        (_index, _dueIndex, _sequences) = (index, null, new WriteScan(_mentions!, _sequences).FindSequences(index));
}
