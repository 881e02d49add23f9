using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>
/// A test's own certificate authority and its certificates, as PEM files that every user can read. Removed afterwards.
/// </summary>
public sealed class CertificateFiles : IDisposable
{
    /// <summary>One key for all certificates except authorities, because generating a key is slow.</summary>
    private static readonly Lazy<string> s_sharedKeyPem = new(() =>
    {
        using var key = RSA.Create(2048);
        return key.ExportPkcs8PrivateKeyPem();
    });

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-certificates-").FullName;
    private readonly X509Certificate2 _authority;

    public CertificateFiles()
    {
        const UnixFileMode worldReadable =
            UnixFileMode.UserRead
            | UnixFileMode.UserWrite
            | UnixFileMode.UserExecute
            | UnixFileMode.GroupRead
            | UnixFileMode.GroupExecute
            | UnixFileMode.OtherRead
            | UnixFileMode.OtherExecute;
        File.SetUnixFileMode(_directory, worldReadable);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=Authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
        File.WriteAllText(AuthorityPath, _authority.ExportCertificatePem());
    }

    public string AuthorityPath => Path.Combine(_directory, "authority.crt");

    /// <summary>The key that certificates share.</summary>
    public static RSA LoadSharedKey()
    {
        var key = RSA.Create();
        key.ImportFromPem(s_sharedKeyPem.Value);
        return key;
    }

    /// <summary>The files of a certificate and its key.</summary>
    /// <param name="commonName">Also the name of a host that it is for.</param>
    /// <param name="ownerOnlyKey">Makes the key readable only by its owner, as psql requires.</param>
    /// <param name="addresses">Additional addresses in the certificate.</param>
    public (string Certificate, string Key) Issue(
        string commonName,
        bool ownerOnlyKey = false,
        params IEnumerable<string> addresses
    )
    {
        using var key = LoadSharedKey();
        using var authorityKey = _authority.GetECDsaPrivateKey()!;
        CertificateRequest request = new($"CN={commonName}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        SubjectAlternativeNameBuilder alternativeNames = new();
        alternativeNames.AddDnsName(commonName);
        foreach (var address in addresses)
        {
            if (IPAddress.TryParse(address, out var parsed))
                alternativeNames.AddIpAddress(parsed);
            else
                alternativeNames.AddDnsName(address);
        }

        request.CertificateExtensions.Add(alternativeNames.Build());
        using var certificate = request.Create(
            _authority.SubjectName,
            X509SignatureGenerator.CreateForECDsa(authorityKey),
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(1),
            RandomNumberGenerator.GetBytes(8)
        );
        var path = Path.Combine(_directory, commonName);
        File.WriteAllText($"{path}.crt", certificate.ExportCertificatePem());
        File.WriteAllText($"{path}.key", key.ExportPkcs8PrivateKeyPem());
        File.SetUnixFileMode(
            $"{path}.key",
            UnixFileMode.UserRead
                | UnixFileMode.UserWrite
                | (ownerOnlyKey ? UnixFileMode.None : UnixFileMode.GroupRead | UnixFileMode.OtherRead)
        );
        return ($"{path}.crt", $"{path}.key");
    }

    /// <summary>
    /// Settings that give a PostgreSQL TLS, with a key that only its account can read, as it requires.
    /// </summary>
    public async Task<Dictionary<string, string>> IssueForServerAsync(string name)
    {
        var (certificate, key) = Issue(name, ownerOnlyKey: true, "127.0.0.1");
        if (UnixAccount.ForDatabase() is { } account)
            (await Tool.RunAsync("chown", [$"{account.Uid}:{account.Gid}", key])).EnsureSuccess();
        return new()
        {
            ["ssl"] = "on",
            ["ssl_cert_file"] = certificate,
            ["ssl_key_file"] = key,
        };
    }

    /// <summary>Writes another file into the same directory.</summary>
    public string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        File.WriteAllText(path, text);
        return path;
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_directory, recursive: true);
    }
}
