using Dcp.Client;
using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.DatabaseConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [databases] for its TLS connections to the database.</summary>
internal static class TlsKeys
{
    /// <summary>A key cannot have an empty value.</summary>
    private const string NoCertificate = "none";

    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "server_tls_sslmode",
            ValueKinds.SslMode,
            (d, v) => d with { Tls = d.Tls with { Mode = v } },
            "Overrides the global setting. See docs/tls.md."
        ),
        Key(
            "server_tls_sslnegotiation",
            ValueKinds.SslNegotiation,
            (d, v) => d with { Tls = d.Tls with { Negotiation = v } },
            "Overrides the global setting."
        ),
        Key(
            "server_tls_ca_file",
            ValueKinds.TlsFile,
            (d, v) => d with { Tls = d.Tls with { CaFile = v == LibpqSecurity.SystemAuthorities ? "" : v } },
            "Overrides the global setting. `system` selects the system's CAs.",
            database => database.Tls.CaFile
        ),
        Key(
            "server_tls_cert_file",
            ValueKinds.TlsFile,
            (d, v) => d with { Tls = d.Tls with { CertFile = v == NoCertificate ? "" : v } },
            "Overrides the global certificate and its key. `none` presents no certificate.",
            database => database.Tls.CertFile
        ),
        Key(
            "server_tls_key_file",
            ValueKinds.TlsFile,
            (d, v) => d with { Tls = d.Tls with { KeyFile = v } },
            "Private key for the entry's certificate. Default: the certificate's file.",
            database => database.Tls.KeyFile
        ),
    ];
}
