namespace Dcp.Server.Pools;

/// <summary>
/// The states of a server connection, in PgBouncer's words (SHOW SERVERS). Only <see cref="ServerLists"/> changes them.
/// </summary>
internal enum ServerState
{
    /// <summary>Connecting and logging in.</summary>
    New,

    /// <summary>In the pool, free.</summary>
    Idle,

    /// <summary>Linked to a client, or on its way to one.</summary>
    Active,

    /// <summary>Running an internal query, such as the reset or check query.</summary>
    Tested,

    /// <summary>
    /// Released while a cancel request for it is still on its way. No client may have it until that is over.
    /// </summary>
    BeingCanceled,

    /// <summary>Removed from the pool.</summary>
    Closed,
}
