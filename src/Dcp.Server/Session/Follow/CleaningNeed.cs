namespace Dcp.Server.Session;

/// <summary>The cleaning that a server needs between two clients.</summary>
internal enum CleaningNeed : byte
{
    /// <summary>The client has left nothing, or only settings that are known.</summary>
    None,

    /// <summary>The server was asked, and may only have <see cref="Pools.Dirt"/>.</summary>
    Later,

    Clean,

    /// <summary>Only the end of the connection removes the client's session state.</summary>
    Close,
}
