using System.Net;

namespace Dcp.Simulation;

/// <summary>The local and remote addresses of a connection, and the peer's credentials.</summary>
internal sealed record MemoryConnectionInfo(EndPoint Local, EndPoint? Remote, uint? UserId, int? ProcessId);
