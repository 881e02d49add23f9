using System.Net;

namespace Dcp.Tests.Net.Faults;

/// <summary>
/// A connection that needs a plan: its number in the transport (from 0), its direction, and the address connected to or
/// accepted from.
/// </summary>
public readonly record struct FaultConnectionInfo(int Number, bool IsAccepted, EndPoint? EndPoint);
