namespace Dcp.Server.Sql;

/// <summary>The replacement for a DEALLOCATE of a statement that servers know by another name.</summary>
internal static class Deallocation
{
    /// <summary>The text that servers receive. It deallocates a statement that was prepared for this purpose.</summary>
    internal static ReadOnlySpan<byte> PlaceholderSql => "DEALLOCATE \"PGBOUNCER_duplicate\""u8;
}
