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
    internal SequenceCalls Calls { get; private set; }

    /// <summary>The pool's user may not run PL/pgSQL.</summary>
    internal bool RefusesDoBlocks { get; set; }

    internal void OnCalls(SequenceCalls calls)
    {
        if ((calls & ~Calls) != 0)
            Calls |= calls;
    }
}
