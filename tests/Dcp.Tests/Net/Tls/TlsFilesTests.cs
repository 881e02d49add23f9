using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Net.Tls;

namespace Dcp.Tests.Net.Tls;

public sealed class TlsFilesTests : IDisposable
{
    private readonly PemDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    private static void AssertProblem<T>(string file, string description, TlsLoadResult<T> loadResult)
        where T : class
    {
        Assert.Null(loadResult.Value);
        Assert.Contains(loadResult.Problems, problem =>
            problem.StartsWith(file, StringComparison.Ordinal)
            && problem.Contains(description, StringComparison.Ordinal)
        );
    }

    private string WriteCertificate(X509Certificate2 certificate) =>
        _directory.Write("some.crt", certificate.ExportCertificatePem());

    [Fact]
    public void A_certificate_with_its_chain_and_its_key_are_loaded()
    {
        var chain = Certificates.Server.ExportCertificatePem() + "\n" + Certificates.Authority.ExportCertificatePem();
        TlsFiles files = new()
        {
            CertificateFile = _directory.Write("chain.crt", chain),
            KeyFile = _directory.Write("a.key", Certificates.GetKeyPem(Certificates.Server)),
        };
        Assert.Empty(files.LoadServer(false).Problems);
        var certificate = files.LoadCertificate().Value!.TargetCertificate;
        Assert.Equal(Certificates.Server.Thumbprint, certificate.Thumbprint);
        Assert.True(certificate.HasPrivateKey);
    }

    [Fact]
    public void Certificate_and_key_may_share_a_file()
    {
        var combinedPem =
            Certificates.GetKeyPem(Certificates.Server) + "\n" + Certificates.Server.ExportCertificatePem();
        Assert.Empty(
            new TlsFiles { CertificateFile = _directory.Write("both.pem", combinedPem) }
                .LoadServer(false)
                .Problems
        );
    }

    [Fact]
    public void A_server_needs_a_certificate() =>
        AssertProblem("a server needs", "certificate file", new TlsFiles().LoadServer(false));

    [Fact]
    public void A_client_needs_no_file() => Assert.Empty(new TlsFiles().LoadClient(TlsVerifyMode.None).Problems);

    [Fact]
    public void Every_file_that_is_missing_is_reported()
    {
        var files = new TlsFiles
        {
            CertificateFile = _directory.GetPath("no.crt"),
            KeyFile = _directory.GetPath("no.key"),
            AuthoritiesFile = _directory.GetPath("no.ca"),
        };
        var loadResult = files.LoadServer(true);
        AssertProblem(files.CertificateFile, "No such file or directory", loadResult);
        AssertProblem(files.AuthoritiesFile, "No such file or directory", loadResult);
    }

    [Fact]
    public void A_directory_in_place_of_a_file_is_reported() =>
        AssertProblem(
            _directory.GetPath(""),
            "cannot be read",
            new TlsFiles { AuthoritiesFile = _directory.GetPath("") }.LoadClient(TlsVerifyMode.Authority)
        );

    [Fact]
    public void Text_that_is_no_PEM_is_reported_as_such()
    {
        var file = _directory.Write("readme.crt", "hello");
        AssertProblem(
            file,
            "no certificate in PEM format",
            new TlsFiles { AuthoritiesFile = file }.LoadClient(TlsVerifyMode.Authority)
        );
    }

    [Fact]
    public void A_damaged_certificate_is_reported_as_such()
    {
        var file = _directory.Write("bad.crt", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        AssertProblem(
            file,
            "invalid certificate",
            new TlsFiles { AuthoritiesFile = file }.LoadClient(TlsVerifyMode.Authority)
        );
    }

    [Fact]
    public void A_key_of_another_certificate_is_detected()
    {
        var keyFile = _directory.Write("other.key", Certificates.GetKeyPem(Certificates.Client));
        AssertProblem(
            keyFile,
            "does not match",
            new TlsFiles { CertificateFile = WriteCertificate(Certificates.Server), KeyFile = keyFile }.LoadServer(
                false
            )
        );
    }

    [Fact]
    public void A_key_of_another_kind_is_detected()
    {
        using var rsa = RSA.Create(2048);
        var keyFile = _directory.Write("rsa.key", rsa.ExportPkcs8PrivateKeyPem());
        AssertProblem(
            keyFile,
            "of the wrong type",
            new TlsFiles { CertificateFile = WriteCertificate(Certificates.Server), KeyFile = keyFile }.LoadServer(
                false
            )
        );
    }

    [Fact]
    public void An_encrypted_key_is_rejected_with_that_reason()
    {
        var pem = Certificates
            .Server.GetECDsaPrivateKey()!
            .ExportEncryptedPkcs8PrivateKeyPem(
                "secret",
                new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000)
            );
        var keyFile = _directory.Write("locked.key", pem);
        AssertProblem(
            keyFile,
            "encrypted",
            new TlsFiles { CertificateFile = WriteCertificate(Certificates.Server), KeyFile = keyFile }.LoadServer(
                false
            )
        );
    }

    [Fact]
    public void A_file_without_a_key_is_reported_as_such()
    {
        var certificate = WriteCertificate(Certificates.Server);
        AssertProblem(certificate, "no private key", new TlsFiles { CertificateFile = certificate }.LoadServer(false));
    }
}
