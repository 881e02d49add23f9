using System.Buffers.Binary;

namespace Dcp.Server.Sql;

/// <summary>
/// The functions for large objects, which drivers call with function call messages. They leave no session state.
/// </summary>
internal static class LargeObjects
{
    /// <summary>The ids from PostgreSQL's pg_proc.dat, which never change.</summary>
    private static readonly int[] s_functionOids =
    [
        715, // lo_create
        764, // lo_import
        765, // lo_export
        767, // lo_import
        952, // lo_open
        953, // lo_close
        954, // loread
        955, // lowrite
        956, // lo_lseek
        957, // lo_creat
        958, // lo_tell
        964, // lo_unlink
        1004, // lo_truncate
        3170, // lo_lseek64
        3171, // lo_tell64
        3172, // lo_truncate64
        3457, // lo_from_bytea
        3458, // lo_get
        3459, // lo_get
        3460, // lo_put
    ];

    /// <param name="body">The body of a function call message, as on the wire.</param>
    internal static bool IsLargeObjectCall(ReadOnlySpan<byte> body) =>
        body.Length >= sizeof(int) && s_functionOids.Contains(BinaryPrimitives.ReadInt32BigEndian(body));
}
