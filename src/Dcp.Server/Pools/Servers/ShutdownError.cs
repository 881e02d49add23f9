namespace Dcp.Server.Pools;

/// <summary>
/// The error that a server sends before it closes a connection because it shuts down (57P01, admin_shutdown).
/// </summary>
internal static class ShutdownError
{
    /// <summary>
    /// True if the body of an ErrorResponse has this code. Only a text search, because errors may be frequent.
    /// </summary>
    internal static bool Matches(ReadOnlySpan<byte> body) =>
        body.StartsWith("C57P01\0"u8) || body.IndexOf("\0C57P01\0"u8) >= 0;
}
