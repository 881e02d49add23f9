using System.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// One address of a host's name. Two names on one address are two hosts, because a proxy may route by the name in the
/// TLS handshake.
/// </summary>
internal sealed record HostAddress(Target Target, EndPoint EndPoint);
