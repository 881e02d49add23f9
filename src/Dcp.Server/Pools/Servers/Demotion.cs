namespace Dcp.Server.Pools;

/// <summary>
/// Detects that a former primary has come back as a standby. PostgreSQL itself would have closed its clients'
/// connections, and the clients would have found the new primary.
/// </summary>
internal static class Demotion
{
    /// <summary>
    /// True if the body of an ErrorResponse rejects a write (25006), and no host of the database would accept it.
    /// </summary>
    internal static bool IsIndicatedBy(ServerConnection server, ReadOnlySpan<byte> errorBody) =>
        errorBody.IndexOf("\0C25006\0"u8) >= 0
        && server.Pool.Database.Targets is { } targets
        && targets.States.All(target => target.Role is { InRecovery: true });
}
