using System.Net;

namespace Dcp.Server.Config.Hba;

/// <summary>The properties of a client that rules depend on.</summary>
/// <param name="Address">The client's address; null over a Unix socket.</param>
/// <param name="IsReplication">The client asks for physical replication of the whole server, not for a
/// database.</param>
internal readonly record struct HbaClient(
    IPAddress? Address,
    bool UsesTls,
    bool IsReplication,
    string Database,
    string User
);
