using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Detects that a former primary has come back as a standby. PostgreSQL itself would have closed its clients'
/// connections, and the clients would have found the new primary.
/// </summary>
internal static class Demotion
{
    /// <summary>True if the body of an ErrorResponse rejects a write (25006).</summary>
    internal static bool IsRejectedWrite(ReadOnlySpan<byte> errorBody) => ErrorFields.HasSqlState(errorBody, "25006");

    /// <summary>
    /// True if no other host of the database would accept a write that this server has rejected. The server's own
    /// address may already lead to the new primary.
    /// </summary>
    internal static bool HasNoOtherPrimary(ServerConnection server) =>
        server.Pool.Database.Targets is { } targets
        && targets.States.All(target => target == server.TargetState || target.Role is { InRecovery: true });
}
