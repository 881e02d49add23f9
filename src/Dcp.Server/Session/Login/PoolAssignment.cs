using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>The pool of a client that has logged in, and its settings from the configuration.</summary>
/// <param name="Mode">The pool mode, which decides when the client releases its server.</param>
/// <param name="StateMode">The treatment of state that the client leaves in its session, outside session
/// pooling.</param>
internal sealed record PoolAssignment(Pool? Pool, PoolMode Mode, SessionStateMode StateMode, PoolerSettings? Settings)
{
    /// <summary>For a client that has not logged in.</summary>
    internal static PoolAssignment None { get; } = new(null, default, default, null);
}
