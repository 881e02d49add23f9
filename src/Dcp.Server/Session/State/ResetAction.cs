namespace Dcp.Server.Session;

/// <summary>The reset that a server needs between two clients.</summary>
internal enum ResetAction : byte
{
    /// <summary>The client has left nothing, or only settings that are known.</summary>
    None,

    /// <summary>The server was asked, and may only have <see cref="Pools.DirtyState"/>.</summary>
    Deferred,

    Reset,

    /// <summary>Only the end of the connection removes the client's session state.</summary>
    Close,
}
