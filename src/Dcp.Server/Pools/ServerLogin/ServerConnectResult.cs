using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>A connection to a database's host, or the reason why there is none.</summary>
/// <param name="IsUnreachable">The host is unreachable, or its certificate is not valid.</param>
/// <param name="CertificateError">The error for clients if a certificate is the reason: either the user's own, which
/// does not concern other users, or the host's.</param>
/// <param name="TlsDescription">The encryption, as in SHOW SERVERS; empty without TLS.</param>
internal readonly record struct ServerConnectResult(
    Connection? Connection,
    string TlsDescription,
    CloseReason? Error = null,
    bool IsUnreachable = false,
    PoolError? CertificateError = null
)
{
    /// <summary>The TLS handshake failed, so a connection without encryption may still succeed.</summary>
    internal bool IsTlsFailure { get; init; }

    /// <summary>The reason why the host accepted no connection; null if it did.</summary>
    internal string? ConnectError { get; init; }
}
