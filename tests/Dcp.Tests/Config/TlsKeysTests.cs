using Dcp.Server.Cluster;
using Dcp.Server.Config;
using Dcp.Tests.Net.Tls;

namespace Dcp.Tests.Config;

/// <summary>The TLS keys of database entries. EntryTlsTests tries them on a database.</summary>
public sealed class TlsKeysTests
{
    [Theory]
    [InlineData("server_tls_cert_file=/nowhere", "error: TLS setup failed: server_tls_cert_file /nowhere: No such")]
    [InlineData("server_tls_key_file=/k", "error: database \"a\": server_tls_key_file needs a server_tls_cert_file")]
    [InlineData("server_tls_cert_file=/%u server_tls_key_file=/k", "error: server_tls_cert_file contains %u")]
    [InlineData("server_tls_cert_file=/%u.pem", "warning: user \"u\" cannot log in to the database with a certificate")]
    [InlineData("server_tls_sslnegotiation=direct", "error: server_tls_sslnegotiation = direct requires")]
    [InlineData("server_tls_ca_file=system", "warning: database \"a\": server_tls_ca_file has no effect")]
    public void A_mistake_is_reported_at_its_entry(string keys, string expected) =>
        Assert.StartsWith($"t.ini:2: {expected}", ConfigText.LoadSingleProblem(Format(keys)), StringComparison.Ordinal);

    [Fact]
    public void An_entry_s_files_are_among_those_that_are_watched_and_sent_to_the_cluster()
    {
        using TempFolder folder = new();
        var ca = folder.Write("ca.crt", Certificates.Server.ExportCertificatePem());
        var certificate = folder.Write("client.crt", Certificates.Client.ExportCertificatePem());
        var key = folder.Write("client.key", Certificates.GetKeyPem(Certificates.Client));

        var config = Load($"server_tls_ca_file={ca} server_tls_cert_file={certificate} server_tls_key_file={key}");

        Assert.Equal([ca, certificate, key], ConfigFiles.All(config).Except(config.Files));
        Assert.Equal([certificate], ConfigFiles.Certificates(config));
    }

    [Fact]
    public void An_entry_s_certificate_does_not_inherit_the_global_key()
    {
        var global = PoolerSettings.Default with { ServerTlsCertFile = "global.crt", ServerTlsKeyFile = "global.key" };

        Assert.Equal(
            "",
            new EntryTls { CertFile = "own.pem" }
                .ApplyTo(global)
                .ServerTlsKeyFile
        );
    }

    [Fact]
    public void CockroachDB_s_readiness_check_follows_the_entry_s_mode() =>
        Assert.True(Load("flavor=cockroachdb server_tls_sslmode=require").Databases["a"].Check.Method.IsTls);

    [Fact]
    public void The_admission_probe_tries_each_entry_s_settings() =>
        Assert.Equal(
            ["a", "b"],
            AdmissionLogin.Choose(Load("server_tls_sslmode=require")).Values.Single().Select(login => login.Entry.Name)
        );

    private static DcpConfig Load(string keys) => ConfigLoader.LoadText(Format(keys), "t.ini").Config!;

    private static string Format(string keys) =>
        $"[databases]\na = host=x user=u {keys}\nb = host=x user=u dbname=a\n[pgbouncer]\nauth_type = any";
}
