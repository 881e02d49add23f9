using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tls;

/// <summary><c>dcp check --ask</c> sends a password only where the entry's servers would send it.</summary>
public sealed class CheckEncryptionTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_server_without_the_required_TLS_gets_no_login()
    {
        var output = await RunCheckAsync(postgres.Server, "127.0.0.1", ("server_tls_sslmode", "require"));

        Assert.Matches("error: .*the server does not support TLS", output);
    }

    [Fact]
    public async Task The_certificate_is_verified_as_the_mode_says()
    {
        using CertificateFiles serverCertificates = new();
        using CertificateFiles unrelatedCertificates = new();
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Hba = [$"host all {Users.Admin} 127.0.0.1/32 trust", "hostssl all all 127.0.0.1/32 scram-sha-256"],
                Settings = await serverCertificates.IssueForServerAsync("localhost"),
            }
        );

        Assert.DoesNotMatch(
            "could not read|error: ",
            await CheckWithAsync("localhost", "verify-full", serverCertificates)
        );
        Assert.DoesNotMatch(
            "could not read|error: ",
            await CheckWithAsync("127.0.0.1", "require", unrelatedCertificates)
        );
        Assert.Matches("error: .*: TLS: ", await CheckWithAsync("127.0.0.1", "verify-ca", unrelatedCertificates));

        Task<string> CheckWithAsync(string host, string sslMode, CertificateFiles trustedCertificates) =>
            RunCheckAsync(
                server,
                host,
                ("server_tls_sslmode", sslMode),
                ("server_tls_ca_file", trustedCertificates.AuthorityPath)
            );
    }

    [Fact]
    public async Task TLS_settings_with_which_no_server_could_connect_are_an_error()
    {
        using CertificateFiles certificates = new();
        var settings = await certificates.IssueForServerAsync("localhost");
        settings["ssl_max_protocol_version"] = "TLSv1.2";
        await using var server = await PostgresServer.StartAsync(new PostgresOptions { Settings = settings });

        Assert.DoesNotMatch("error: ", await CheckWithAsync(("server_tls_protocols", "tlsv1.2")));
        Assert.Matches("error: .*: TLS: ", await CheckWithAsync(("server_tls_protocols", "tlsv1.3")));

        Task<string> CheckWithAsync((string, object) setting) =>
            RunCheckAsync(server, "127.0.0.1", ("server_tls_sslmode", "require"), setting);
    }

    [Fact]
    public async Task Direct_negotiation_is_used_if_it_is_configured()
    {
        var output = await RunCheckAsync(
            postgres.Server,
            "127.0.0.1",
            ("server_tls_sslmode", "require"),
            ("server_tls_sslnegotiation", "direct")
        );

        // After an SSLRequest, the error would be that the server does not support TLS.
        Assert.Matches("error: .*: TLS: TLS handshake failed", output);
    }

    private static async Task<string> RunCheckAsync(
        PostgresServer server,
        string host,
        params (string, object)[] settings
    )
    {
        var config = PoolerConfig.For(server, settings);
        config.Databases.Clear();
        config.Databases["app"] = $"host={host} port={server.Port} user={Users.Scram}";
        return (await CheckRun.RunAsync(config)).Error;
    }
}
