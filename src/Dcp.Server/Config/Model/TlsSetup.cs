using System.Net.Security;
using Dcp.Net.Tls;

namespace Dcp.Server.Config;

/// <summary>
/// Loads the TLS settings with the files that they name. The result is null if something is wrong, and the problems
/// then have the reasons.
/// </summary>
internal static class TlsSetup
{
    /// <summary>
    /// The protocol's name (ALPN) that a client has to send if it begins with TLS, as with PostgreSQL.
    /// </summary>
    internal static SslApplicationProtocol AlpnProtocol { get; } = new("postgresql");

    /// <summary>
    /// Loads the TLS setup for clients; client_tls_sslmode must not be disable. Clients are asked for a certificate if
    /// there is a CA to verify it, and must have one with verify-ca and verify-full.
    /// </summary>
    internal static TlsServerSettings? LoadForClients(PoolerSettings settings, List<string> problems)
    {
        var caFile = NullIfEmpty(settings.ClientTlsCaFile);
        List<string> newProblems = [];
        var suites = TlsSettingsParser.ParseSuites(settings.ClientTlsCiphers, settings.ClientTls13Ciphers, newProblems);
        var loadResult = new TlsFiles
        {
            CertificateFile = settings.ClientTlsCertFile,
            KeyFile = NullIfEmpty(settings.ClientTlsKeyFile),
            AuthoritiesFile = caFile,
            Protocols = TlsSettingsParser.ParseProtocols(settings.ClientTlsProtocols),
            CipherSuites = suites,
            Curves = TlsSettingsParser.ParseCurves(settings.ClientTlsEcdhCurve),
            DhMode = TlsSettingsParser.ParseDh(settings.ClientTlsDheParams) ?? TlsDhMode.Automatic,
            SecurityLevel = TlsSettingsParser.ParseSecurityLevel(settings.ClientTlsCiphers),
            UsesBuiltinRecords = EncryptsRecords(settings.TlsRecords),
            AlpnProtocol = AlpnProtocol,
        }.LoadServer(settings.ClientTlsSslMode >= SslMode.VerifyCa, requestClientCertificate: caFile is not null);
        return GetValueOrReport(loadResult, newProblems, problems);
    }

    /// <summary>
    /// Loads the TLS setup for servers; server_tls_sslmode must not be disable. If certificates are per user, none is
    /// loaded here.
    /// </summary>
    internal static TlsClientSettings? LoadForServers(PoolerSettings settings, List<string> problems)
    {
        var isPerUser = UserFile.IsPerUser(settings.ServerTlsCertFile);
        List<string> newProblems = [];
        var suites = TlsSettingsParser.ParseSuites(settings.ServerTlsCiphers, settings.ServerTls13Ciphers, newProblems);
        var loadResult = new TlsFiles
        {
            CertificateFile = isPerUser ? null : NullIfEmpty(settings.ServerTlsCertFile),
            KeyFile = isPerUser ? null : NullIfEmpty(settings.ServerTlsKeyFile),
            AuthoritiesFile = NullIfEmpty(settings.ServerTlsCaFile),
            Protocols = TlsSettingsParser.ParseProtocols(settings.ServerTlsProtocols),
            CipherSuites = suites,
            SecurityLevel = TlsSettingsParser.ParseSecurityLevel(settings.ServerTlsCiphers),
            UsesBuiltinRecords = EncryptsRecords(settings.TlsRecords),
        }.LoadClient(
            settings.ServerTlsSslMode switch
            {
                SslMode.VerifyFull => TlsVerifyMode.AuthorityAndName,
                SslMode.VerifyCa => TlsVerifyMode.Authority,
                _ => TlsVerifyMode.None,
            }
        );
        return GetValueOrReport(loadResult, newProblems, problems);
    }

    /// <summary>
    /// dcp encrypts the records itself. Not on hosts that only allow validated cryptography, unless it is configured,
    /// because dcp derives the keys.
    /// </summary>
    private static bool EncryptsRecords(TlsRecordsMode mode) =>
        mode == TlsRecordsMode.Dcp || (mode == TlsRecordsMode.Auto && !FipsMode.IsOn);

    internal static string? NullIfEmpty(string path) => path.Length > 0 ? path : null;

    private static T? GetValueOrReport<T>(TlsLoadResult<T> loadResult, List<string> newProblems, List<string> problems)
        where T : class
    {
        newProblems.AddRange(loadResult.Problems);
        problems.AddRange(newProblems);
        return newProblems.Count == 0 ? loadResult.Value : null;
    }
}
