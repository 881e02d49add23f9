namespace Dcp.Server.Config;

/// <summary>
/// The TLS settings that an entry of [databases] has of its own; null inherits the global one. Entries with equal
/// values connect in the same way.
/// </summary>
internal sealed record EntryTls
{
    internal SslMode? Mode { get; init; }

    internal SslNegotiation? Negotiation { get; init; }

    /// <summary>Empty for the system's trust store.</summary>
    internal string? CaFile { get; init; }

    /// <summary>Empty for no certificate.</summary>
    internal string? CertFile { get; init; }

    internal string? KeyFile { get; init; }

    internal bool IsEmpty => this == new EntryTls();

    internal PoolerSettings ApplyTo(PoolerSettings settings) =>
        settings with
        {
            ServerTlsSslMode = Mode ?? settings.ServerTlsSslMode,
            ServerTlsSslNegotiation = Negotiation ?? settings.ServerTlsSslNegotiation,
            ServerTlsCaFile = CaFile ?? settings.ServerTlsCaFile,
            ServerTlsCertFile = CertFile ?? settings.ServerTlsCertFile,
            // The global key belongs to the global certificate.
            ServerTlsKeyFile = CertFile is null ? settings.ServerTlsKeyFile : KeyFile ?? "",
        };
}
