using System.Net.Http.Headers;
using System.Text.Json;

namespace Dcp.Tests.Web;

public sealed class WebAccessTests
{
    private static readonly (string, string) s_csrfHeader = ("X-Dcp-Csrf", "1");

    [Fact]
    public async Task Readiness_fails_while_no_user_can_log_in()
    {
        await using var web = await WebHarness.StartAsync(extraConfig: "auth_type = md5\nauth_file = /nowhere");
        Assert.Equal((503, "no user can log in\n"), GetStatusAndBody(await web.SendAsync(HttpMethod.Get, "/ready")));

        web.Harness.Pooler.Set("auth_user", "app");
        Assert.Equal(200, (await web.SendAsync(HttpMethod.Get, "/ready")).Status);
    }

    [Fact]
    public async Task An_instance_at_its_memory_limit_stays_ready()
    {
        await using var web = await WebHarness.StartAsync();
        var memory = web.Harness.Pooler.Host.Memory;

        memory.Charge(memory.Limit);
        Assert.Equal((200, "ready\n"), GetStatusAndBody(await web.SendAsync(HttpMethod.Get, "/ready")));
        memory.Release(memory.Limit);
    }

    [Fact]
    public async Task Readiness_is_public_and_fails_while_clients_are_drained()
    {
        await using var web = await WebHarness.StartAsync();
        Assert.Equal((200, "ready\n"), GetStatusAndBody(await web.SendAsync(HttpMethod.Get, "/ready")));

        web.Harness.Pooler.Host.DrainingAddresses.Begin(System.Net.IPAddress.Loopback);
        Assert.Equal((503, "draining\n"), GetStatusAndBody(await web.SendAsync(HttpMethod.Get, "/ready")));
        web.Harness.Pooler.Host.DrainingAddresses.Cancel(System.Net.IPAddress.Loopback);
        Assert.Equal(200, (await web.SendAsync(HttpMethod.Get, "/ready")).Status);

        web.Harness.Pooler.Shutdown(Dcp.Server.Admin.ShutdownMode.WaitForClients);
        Assert.Equal((503, "shutting down\n"), GetStatusAndBody(await web.SendAsync(HttpMethod.Get, "/ready")));
    }

    [Fact]
    public async Task An_operator_s_action_needs_the_CSRF_header_and_the_same_origin()
    {
        await using var web = await WebHarness.StartAsync();
        AuthenticationHeaderValue token = new("Bearer", WebHarness.OperatorToken);
        const string pauseJson = """{"action":"pause"}""";

        Assert.Equal(403, (await web.SendAsync(HttpMethod.Post, "/api/action", token, pauseJson)).Status);
        var preflight = await web.SendAsync(
            HttpMethod.Options,
            "/api/action",
            null,
            null,
            ("Origin", "http://example.com"),
            ("Access-Control-Request-Method", "POST"),
            ("Access-Control-Request-Headers", "x-dcp-csrf")
        );
        Assert.Equal(405, preflight.Status);
        Assert.False(preflight.Message.Headers.Contains("Access-Control-Allow-Origin"));
        Assert.Equal(
            403,
            (
                await web.SendAsync(
                    HttpMethod.Post,
                    "/api/action",
                    token,
                    pauseJson,
                    s_csrfHeader,
                    ("Sec-Fetch-Site", "cross-site")
                )
            ).Status
        );
        Assert.False(web.Harness.Pooler.Host.Pools.IsAllPaused);

        Assert.Equal(200, (await web.SendAsync(HttpMethod.Post, "/api/action", token, pauseJson, s_csrfHeader)).Status);
        Assert.True(web.Harness.Pooler.Host.Pools.IsAllPaused);
        Assert.Equal(409, (await web.SendAsync(HttpMethod.Post, "/api/action", token, pauseJson, s_csrfHeader)).Status);
        Assert.Equal(
            200,
            (await web.SendAsync(HttpMethod.Post, "/api/action", token, """{"action":"resume"}""", s_csrfHeader)).Status
        );
        Assert.False(web.Harness.Pooler.Host.Pools.IsAllPaused);
    }

    [Theory]
    [InlineData("""{"action":"pause","name":"nowhere"}""", 409)]
    [InlineData("""{"action":"explode"}""", 409)]
    [InlineData("""{"action":"drain","name":"app"}""", 409)]
    [InlineData("""{"action":"weight","name":"app/127.0.0.1","value":"many"}""", 409)]
    [InlineData("""{"action":"weight","name":"app/127.0.0.1"}""", 409)]
    [InlineData("""{"action":"weight","name":"nowhere/a","value":"1"}""", 409)]
    [InlineData("""{"action":"kill-client","name":"x"}""", 409)]
    [InlineData("""{"action":1}""", 400)]
    [InlineData("""[1,2]""", 400)]
    [InlineData("""{"action":{"a":{"b":{"c":1}}}}""", 400)]
    [InlineData("""{"action":""", 400)]
    [InlineData("", 400)]
    public async Task A_bad_action_is_rejected(string body, int status)
    {
        await using var web = await WebHarness.StartAsync();

        Assert.Equal(
            status,
            (
                await web.SendAsync(
                    HttpMethod.Post,
                    "/api/action",
                    new("Bearer", WebHarness.OperatorToken),
                    body,
                    s_csrfHeader
                )
            ).Status
        );
    }

    [Fact]
    public async Task A_browser_session_needs_its_CSRF_token_for_actions_and_ends_with_the_logout()
    {
        await using var web = await WebHarness.StartAsync();
        Assert.Equal(
            401,
            (await web.SendAsync(HttpMethod.Post, "/api/login", null, """{"user":"anna","password":"wrong"}""")).Status
        );
        var (status, body, message) = await web.SendAsync(
            HttpMethod.Post,
            "/api/login",
            null,
            """{"user":"anna","password":"secret"}"""
        );
        Assert.Equal(200, status);
        var cookie = message.Headers.GetValues("Set-Cookie").Single();
        Assert.Contains("; HttpOnly; SameSite=Strict", cookie, StringComparison.Ordinal);
        var csrfToken = JsonElement.Parse(body).GetProperty("csrf").GetString()!;
        var cookieHeader = ("Cookie", cookie.Split(';')[0]);

        Assert.Equal(200, (await web.SendAsync(HttpMethod.Get, "/api/me", null, null, cookieHeader)).Status);
        Assert.Equal(
            403,
            (
                await web.SendAsync(
                    HttpMethod.Post,
                    "/api/action",
                    null,
                    """{"action":"pause"}""",
                    cookieHeader,
                    s_csrfHeader
                )
            ).Status
        );
        Assert.Equal(
            200,
            (
                await web.SendAsync(
                    HttpMethod.Post,
                    "/api/action",
                    null,
                    """{"action":"pause"}""",
                    cookieHeader,
                    ("X-Dcp-Csrf", csrfToken)
                )
            ).Status
        );
        Assert.Equal(
            200,
            (
                await web.SendAsync(HttpMethod.Post, "/api/logout", null, "{}", cookieHeader, ("X-Dcp-Csrf", csrfToken))
            ).Status
        );
        Assert.Equal(401, (await web.SendAsync(HttpMethod.Get, "/api/me", null, null, cookieHeader)).Status);
    }

    [Fact]
    public async Task Without_users_every_client_is_a_viewer_and_other_host_names_are_rejected()
    {
        await using var harness = await Dcp.Tests.Admin.PoolerHarness.StartAsync("[web]\nlisten = 127.0.0.1:1");
        var config = harness.Pooler.Host.Registry.Config.Web! with
        {
            ListenAddresses = [new Dcp.Server.Config.BindAddress("127.0.0.1", 0)],
        };
        await using var server = await Dcp.Server.Web.WebServer.StartAsync(harness.Pooler, config, TimeProvider.System);
        using HttpClient client = new() { BaseAddress = new Uri(server.Addresses.Single()) };

        Assert.Contains(
            "\"role\":\"viewer\"",
            await client.GetStringAsync("/api/me", TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        using HttpRequestMessage dnsRebindingRequest = new(HttpMethod.Get, "/api/status");
        dnsRebindingRequest.Headers.Host = "evil.example.com";
        using var response = await client.SendAsync(dnsRebindingRequest, TestContext.Current.CancellationToken);
        Assert.Equal(421, (int)response.StatusCode);
    }

    [Theory]
    [InlineData("=1+1", "'=1+1")]
    [InlineData("+A1", "'+A1")]
    [InlineData("-1+A1", "'-1+A1")]
    [InlineData("@SUM(A1,A2)", "\"'@SUM(A1,A2)\"")]
    [InlineData("a;=1+1", "\"a;=1+1\"")]
    [InlineData("a-b", "a-b")]
    public async Task A_database_name_stays_text_in_the_CSV(string name, string cell)
    {
        await using var web = await WebHarness.StartAsync(extraConfig: "[databases]\n* = host=127.0.0.1 port=1");
        var host = web.Harness.Pooler.Host;
        host.Pools.GetTargets(host.Registry.FindOrCreate(name)!);

        var csv = (await web.GetAsync("/;csv", WebHarness.ViewerToken)).Body;

        Assert.Contains($"\n{cell},BACKEND,", csv, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_response_has_a_strict_Content_Security_Policy()
    {
        await using var web = await WebHarness.StartAsync();
        foreach (
            var path in (string[])
                [
                    "/",
                    "/page.js",
                    "/page.css",
                    "/actions.js",
                    "/tables.js",
                    "/charts.js",
                    "/icon.svg",
                    "/nothing",
                    "/../../etc/passwd",
                    "/metrics",
                ]
        )
        {
            var (_, _, message) = await web.SendAsync(HttpMethod.Get, path);
            Assert.StartsWith(
                "default-src 'none'; script-src 'self';",
                message.Headers.GetValues("Content-Security-Policy").Single(),
                StringComparison.Ordinal
            );
            Assert.Equal("nosniff", message.Headers.GetValues("X-Content-Type-Options").Single());
            Assert.False(message.Headers.Contains("Server"));
        }
    }

    private static (int, string) GetStatusAndBody((int Status, string Body, HttpResponseMessage Message) response) =>
        (response.Status, response.Body);
}
