using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>The web page over TLS, and the renewal of its certificate without a restart.</summary>
[Trait("Category", "Smoke")]
public sealed class WebTlsTests(PostgresFixture postgres) : IDisposable
{
    private const string HostName = "page.example";

    private readonly CertificateFiles _files = new();
    private readonly int _port = Ports.Reserve();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_renewed_certificate_is_picked_up_by_a_reload_and_a_broken_one_is_not()
    {
        var (certificate, key) = _files.Issue(HostName, addresses: "127.0.0.1");
        await using var pooler = await StartAsync(certificate, key);
        using HttpsBrowser firstBrowser = new(_files.AuthorityPath, _port);
        Assert.Equal("ready\n", await firstBrowser.GetAsync("/ready"));
        var firstSerial = firstBrowser.CertificateSerial;

        _files.Issue(HostName, addresses: "127.0.0.1");
        Assert.Equal("ready\n", await firstBrowser.GetAsync("/ready"));
        (await pooler.ConsoleAsync("RELOAD")).EnsureSuccess();
        using HttpsBrowser secondBrowser = new(_files.AuthorityPath, _port);
        Assert.Equal("ready\n", await secondBrowser.GetAsync("/ready"));
        Assert.NotEqual(firstSerial, secondBrowser.CertificateSerial);

        // Existing connections stay open.
        Assert.Equal("ready\n", await firstBrowser.GetAsync("/ready"));
        Assert.Equal(firstSerial, firstBrowser.CertificateSerial);

        await File.WriteAllTextAsync(certificate, "no certificate", TestContext.Current.CancellationToken);
        await pooler.ConsoleAsync("RELOAD");
        await pooler.WaitForLogAsync("[web]: ");
        using HttpsBrowser thirdBrowser = new(_files.AuthorityPath, _port);
        Assert.Equal("ready\n", await thirdBrowser.GetAsync("/ready"));
        Assert.Equal(secondBrowser.CertificateSerial, thirdBrowser.CertificateSerial);
    }

    [Fact]
    public async Task The_page_speaks_http_2_over_tls_and_nothing_in_the_clear()
    {
        var (certificate, key) = _files.Issue(HostName, addresses: "127.0.0.1");
        await using var pooler = await StartAsync(certificate, key);
        using HttpsBrowser browser = new(_files.AuthorityPath, _port);
        Assert.Equal("ready\n", await browser.GetAsync("/ready"));
        Assert.Equal(HttpVersion.Version20, browser.Version);

        using HttpClient plainHttpClient = new();
        await Assert.ThrowsAnyAsync<HttpRequestException>(() =>
            plainHttpClient.GetAsync($"http://127.0.0.1:{_port}/ready", TestContext.Current.CancellationToken)
        );
        using HttpClient untrustingClient = new();
        await Assert.ThrowsAnyAsync<HttpRequestException>(() =>
            untrustingClient.GetAsync($"https://127.0.0.1:{_port}/ready", TestContext.Current.CancellationToken)
        );
        Assert.Equal("ready\n", await browser.GetAsync("/ready"));
    }

    private async Task<PoolerProcess> StartAsync(string certificate, string key)
    {
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections =
            $"[web]\nlisten = 127.0.0.1:{_port}\ntls_cert_file = {certificate}\ntls_key_file = {key}\n";
        var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        return pooler;
    }

    /// <summary>A browser's connection, which trusts only the test's CA.</summary>
    private sealed class HttpsBrowser : IDisposable
    {
        private readonly HttpClient _http;
        private readonly int _port;

        public HttpsBrowser(string caFile, int port)
        {
            _port = port;
            X509ChainPolicy policy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(caFile);
            SocketsHttpHandler handler = new()
            {
                SslOptions = new SslClientAuthenticationOptions
                {
                    CertificateChainPolicy = policy,
                    RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
                    {
                        CertificateSerial = certificate?.GetSerialNumberString() ?? "";
                        return errors == SslPolicyErrors.None;
                    },
                },
            };
            _http = new HttpClient(handler)
            {
                DefaultRequestVersion = HttpVersion.Version20,
                DefaultVersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
            };
        }

        /// <summary>The serial number of the certificate from this connection's handshake.</summary>
        public string CertificateSerial { get; private set; } = "";

        public Version Version { get; private set; } = HttpVersion.Unknown;

        public async Task<string> GetAsync(string path)
        {
            using var response = await _http.GetAsync(
                $"https://127.0.0.1:{_port}{path}",
                TestContext.Current.CancellationToken
            );
            Version = response.Version;
            return await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        }

        public void Dispose() => _http.Dispose();
    }
}
