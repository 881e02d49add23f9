namespace Dcp.Server.Pools;

/// <summary>Changes reported by a server that matter beyond the client's request.</summary>
[Flags]
internal enum ServerEvents : byte
{
    None = 0,

    /// <summary>LOAD has succeeded.</summary>
    LibraryLoaded = 1 << 0,

    /// <summary>SET has succeeded.</summary>
    Set = 1 << 1,

    /// <summary>RESET has succeeded.</summary>
    Reset = 1 << 2,

    /// <summary>DISCARD ALL has succeeded.</summary>
    DiscardedAll = 1 << 3,

    /// <summary>A statement has failed.</summary>
    Failed = 1 << 4,

    /// <summary>Functions, tables or the like were created, changed or dropped.</summary>
    SchemaChanged = 1 << 5,

    /// <summary>A transaction block was committed.</summary>
    Committed = 1 << 6,

    /// <summary>Changes were undone, back to a savepoint or to the beginning of the transaction.</summary>
    RolledBack = 1 << 7,
}
