using Dcp.SystemTests.Support;
using Dcp.Workload.Database;
using PuppeteerSharp;

namespace Dcp.SystemTests.Web;

/// <summary>The dashboard in Chromium, behind the distribution's nginx.</summary>
public sealed class WebProxyTests(PostgresFixture postgres, BrowserFixture browser)
    : IClassFixture<BrowserFixture>,
        IAsyncDisposable
{
    private const string Plain = "location / { proxy_pass http://127.0.0.1:8404; }";
    private const string KeepsHost = "location / { proxy_pass http://127.0.0.1:8404; proxy_set_header Host $host; }";
    private const string Password = "auth_basic ops; auth_basic_user_file passwords;";
    private const string Manual = "the sample of monitoring.md";

    /// <summary>Tries everything that a page of another origin can, and returns what it could read.</summary>
    private const string ForeignScript = """
        async (base) => {
          const read = [];
          const attempt = (path, options) => fetch(base + path, { credentials: 'include', ...options })
            .then((response) => response.text()).then((text) => text && read.push(text), () => {});
          const body = '{"action":"pause","name":"app"}';
          for (const mode of ['cors', 'no-cors']) {
            for (const path of ['api/me', 'api/status', 'metrics', ';csv']) await attempt(path, { mode });
            for (const path of ['api/action', 'api/logout'])
              for (const headers of [{}, { 'Content-Type': 'application/json', 'X-Dcp-Csrf': '1' }])
                await attempt(path, { mode, method: 'POST', headers, body });
          }
          const load = (element) => new Promise((resolve) => { element.onload = resolve; document.body.append(element); });
          const frame = Object.assign(document.createElement('iframe'), { name: 'frame', src: base });
          await load(frame);
          if (frame.contentDocument) read.push('frame');
          const form = Object.assign(document.createElement('form'), { method: 'POST', action: base + 'api/action', target: 'frame', enctype: 'text/plain' });
          form.append(Object.assign(document.createElement('input'), { name: '{"action":"pause","name":"app","x":"', value: '"}' }));
          document.body.append(form);
          await new Promise((resolve) => { frame.onload = resolve; form.submit(); });
          return read;
        }
        """;

    private readonly int _webPort = Ports.Reserve();
    private readonly int _proxyPort = Ports.Reserve();
    private readonly int _foreignPort = Ports.Reserve();
    private PoolerProcess? _pooler;
    private GuardedProcess? _nginx;
    private IPage? _page;

    private IPage Page => _page!;

    public async ValueTask DisposeAsync()
    {
        if (_page is not null)
            await _page.BrowserContext.CloseAsync();
        if (_nginx is not null)
            await _nginx.DisposeAsync();
        if (_pooler is not null)
            await _pooler.DisposeAsync();
    }

    [Theory]
    [InlineData(Plain, "example.com", "/")]
    [InlineData(Plain, "localhost", "/")]
    [InlineData(KeepsHost, "example.com", "/")]
    [InlineData(Manual, "example.com", "/dcp/")]
    [InlineData(Password + Plain, "example.com", "/")]
    public async Task An_operator_can_log_in_act_and_log_out(string locations, string host, string path)
    {
        await StartAsync(locations);
        await LogInAsync($"http://{host}:{_proxyPort}{path}");

        await Page.ClickAsync("#global-actions button:last-child");
        await WaitInPageAsync("document.querySelector('#message').textContent.startsWith('reload')");
        Assert.Equal("", await Page.EvaluateExpressionAsync<string>("document.querySelector('#message').className"));
        await Page.ClickAsync("#logout");
        await _pooler!.WaitForLogAsync("anna logged out");
        await WaitInPageAsync("!document.querySelector('#login').hidden");

        Assert.Equal(401, await GetOwnStatusAsync());
    }

    [Fact]
    public async Task A_dashboard_without_users_ignores_the_proxy_s_password()
    {
        await StartAsync(Password + Plain, user: "");

        await Page.GoToAsync($"http://example.com:{_proxyPort}/");

        await WaitInPageAsync("!document.querySelector('#live').hidden");
        Assert.Equal(
            200,
            await Page.EvaluateExpressionAsync<int>("fetch('metrics').then(response => response.status)")
        );
    }

    [Theory]
    [InlineData(502, "The logout failed with status 502. You are still logged in.")]
    [InlineData(401, "The logout failed with status 401. You are still logged in.")]
    [InlineData(444, "The logout failed, because dcp is not responding. You may still be logged in.")]
    public async Task A_failed_logout_says_so(int status, string expected)
    {
        await StartAsync($"{Plain} location = /api/logout {{ return {status}; }}");
        await LogInAsync($"http://example.com:{_proxyPort}/");

        await Page.ClickAsync("#logout");

        await WaitInPageAsync("!document.querySelector('#message').hidden");
        Assert.Equal(
            expected,
            await Page.EvaluateExpressionAsync<string>("document.querySelector('#message').textContent")
        );
        Assert.True(await Page.EvaluateExpressionAsync<bool>("document.querySelector('#login').hidden"));
        if (Environment.GetEnvironmentVariable("DCP_SCREENSHOTS") is { Length: > 0 } directory)
            await Page.ScreenshotAsync(Path.Combine(directory, $"logout-{status}.png"));
    }

    /// <summary>
    /// Another port is the same site, so the browser sends the cookie. Without HTTPS, it sends Sec-Fetch-Site only to
    /// localhost. If the proxy's password is also dcp's, the browser has a login that needs no token.
    /// </summary>
    [Theory]
    [InlineData(Plain, "example.com", "example.com")]
    [InlineData(Plain, "example.com", "example.org")]
    [InlineData(Plain, "localhost", "localhost")]
    [InlineData(Password + Plain, "example.com", "example.com")]
    public async Task A_page_of_another_origin_can_neither_act_nor_read(
        string locations,
        string host,
        string foreignHost
    )
    {
        var url = $"http://{host}:{_proxyPort}/";
        var isLoggedInByProxy = locations != Plain;
        await StartAsync(locations, isLoggedInByProxy ? "user ops = operator proxy" : "user anna = operator secret");
        await (isLoggedInByProxy ? Page.GoToAsync(url) : LogInAsync(url));
        Assert.Equal(200, await GetOwnStatusAsync());

        await Page.GoToAsync($"http://{foreignHost}:{_foreignPort}/");
        Assert.Empty(await Page.EvaluateFunctionAsync<string[]>(ForeignScript, url));

        Assert.Equal("", await _pooler!.ReadProblemsAsync("paused|"));
        await Page.GoToAsync(url);
        Assert.Equal(200, await GetOwnStatusAsync());
        Assert.Contains(
            "POST /api/action 40",
            await File.ReadAllTextAsync(
                Path.Combine(_nginx!.Directory, "access"),
                TestContext.Current.CancellationToken
            ),
            StringComparison.Ordinal
        );
    }

    private async Task StartAsync(string locations, string user = "user anna = operator secret")
    {
        Prerequisites.RequirePackages("nginx");
        var config = PoolerConfig.For(postgres.Server);
        config.Databases["app"] = config.Databases["*"];
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{_webPort}\n{user}";
        _pooler = await DcpProcess.StartAsync(config);
        await _pooler.WaitForLogAsync("(web)");
        if (locations == Manual)
            locations = Runbook.OperatedSite.GetSample("monitoring.md", "Behind a proxy", "text").Text;
        var directory = GuardedProcess.CreateDirectory("dcp-test-nginx-");
        var temporaryPaths = ((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(name =>
            $"{name}_temp_path {name};"
        );
        await File.WriteAllTextAsync(Path.Combine(directory, "passwords"), "ops:{PLAIN}proxy\n");
        await File.WriteAllTextAsync(
            Path.Combine(directory, "nginx.conf"),
            $$"""
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
                log_format short '$request_method $uri $status';
                access_log access short;
                {{string.Join(' ', temporaryPaths)}}
                server { listen 127.0.0.1:{{_foreignPort}}; default_type text/html; return 200 '<body>'; }
                server { listen 127.0.0.1:{{_proxyPort}}; {{locations.Replace(
                ":8404",
                $":{_webPort}",
                StringComparison.Ordinal
            )}} }
            }
            """
        );
        string[] command = ["/usr/sbin/nginx", "-p", directory, "-e", "stderr", "-c", "nginx.conf"];
        _nginx = await GuardedProcess.StartAsync(directory, null, "TERM", TimeSpan.FromSeconds(5), command);
        await Eventually.TrueAsync(
            () => Ports.IsListeningAsync(_proxyPort),
            () => File.ReadAllText(Path.Combine(directory, "log"))
        );
        _page = await browser.OpenPageAsync();
        if (locations.Contains(Password, StringComparison.Ordinal))
            await _page.AuthenticateAsync(new Credentials { Username = "ops", Password = "proxy" });
    }

    private async Task LogInAsync(string url)
    {
        await Page.GoToAsync(url);
        await WaitInPageAsync("!document.querySelector('#login').hidden");
        await Page.TypeAsync("#user", "anna");
        await Page.TypeAsync("#password", "secret");
        await Page.Keyboard.PressAsync("Enter");
        await WaitInPageAsync("!document.querySelector('#live').hidden");
    }

    private Task<int> GetOwnStatusAsync() =>
        Page.EvaluateExpressionAsync<int>("fetch('api/me').then(response => response.status)");

    private Task<IJSHandle> WaitInPageAsync(string condition) =>
        Page.WaitForFunctionAsync($"() => Boolean({condition})", BrowserFixture.WaitOptions);
}
