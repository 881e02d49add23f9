namespace Dcp.Server.Session;

/// <summary>The reset that a server needs between two clients.</summary>
internal enum ResetAction : byte
{
    /// <summary>The client has left nothing, or only settings that are known.</summary>
    None,

    /// <summary>
    /// The server was probed. Only <see cref="Pools.DirtyState"/> may remain, which is reset with the next request.
    /// </summary>
    Deferred,

    Reset,

    /// <summary>Only the end of the connection removes the client's session state.</summary>
    Close,
}
