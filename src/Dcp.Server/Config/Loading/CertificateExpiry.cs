using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Server.Config;

/// <summary>Finds out when the certificates that dcp presents expire.</summary>
internal static class CertificateExpiry
{
    /// <summary>The earliest expiry in each certificate file, which may hold a chain.</summary>
    internal static IReadOnlyList<(string File, DateTimeOffset NotAfter)> Read(DcpConfig config) =>
        [
            .. from file in ConfigFiles.ExpandPerUserFiles(ConfigFiles.Certificates(config))
            let notAfter = FindEarliestExpiry(Ini.TextFile.Read(file, Ini.TextFile.MaxConfigSize, out _, out _))
            where notAfter is not null
            select (file, notAfter.Value),
        ];

    /// <summary>Null if the text has no valid certificate in PEM format.</summary>
    internal static DateTimeOffset? FindEarliestExpiry(string? pem)
    {
        X509Certificate2Collection chain = [];
        try
        {
            chain.ImportFromPem(pem);
            return chain.Min(certificate => (DateTimeOffset?)certificate.NotAfter.ToUniversalTime());
        }
        catch (CryptographicException)
        {
            return null;
        }
        finally
        {
            foreach (var certificate in chain)
                certificate.Dispose();
        }
    }
}
