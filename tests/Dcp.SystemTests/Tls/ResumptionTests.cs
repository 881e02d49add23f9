using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tls;

/// <summary>Clients that come back with the ticket of their last TLS session, as drivers of .NET and Java do.</summary>
public sealed class ResumptionTests(PostgresFixture postgres)
{
    private const string TerminateMessage = "X\0\0\0\u0004";

    [Theory]
    [InlineData(false, "Reused, TLSv1.3")]
    [InlineData(true, "New, TLSv1.3")]
    public async Task A_TLS_session_is_resumed_unless_certificates_are_requested(
        bool requestsCertificate,
        string expected
    )
    {
        using CertificateFiles files = new();
        var (certificate, key) = files.Issue("localhost");
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                postgres.Server,
                ("client_tls_sslmode", "require"),
                ("client_tls_cert_file", certificate),
                ("client_tls_key_file", key),
                ("client_tls_ca_file", requestsCertificate ? files.AuthorityPath : "")
            )
        );
        var sessionFile = Path.Combine(Path.GetDirectoryName(certificate)!, "session");
        string[] connectArguments =
        [
            "s_client",
            "-starttls",
            "postgres",
            "-connect",
            $"127.0.0.1:{pooler.Port}",
            "-ign_eof",
        ];
        var loginMessages = FormatStartupPacket($"user\0{Users.Trust}\0database\0app\0\0") + TerminateMessage;

        var firstRun = await Tool.RunAsync(
            "openssl",
            [.. connectArguments, "-sess_out", sessionFile],
            input: loginMessages
        );
        string[] ticketArguments = File.Exists(sessionFile) ? ["-sess_in", sessionFile] : [];
        var secondRun = await Tool.RunAsync("openssl", [.. connectArguments, .. ticketArguments], input: loginMessages);

        Assert.Contains("New, TLSv1.3", firstRun.Output, StringComparison.Ordinal);
        Assert.Contains(expected, secondRun.Output, StringComparison.Ordinal);
        Assert.Contains("server_version", secondRun.Output, StringComparison.Ordinal);
    }

    private static string FormatStartupPacket(string parameters) =>
        $"\0\0\0{(char)(parameters.Length + 8)}\0\u0003\0\0{parameters}";
}
