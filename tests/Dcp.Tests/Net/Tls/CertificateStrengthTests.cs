using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Net.Tls;

namespace Dcp.Tests.Net.Tls;

/// <summary>Requirements of OpenSSL's security levels for certificates, and channel binding.</summary>
public sealed class CertificateStrengthTests : IDisposable
{
    /// <summary>
    /// .NET can no longer create such a certificate. Made with: openssl req -x509 -sha1 -newkey ec ...
    /// </summary>
    private const string Sha1CertificatePem = """
        -----BEGIN CERTIFICATE-----
        MIIBeTCCASCgAwIBAgIUVFUQR+l8fXYi7RJRwHdtGeezTKowCQYHKoZIzj0EATAS
        MRAwDgYDVQQDDAdzb21lb25lMCAXDTI2MTIyNDA4MDYxMloYDzIxMjYxMTMwMDgw
        NjEyWjASMRAwDgYDVQQDDAdzb21lb25lMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
        QgAEmKczHwEYOUqpIuyA3zOHm0FpHrp091gcVhj/q2w+Dh+j6GyHVsJV18XumXEH
        U8GRF+1vqN/jBzR6SsDEcH0PHaNTMFEwHQYDVR0OBBYEFGyd7tpmfY3JduH9lv9q
        ZVhwWqkuMB8GA1UdIwQYMBaAFGyd7tpmfY3JduH9lv9qZVhwWqkuMA8GA1UdEwEB
        /wQFMAMBAf8wCQYHKoZIzj0EAQNIADBFAiEAyK2VMcO89iF0hJJxiHZKb+c24abX
        G7PJRn/0GyuMqvICIHP7Fau7WvsEcG3zk/fnl5Xpz3YYNfk3q856Ue5qRJVE
        -----END CERTIFICATE-----
        """;

    private readonly PemDirectory _files = new();

    public void Dispose() => _files.Dispose();

    private static X509Certificate2 CreateRsaCertificate(
        int bits,
        HashAlgorithmName hash,
        RSASignaturePadding? padding = null
    )
    {
        using var key = RSA.Create(bits);
        CertificateRequest request = new("CN=someone", key, hash, padding ?? RSASignaturePadding.Pkcs1);
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
    }

    [Theory]
    [InlineData(1024, "SHA256", 1, null)]
    [InlineData(1024, "SHA256", 2, "its key is too weak")]
    [InlineData(2048, "SHA256", 2, null)]
    [InlineData(2048, "SHA256", 3, "its key is too weak")]
    [InlineData(3072, "SHA256", 3, null)]
    public void A_certificate_must_meet_the_security_level(int bits, string hash, int level, string? problem)
    {
        using var certificate = CreateRsaCertificate(bits, new HashAlgorithmName(hash));
        var result = SecurityLevel.Check([certificate, Certificates.Authority], level);

        Assert.Equal(problem is null, result is null);
        Assert.Contains(problem ?? "", result?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_SHA1_signature_is_too_weak_except_on_a_trusted_authority()
    {
        using var sha1Certificate = X509Certificate2.CreateFromPem(Sha1CertificatePem);

        Assert.Contains(
            "its signature is too weak",
            SecurityLevel.Check([sha1Certificate, Certificates.Authority], 2)!.Message
        );
        Assert.Null(SecurityLevel.Check([sha1Certificate, Certificates.Authority], 0));
        Assert.Null(SecurityLevel.Check([Certificates.Server, sha1Certificate], 2));
    }

    [Theory]
    [InlineData("SHA256")]
    [InlineData("SHA384")]
    [InlineData("SHA512")]
    public void Channel_binding_works_with_an_RSA_PSS_certificate(string hash)
    {
        using var certificate = CreateRsaCertificate(2048, new HashAlgorithmName(hash), RSASignaturePadding.Pss);

        Assert.Equal(
            CryptographicOperations.HashData(new HashAlgorithmName(hash), certificate.RawData),
            EndPointBinding.Hash(certificate)
        );
    }

    [Theory]
    [InlineData("1\n", true)]
    [InlineData("0\n", false)]
    [InlineData(null, false)]
    public void FIPS_mode_is_read_from_the_kernel_s_flag_file(string? text, bool isOn) =>
        Assert.Equal(isOn, FipsMode.IsFlagFileSet(text is null ? _files.GetPath("none") : _files.Write("fips", text)));
}
