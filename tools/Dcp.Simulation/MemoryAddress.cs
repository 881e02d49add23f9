using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>The addresses and processes at the ends of a connection, as one end sees them.</summary>
internal sealed record MemoryAddress(EndPoint Local, EndPoint? Remote, uint? UserId, int? ProcessId);
