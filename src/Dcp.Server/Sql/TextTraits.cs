namespace Dcp.Server.Sql;

/// <summary>The facts of a text other than the state that it leaves.</summary>
[Flags]
internal enum TextTraits : ushort
{
    None = 0,

    /// <summary>At most one statement, of an everyday kind: it reads or writes rows, or steers a transaction.</summary>
    Ordinary = 1 << 0,

    /// <summary>One statement that reads or writes rows. It cannot begin or end a transaction.</summary>
    Data = 1 << 1,

    /// <summary>One statement that begins like a read.</summary>
    Query = 1 << 2,

    /// <summary>A standby must not run it: it may write, lock rows or ask about its host. Only with reads.</summary>
    Primary = 1 << 3,

    /// <summary>The text may take a number from a sequence.</summary>
    Draws = 1 << 4,

    /// <summary>The text uses an advisory lock of any kind.</summary>
    Advisory = 1 << 5,

    /// <summary>The text may wait for an advisory lock.</summary>
    WaitsForLock = 1 << 6,

    /// <summary>The text cancels or ends a process by its id.</summary>
    Signals = 1 << 7,

    /// <summary>The text may deallocate prepared statements.</summary>
    TakesAll = 1 << 8,

    /// <summary>The text may change the schema.</summary>
    ChangesSchema = 1 << 9,

    /// <summary>Its <see cref="TextDetails.Steps"/> are all that it does, so dcp may answer it itself.</summary>
    Answerable = 1 << 10,

    /// <summary>One CALL or DO outside of which no transaction block can stay open.</summary>
    Routine = 1 << 11,

    /// <summary>
    /// A standby would answer about itself, or refuse what a read-only transaction may do. Only with reads.
    /// </summary>
    OfHost = 1 << 12,

    /// <summary>The text may run code that contains a writing statement, also through a view or a policy.</summary>
    CodeWrites = 1 << 13,

    /// <summary>The text may run code that changes a setting only until the end of the transaction.</summary>
    CodeSetsLocally = 1 << 14,

    /// <summary>The traits that a caller gets from the functions that it calls.</summary>
    Inherited = Primary | OfHost | Draws | Advisory | WaitsForLock | ChangesSchema | CodeWrites | CodeSetsLocally,
}
