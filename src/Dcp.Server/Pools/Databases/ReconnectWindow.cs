namespace Dcp.Server.Pools;

/// <summary>A command to disconnect all clients of a database, one after the other.</summary>
/// <param name="StartedAt">Time of the command (timestamp). Clients that have connected since then stay.</param>
/// <param name="Duration">Time within which all of them are disconnected, in ticks of the clock.</param>
internal sealed record ReconnectWindow(long StartedAt, long Duration);
