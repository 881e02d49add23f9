using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Net.Tls;

/// <summary>
/// The binding tls-server-end-point (RFC 5929, 4): the hash of the server's certificate, with the hash function of its
/// signature, or SHA-256 instead of MD5 and SHA-1.
/// </summary>
internal static class EndPointBinding
{
    /// <summary>Null for signatures without a separate hash function (Ed25519), as with PostgreSQL.</summary>
    internal static byte[]? Hash(X509Certificate2 certificate) =>
        SignatureHash.Find(certificate)?.Name switch
        {
            null => null,
            "SHA384" => SHA384.HashData(certificate.RawData),
            "SHA512" => SHA512.HashData(certificate.RawData),
            _ => SHA256.HashData(certificate.RawData),
        };
}
