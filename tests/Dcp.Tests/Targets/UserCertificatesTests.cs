using System.Security.Cryptography.X509Certificates;
using Dcp.Net.Tls;
using Dcp.Server.Targets;
using Dcp.Tests.Net.Tls;

namespace Dcp.Tests.Targets;

public sealed class UserCertificatesTests : IDisposable
{
    private static readonly DateTimeOffset s_now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PemDirectory _files = new();
    private readonly UserCertificates _certificates;

    public UserCertificatesTests() =>
        _certificates = new(
            new TlsFiles().LoadClient(TlsVerifyMode.None).Value!,
            _files.GetPath("client.%u.crt"),
            _files.GetPath("client.%u.key")
        );

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Each_user_has_its_own_cached_certificate()
    {
        Write("app", Certificates.Client);
        Write("db", Certificates.Server);
        Assert.Null(_certificates.Find("app", s_now));

        var appCertificate = _certificates.Load("app", s_now).Value!;

        Assert.Same(appCertificate, _certificates.Find("app", s_now));
        Assert.Equal("CN=app", appCertificate.Certificate?.Subject);
        Assert.Null(_certificates.Find("db", s_now));
        Assert.Equal("CN=db.example.com", _certificates.Load("db", s_now).Value!.Certificate?.Subject);
    }

    [Fact]
    public void A_missing_certificate_is_found_once_its_file_exists()
    {
        Assert.Equal(
            [$"{_files.GetPath("client.app.crt")}: No such file or directory"],
            _certificates.Load("app", s_now).Problems
        );
        Write("app", Certificates.Client);

        Assert.NotNull(_certificates.Load("app", s_now).Value);
    }

    [Fact]
    public void An_expired_certificate_is_read_again()
    {
        Write("app", Certificates.Expired);
        var validTime = new DateTimeOffset(Certificates.Expired.NotBefore).AddDays(1);
        Assert.NotNull(_certificates.Load("app", validTime).Value);
        Assert.NotNull(_certificates.Find("app", validTime));

        Assert.Null(_certificates.Find("app", s_now));
        Assert.Equal(
            [$"{_files.GetPath("client.app.crt")}: expired at 2021-01-01 00:00:00Z"],
            _certificates.Load("app", s_now).Problems
        );
        Write("app", Certificates.Client);
        Assert.NotNull(_certificates.Load("app", s_now).Value);
        Assert.NotNull(_certificates.Find("app", s_now));
    }

    [Fact]
    public void A_certificate_that_is_not_yet_valid_is_reported()
    {
        Write("app", Certificates.Client);

        Assert.Equal(
            [$"{_files.GetPath("client.app.crt")}: not valid before 2020-01-01 00:00:00Z"],
            _certificates.Load("app", s_now.AddYears(-7)).Problems
        );
    }

    [Fact]
    public void A_key_of_another_certificate_is_rejected()
    {
        Write("app", Certificates.Client);
        _files.Write("client.app.key", Certificates.GetKeyPem(Certificates.Server));

        Assert.Contains(
            "does not match the certificate",
            Assert.Single(_certificates.Load("app", s_now).Problems),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(0b110_000_000, true)]
    [InlineData(0b110_100_000, true)]
    [InlineData(0b110_100_100, false)]
    [InlineData(0b110_110_000, false)]
    [InlineData(0b110_000_001, false)]
    public void A_key_that_others_can_read_is_not_used(int mode, bool isAccepted)
    {
        Write("app", Certificates.Client);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_files.GetPath("client.app.key"), (UnixFileMode)mode);

        var loadResult = _certificates.Load("app", s_now);

        Assert.Equal(isAccepted, loadResult.Value is not null);
        if (!isAccepted)
            Assert.Contains(
                $"the private key has mode 0{Convert.ToString(mode, 8)}, which is too permissive; ",
                Assert.Single(loadResult.Problems),
                StringComparison.Ordinal
            );
    }

    [Fact]
    public void The_key_may_be_in_the_certificate_file()
    {
        UserCertificates certificates = new(
            new TlsFiles().LoadClient(TlsVerifyMode.None).Value!,
            _files.GetPath("%u.pem"),
            null
        );
        MakeOwnerOnly(
            _files.Write(
                "app.pem",
                Certificates.Client.ExportCertificatePem() + "\n" + Certificates.GetKeyPem(Certificates.Client)
            )
        );

        Assert.NotNull(certificates.Load("app", s_now).Value);
    }

    [Fact]
    public void A_user_name_that_is_unsafe_in_a_path_is_rejected_before_any_file_access() =>
        Assert.StartsWith(
            "the user name is not valid in a file name",
            Assert.Single(_certificates.Load("../app", s_now).Problems),
            StringComparison.Ordinal
        );

    private void Write(string user, X509Certificate2 certificate)
    {
        _files.Write($"client.{user}.crt", certificate.ExportCertificatePem());
        MakeOwnerOnly(_files.Write($"client.{user}.key", Certificates.GetKeyPem(certificate)));
    }

    private static void MakeOwnerOnly(string file)
    {
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
