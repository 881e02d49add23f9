namespace Dcp.Server.Pools;

/// <summary>
/// The tags of CommandComplete that say something about the state of a server. Bodies are as on the wire, with their
/// zero byte.
/// </summary>
internal static class CommandTag
{
    /// <summary>The longest body of a tag that matters here.</summary>
    internal const int MaxLength = 32;

    /// <summary>
    /// The tag ends with a number of rows and says nothing else, as for nearly all statements. IMPORT is excluded:
    /// CockroachDB adds a row count to it, but it may change the schema.
    /// </summary>
    internal static bool IsRowCount(ReadOnlySpan<byte> body) =>
        body.Length > 2 && body[^2] is >= (byte)'0' and <= (byte)'9' && body[1] != (byte)'M';

    /// <summary>The tag says nothing about the state of the session, or of its statements.</summary>
    internal static bool IsStateless(ReadOnlySpan<byte> body) =>
        IsRowCount(body)
        || body.SequenceEqual("BEGIN\0"u8)
        || body.SequenceEqual("CALL\0"u8)
        || body.SequenceEqual("DO\0"u8);

    internal static bool DeallocatesAll(ReadOnlySpan<byte> body) =>
        body.SequenceEqual("DISCARD ALL\0"u8) || body.SequenceEqual("DEALLOCATE ALL\0"u8);

    internal static bool IsDiscardAll(ReadOnlySpan<byte> body) => body.SequenceEqual("DISCARD ALL\0"u8);

    internal static bool IsDeallocate(ReadOnlySpan<byte> body) => body.SequenceEqual("DEALLOCATE\0"u8);

    /// <summary>Earlier prepared statements may have other results now.</summary>
    internal static bool MayChangeResultTypes(ReadOnlySpan<byte> body) =>
        body.StartsWith("ALTER "u8) || body.StartsWith("DROP "u8);

    /// <summary>The schema has changed: tables, functions, triggers and the like.</summary>
    internal static bool ChangesSchema(ReadOnlySpan<byte> body) =>
        MayChangeResultTypes(body) || body.StartsWith("CREATE "u8) || body.StartsWith("IMPORT "u8);

    /// <summary>Changes were undone, back to a savepoint or to the beginning of the transaction.</summary>
    internal static bool IsRollback(ReadOnlySpan<byte> body) => body.SequenceEqual("ROLLBACK\0"u8);

    internal static bool IsCommit(ReadOnlySpan<byte> body) =>
        body.SequenceEqual("COMMIT\0"u8) || body.SequenceEqual("PREPARE TRANSACTION\0"u8);

    internal static bool IsSet(ReadOnlySpan<byte> body) => body.SequenceEqual("SET\0"u8);

    internal static bool IsReset(ReadOnlySpan<byte> body) => body.SequenceEqual("RESET\0"u8);
}
