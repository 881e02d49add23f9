using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Bench;

/// <summary>A self-signed ECDSA P-256 certificate for the poolers and the database, valid for one day.</summary>
internal static class BenchCertificate
{
    internal const string KeyFile = "server.key";
    internal const string CertificateFile = "server.crt";

    /// <summary>Returns the contents of the key and certificate files by file name.</summary>
    internal static IReadOnlyDictionary<string, string> Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=localhost", key, HashAlgorithmName.SHA256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddHours(-1), now.AddDays(1));
        return new Dictionary<string, string>
        {
            [KeyFile] = key.ExportPkcs8PrivateKeyPem() + "\n",
            [CertificateFile] = certificate.ExportCertificatePem() + "\n",
        };
    }
}
