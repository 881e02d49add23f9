using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The places in which a pool's clients call lastval or currval.</summary>
[Flags]
internal enum SequenceCalls : byte
{
    None = 0,

    /// <summary>dcp cannot replace these calls, so it only keeps other clients' values from them.</summary>
    InStoredCode = 1 << 0,

    /// <summary>dcp also reads the values after each write, to put them into later statements.</summary>
    InStatements = 1 << 1,
}

/// <summary>A pool's use of lastval and currval. Any thread: the next call repairs a lost update.</summary>
internal struct SequenceUse
{
    private static readonly StateCause s_unseenCall = new(
        StoredFingerprint.Unknown,
        "may call lastval or currval, so dcp reads sequence values (track_sequences)",
        StateEffects.ReadsCurrval
    );

    private StateCause? _firstCall;

    internal SequenceCalls Calls { get; private set; }

    /// <summary>The call that has started the reads, unless a setting or an earlier process did.</summary>
    internal readonly StateCause Cause => _firstCall ?? s_unseenCall;

    internal SequenceHistory History => field ??= new();

    /// <summary>Code that may hide a call has run within a transaction block, too late for a free discard.</summary>
    internal bool HasLateHiddenCalls { get; set; }

    /// <summary>The pool's user may not run PL/pgSQL.</summary>
    internal bool RefusesDoBlocks { get; set; }

    /// <param name="sql">The statement with the calls; empty if it is unknown.</param>
    internal void OnCalls(SequenceCalls calls, ReadOnlySpan<byte> sql = default)
    {
        var added = calls & ~Calls;
        if (added != SequenceCalls.None)
            Calls |= added;

        var startsReads =
            (added & SequenceCalls.InStatements) != 0 || (_firstCall is null && calls != SequenceCalls.None);
        if (startsReads && !sql.IsEmpty)
            _firstCall = new(
                StoredFingerprint.FromSql(sql),
                "calls lastval or currval, so dcp reads sequence values after each write (track_sequences)",
                StateEffects.ReadsCurrval
            );
    }
}
