using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// An HTTPS health check only needs a status, and does not verify the server's certificate; connections with data do.
/// </summary>
public sealed class HttpsCheckTests(PostgresFixture postgres) : IDisposable
{
    private readonly CertificateFiles _trustedCertificates = new();
    private readonly CertificateFiles _untrustedCertificates = new();

    public void Dispose()
    {
        _trustedCertificates.Dispose();
        _untrustedCertificates.Dispose();
    }

    [Theory]
    [InlineData("")]
    [InlineData("require")]
    [InlineData("verify-ca")]
    public async Task An_HTTPS_check_of_a_database_host_passes_with_any_sslmode(string sslmode)
    {
        var (certificate, key) = _untrustedCertificates.Issue("node.example");
        await using HttpsServer server = new(certificate, key);
        var config = PoolerConfig.For(postgres.Server);
        config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} check=https://:{server.Port}/health inter=500 fall=1 check_timeout=30s";
        if (sslmode.Length > 0)
            config.Settings["server_tls_sslmode"] = sslmode;
        if (sslmode == "verify-ca")
            config.Settings["server_tls_ca_file"] = _trustedCertificates.AuthorityPath;
        await using var pooler = await DcpProcess.StartAsync(config);

        await WaitForUpAsync(pooler);
    }

    [Fact]
    public async Task An_HTTPS_check_of_a_frontend_s_server_does_not_verify_its_certificate()
    {
        var (certificate, key) = _untrustedCertificates.Issue("node.example");
        await using HttpsServer server = new(certificate, key);
        var config = PoolerConfig.For(
            postgres.Server,
            ("server_tls_sslmode", "verify-ca"),
            ("server_tls_ca_file", _trustedCertificates.AuthorityPath)
        );
        config.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{Ports.Reserve()}\nserver one = 127.0.0.1:{postgres.Port} check=https://:{server.Port}/health inter=500 fall=1 check_timeout=30s\n";
        await using var pooler = await DcpProcess.StartAsync(config);

        await WaitForUpAsync(pooler);
    }

    /// <summary>
    /// Waits until SHOW TARGETS reports L7OK. UP alone proves nothing, because a target is UP before its first check.
    /// </summary>
    private static Task WaitForUpAsync(PoolerProcess pooler) =>
        pooler.WaitForConsoleAsync("SHOW TARGETS", text =>
            text.Split('\n')
                .Any(line =>
                    line.Contains("L7OK", StringComparison.Ordinal) && line.Contains("|UP|", StringComparison.Ordinal)
                )
        );

    /// <summary>Responds to every request with 200.</summary>
    private sealed class HttpsServer : IAsyncDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly X509Certificate2 _certificate;
        private readonly Task _acceptLoop;

        public HttpsServer(string certificate, string key)
        {
            _certificate = X509Certificate2.CreateFromPemFile(certificate, key);
            _listener.Start();
            Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
            _acceptLoop = ServeAsync();
        }

        public int Port { get; }

        public async ValueTask DisposeAsync()
        {
            _listener.Stop();
            await _acceptLoop;
            _certificate.Dispose();
        }

        private async Task ServeAsync()
        {
            while (true)
            {
                try
                {
                    using var client = await _listener.AcceptTcpClientAsync();
                    await using SslStream stream = new(client.GetStream());
                    await stream.AuthenticateAsServerAsync(_certificate);
                    if (await stream.ReadAsync(new byte[1024]) > 0)
                        await stream.WriteAsync("HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
                }
                catch (Exception e) when (e is IOException or System.Security.Authentication.AuthenticationException)
                {
                    // A check has rejected the certificate.
                }
                catch (Exception e) when (e is SocketException or InvalidOperationException)
                {
                    // The listener was stopped.
                    return;
                }
            }
        }
    }
}
