namespace Dcp.Server.Targets;

/// <summary>The encryption of a single connection attempt. server_tls_sslmode decides which ones are tried.</summary>
internal enum Encryption
{
    None,

    /// <summary>Requested, but the connection continues without it if the host does not support it.</summary>
    IfOffered,
    Required,
}
