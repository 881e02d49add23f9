using System.Net;
using System.Text;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>One client's lock stalls the last of 41 pools, and an operator ends that on the dashboard.</summary>
public sealed class IncidentPageTests(PostgresFixture postgres, BrowserFixture browser)
    : IClassFixture<BrowserFixture>,
        IAsyncLifetime
{
    private const int TenantCount = 40;
    private const string LockSql = "update stock set count = 1";
    private const string ShownPools = "[...document.querySelectorAll('#pools tbody tr:not([hidden]) th')]";
    private const string JobButton = "#clients button[aria-label^='Disconnect nightly-job from 127.0.0.1:']";

    private readonly int _webPort = Ports.Reserve();
    private readonly List<RawClient> _clients = [];
    private readonly List<RawClient> _waitingClients = [];
    private PoolerProcess _pooler = null!;
    private RawClient _job = null!;
    private DashboardPage _page = null!;

    public async ValueTask InitializeAsync()
    {
        _page = new(await browser.OpenPageAsync());
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 2), ("query_wait_timeout", 0));
        config.Databases["*"] = $"host=127.0.0.1 port={postgres.Port} dbname={database}";
        config.ExtraSections = $"""
            [web]
            listen = 127.0.0.1:{_webPort}
            insecure = no-tls
            user anna = operator {Users.Password}
            user ben = viewer {Users.Password}
            """;
        _pooler = await DcpProcess.StartAsync(config);
        await _pooler.WaitForLogAsync("(web)");
        for (var i = 1; i <= TenantCount; i++)
        {
            await ConnectAsync($"customer{i:00}", "web");

            // All test classes share the database's connections.
            if (i % 10 == 0)
                (await _pooler.ConsoleAsync("RECONNECT")).EnsureSuccess();
        }

        _job = await ConnectAsync("shop", "nightly-job");
        for (var i = 0; i < 3; i++)
            _waitingClients.Add(await ConnectAsync("shop", "checkout"));
        Assert.Empty(await _job.QueryAsync("create table stock as select 0 as count"));
        Assert.Empty(await _job.QueryAsync($"begin; {LockSql}"));
        foreach (var client in _waitingClients)
            await client.SendAsync(Request.Query(LockSql));
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        if (_page is not null)
            await _page.DisposeAsync();
        if (_pooler is not null)
            await _pooler.DisposeAsync();
    }

    [Fact]
    public async Task An_operator_frees_the_pool_in_three_clicks_although_its_rows_change()
    {
        await OpenAsync("anna", width: 1280);
        Assert.Equal("shop", await _page.EvaluateAsync<string>($"{ShownPools}.at(-1).textContent"));
        Assert.Equal(26, await _page.EvaluateAsync<int>($"{ShownPools}.length"));
        await _page.WaitAsync("document.querySelector('#latency-none').textContent.includes('clients are waiting')");

        await _page.Page.ClickAsync("#problems li:has(.disconnect) button");
        await _page.WaitAsync($"document.querySelector(\"{JobButton}\")");
        await _page.SaveScreenshotAsync("incident-1280");
        await _page.Page.ClickAsync(JobButton);
        await _page.WaitAsync(
            "/^Disconnect nightly-job from 127.0.0.1:/.test(document.querySelector('#confirm-text').textContent)"
        );
        var bystander = await ConnectAsync("shop", "checkout");
        await _page.WaitAsync("document.querySelectorAll('#clients tbody tr').length === 5");
        await _page.Page.ClickAsync("#confirm-yes");

        await AssertOnlyTheJobHasEndedAsync();
        Assert.Equal(["1"], await bystander.QueryAsync("select count from stock"));
    }

    [Fact]
    public async Task On_a_phone_the_problem_has_a_button_for_its_client()
    {
        await OpenAsync("anna", width: 360);
        await _page.SaveScreenshotAsync("incident-360", isFullPage: false);
        Assert.True(await _page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
        await _page.Page.ClickAsync("#problems .disconnect");
        await _page.WaitAsync("document.querySelector('#confirm').open");
        await _page.SaveScreenshotAsync("incident-confirm-360", isFullPage: false);
        await _page.Page.ClickAsync("#confirm-yes");

        await AssertOnlyTheJobHasEndedAsync();
    }

    [Fact]
    public async Task A_viewer_has_no_button_and_rows_stay_under_the_pointer()
    {
        await OpenAsync("ben", width: 1280, host: "example.com");
        await _page.WaitAsync(
            "document.querySelector('#connect').textContent && document.querySelector('#copy').hidden"
        );
        await _page.EvaluateAsync<object>($"{ShownPools}.at(-1).firstChild.click()");
        await _page.WaitAsync("document.querySelectorAll('#clients tbody tr').length === 4");
        Assert.Equal(
            0,
            await _page.EvaluateAsync<int>("document.querySelectorAll('.disconnect, #clients tbody button').length")
        );

        // This pool belongs before the stalled one. Its problem moves the page, which the browser scrolls back.
        await _page.EvaluateAsync<object>($"{ShownPools}.at(-1).id = 'stalled'");
        await _page.Page.HoverAsync("#stalled");
        (await _pooler.ConsoleAsync("DISABLE customer30")).EnsureSuccess();
        await _page.WaitAsync($"{ShownPools}.slice(-2).map(cell => cell.textContent).join() === 'shop,customer30'");

        await _page.Page.Mouse.MoveAsync(0, 0);
        await _page.WaitAsync($"{ShownPools}.slice(-2).map(cell => cell.textContent).join() === 'customer30,shop'");

        // The browser remarks that it ignores this header without TLS.
        Assert.All(_page.Errors, text => Assert.Contains("Cross-Origin-Opener-Policy", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_id_from_another_process_disconnects_no_client()
    {
        var row = (await _pooler.ConsoleAsync("SHOW HOLDERS")).Lines.Single(line => line.Contains("nightly-job"));
        using HttpClient http = new();
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"anna:{Users.Password}"));
        http.DefaultRequestHeaders.Authorization = new("Basic", credentials);
        http.DefaultRequestHeaders.Add("X-Dcp-Csrf", "1");
        var id = row.Split('|')[2];

        using StringContent body = new(
            $$"""{"action": "kill-client", "name": "{{id}}", "process": "0123456789abcdef"}""",
            Encoding.UTF8,
            "application/json"
        );
        using var response = await http.PostAsync(
            $"http://127.0.0.1:{_webPort}/api/action",
            body,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
        Assert.Contains(
            "dcp has restarted",
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        Assert.Equal(["1"], await _job.QueryAsync("select count from stock"));
    }

    private async Task AssertOnlyTheJobHasEndedAsync()
    {
        foreach (var client in _waitingClients)
            Assert.Empty(await client.ReceiveAsync(1));
        await _page.WaitAsync(
            "/^nightly-job from .*: disconnected$/.test(document.querySelector('#message').textContent)"
        );
        Assert.Equal(RawClient.ConnectionEnded, (await _job.ReceiveAsync(1))[^1]);
        Assert.Empty(_page.Errors);
    }

    private async Task OpenAsync(string user, int width, string host = "127.0.0.1")
    {
        await _page.OpenAsync($"http://{host}:{_webPort}", width, "light", user);
        await _page.WaitAsync("/nightly-job .* holds a lock/.test(document.querySelector('#problems').textContent)");
    }

    private async Task<RawClient> ConnectAsync(string database, string application)
    {
        var client = await RawClient.LogInAsync(
            _pooler.Port,
            database,
            Users.Trust,
            KeyValuePair.Create("application_name", application)
        );
        _clients.Add(client);
        return client;
    }
}
