using Dcp.Server.Web;
using Dcp.Wire.Authentication;
using Microsoft.AspNetCore.Http;

namespace Dcp.Tests.Web;

/// <summary>
/// The routes and actions that each kind of login may use. The rows come from dcp's own tables, so a new route or
/// action fails here until it has a decision.
/// </summary>
public sealed class WebRightsTests
{
    private static readonly string s_users = $"""
        user anna = operator secret
        user ben = viewer other
        user listed = viewer
        user unlisted = operator
        user md5 = viewer {Md5Password.Hash("md5", "hashed"u8)}
        user empty = viewer {Md5Password.Hash("empty", [])}
        user scram = viewer {ScramVerifier.Create("salted"u8, 16)}
        token act = operator {WebHarness.OperatorToken}
        token look = viewer {WebHarness.ViewerToken}
        """;

    private const string Files = """
        / /page.css /page.js /actions.js /tables.js /problems.js /units.js /charts.js /clients.js /statements.js
        /costs.js /advice.js /applications.js /reach.js /icon.svg
        """;

    private const string Reports = """
        /metrics /;csv /stats;csv /api/status /api/events /api/history /api/clients /api/statements /api/state-causes
        /api/advice /api/facts /api/me
        """;

    private static readonly Dictionary<string, (Right Right, Func<WebSite, Task<HeaderDictionary>> LogIn)> s_logins =
        new()
        {
            ["no credentials"] = (Right.None, Header("Accept", "*/*")),
            ["invented cookie"] = (Right.None, Header("Cookie", "dcp_session_0=x")),
            ["wrong token"] = (Right.None, Bearer("0123456789abcdef-wrong")),
            ["password as a token"] = (Right.None, Bearer("secret")),
            ["token as a password"] = (Right.None, Basic("act", WebHarness.OperatorToken)),
            ["wrong password"] = (Right.None, Basic("anna", "other")),
            ["wrong password for an MD5 hash"] = (Right.None, Basic("md5", "other")),
            ["wrong password for a SCRAM secret"] = (Right.None, Basic("scram", "other")),
            ["unknown user"] = (Right.None, Basic("nobody", "secret")),
            ["user without a password"] = (Right.None, Basic("unlisted", "")),
            ["empty password"] = (Right.None, Basic("empty", "")),
            ["malformed password"] = (Right.None, Header("Authorization", "Basic not-base64")),
            ["password without a user"] = (Right.None, Header("Authorization", "Basic c2VjcmV0")),
            ["password in another scheme"] = (Right.None, Header("Authorization", "Digest YW5uYTpzZWNyZXQ=")),
            ["token without a scheme"] = (Right.None, Header("Authorization", WebHarness.OperatorToken)),
            ["session after its logout"] = (
                Right.None,
                Session((site, own) => site.SendAsync("POST /api/logout", own))
            ),
            ["expired session"] = (Right.None, SessionAfter(site => site.Clock.Advance(8 * 3600))),
            ["session of a removed user"] = (Right.None, SessionAfterEdit("user anna", "user carl")),
            ["session of a demoted user"] = (Right.None, SessionAfterEdit("operator secret", "viewer secret")),
            ["session with an old password"] = (Right.None, SessionAfterEdit("operator secret", "operator changed")),
            ["viewer's token"] = (Right.View, Bearer(WebHarness.ViewerToken)),
            ["viewer's password"] = (Right.View, Basic("ben", "other")),
            ["viewer's password in auth_file"] = (Right.View, Basic("listed", "from file")),
            ["viewer's password as an MD5 hash"] = (Right.View, Basic("md5", "hashed")),
            ["viewer's password as a SCRAM secret"] = (Right.View, Basic("scram", "salted")),
            ["viewer's session"] = (Right.View, site => site.LogInAsync("ben", "other")),
            ["operator's token"] = (Right.Operate, Bearer(WebHarness.OperatorToken)),
            ["operator's password"] = (Right.Operate, Basic("anna", "secret")),
            ["operator's session"] = (Right.Operate, site => site.LogInAsync("anna", "secret")),
            ["session after another user's change"] = (Right.Operate, SessionAfterEdit("user listed", "user carl")),
        };

    /// <summary>The right that each route needs, in an order in which all requests succeed.</summary>
    private static readonly Decision[] s_decisions =
    [
        new("GET /health", Right.None),
        new("GET /ready", Right.None),
        .. Files.Split([' ', '\n']).Select(path => new Decision($"GET {path}", Right.None)),
        new("POST /api/login", Right.None, """{"user":"ben","password":"guess"}""", Status: 401),
        .. Reports.Split([' ', '\n']).Select(path => new Decision($"GET {path}", Right.View)),
        new("HEAD /api/status", Right.View),
        Action("pause", Right.Operate, "list"),
        Action("resume", Right.Operate, "list"),
        Action("reconnect", Right.Operate, "list"),
        Action("disable", Right.Operate, "list"),
        Action("enable", Right.Operate, "list"),
        Action("kill", Right.Operate, "list"),
        Action("kill-client", Right.Operate, "999999999") with
        {
            Status = 409,
        },
        Action("drain", Right.Operate, "list/10.0.0.2"),
        Action("maint", Right.Operate, "list/10.0.0.2"),
        Action("ready", Right.Operate, "list/10.0.0.2"),
        Action("weight", Right.Operate, "list/10.0.0.2"),
        Action("reload", Right.Operate, ""),
        new("POST /api/logout", Right.View),
    ];

    /// <summary>Each right includes those before it.</summary>
    private enum Right
    {
        None,
        View,
        Operate,
    }

    public static TheoryData<string> Logins => [.. s_logins.Keys];

    [Fact]
    public void Every_route_and_action_has_a_decision()
    {
        Assert.Empty(WebApplication.Routes.Except(s_decisions.Select(decision => decision.Route)));
        Assert.Empty(ActionEndpoints.Names.Except(s_decisions.Select(decision => decision.Action)));
    }

    [Theory]
    [MemberData(nameof(Logins))]
    public async Task A_login_can_use_only_the_routes_and_actions_of_its_right(string login)
    {
        await using var site = await WebSite.StartAsync(s_users);
        var (right, logIn) = s_logins[login];

        await AssertRightAsync(site, await logIn(site), right);
    }

    [Fact]
    public async Task Without_users_all_clients_can_view_and_none_can_act()
    {
        await using var site = await WebSite.StartAsync(users: "");

        await AssertRightAsync(site, await Basic("anna", "secret")(site), Right.View);
    }

    [Fact]
    public async Task A_reload_that_adds_users_ends_anonymous_access_at_once()
    {
        await using var site = await WebSite.StartAsync(users: "");
        site.Reload(s_users);

        await AssertRightAsync(site, [], Right.None);
    }

    [Fact]
    public async Task Each_request_extends_a_session_by_eight_hours()
    {
        await using var site = await WebSite.StartAsync(s_users);
        var session = await site.LogInAsync("anna", "secret");

        foreach (var (idleSeconds, status) in new[] { (28_799, 200), (28_799, 200), (28_800, 401) })
        {
            site.Clock.Advance(idleSeconds);
            Assert.Equal(status, (await site.SendAsync("GET /api/me", session)).Status);
        }
    }

    [Fact]
    public async Task A_refused_session_stays_ended_when_its_user_returns()
    {
        await using var site = await WebSite.StartAsync(s_users);
        var session = await SessionAfterEdit("user anna", "user carl")(site);
        Assert.Equal(401, (await site.SendAsync("GET /api/me", session)).Status);

        site.Reload(s_users);

        Assert.Equal(401, (await site.SendAsync("GET /api/me", session)).Status);
    }

    [Theory]
    [InlineData("operator's session", "anna", false)]
    [InlineData("operator's session", "ben", true)]
    [InlineData("viewer's token", "look", false)]
    [InlineData("viewer's token", "ben", true)]
    public async Task An_event_stream_ends_with_its_user(string login, string removedUser, bool staysOpen)
    {
        await using var site = await WebSite.StartAsync(s_users);
        var headers = await s_logins[login].LogIn(site);

        var response = await site.SendAsync("GET /api/events", headers, onEvent: () =>
            Edit(site, $" {removedUser} =", " carl =")
        );

        Assert.Equal((200, staysOpen), (response.Status, response.WasOpen));
    }

    [Fact]
    public async Task An_event_stream_ends_with_its_session_s_logout()
    {
        await using var site = await WebSite.StartAsync(s_users);
        var session = await site.LogInAsync("anna", "secret");
        Task? logout = null;

        var response = await site.SendAsync("GET /api/events", session, onEvent: () =>
            logout = site.SendAsync("POST /api/logout", session)
        );

        await logout!;
        Assert.Equal((200, false), (response.Status, response.WasOpen));
    }

    [Fact]
    public async Task The_advice_hides_an_entry_s_SQL_from_an_operator()
    {
        await using var site = await WebSite.StartAsync(
            s_users,
            "[pgbouncer]\nobserve_traffic = 1\n[databases]\nshop = host=10.0.0.1 user=app connect_query='SET a=hush'"
        );
        site.Harness.Connect("app", "shop").Query("SELECT 1");

        var advice = (await site.SendAsync("GET /api/advice", await site.LogInAsync("anna", "secret"))).Body;

        Assert.Contains("shop = host=10.0.0.1", advice, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", advice, StringComparison.Ordinal);
    }

    private static async Task AssertRightAsync(WebSite site, HeaderDictionary headers, Right right)
    {
        foreach (var decision in s_decisions)
        {
            var response = await site.SendAsync(decision.Route, headers, decision.Json);
            var (status, refusal) =
                right >= decision.Right ? (decision.Status, null)
                : right == Right.None ? (401, "authentication required\n")
                : (403, """{"ok":false,"message":"this action requires the operator role"}""");
            Assert.True(response.Status == status, $"{decision}: {response.Status} {response.Body}");
            if (refusal is not null && !decision.Route.StartsWith("HEAD", StringComparison.Ordinal))
                Assert.Equal(refusal, response.Body);
        }

        Assert.Equal(right == Right.Operate ? 1 : 0, site.Log.Count("state set to maint"));
    }

    private static Decision Action(string action, Right right, string name) =>
        new("POST /api/action", right, $$"""{"action":"{{action}}","name":"{{name}}","value":"2"}""", action);

    private static Func<WebSite, Task<HeaderDictionary>> Header(string name, string value) =>
        _ => Task.FromResult(new HeaderDictionary { [name] = value, [WebAccess.CsrfHeader] = "1" });

    private static Func<WebSite, Task<HeaderDictionary>> Bearer(string token) =>
        Header("Authorization", $"Bearer {token}");

    private static Func<WebSite, Task<HeaderDictionary>> Basic(string user, string password) =>
        Header("Authorization", $"{WebHarness.BasicAuth(user, password)}");

    /// <summary>Logs the operator anna in, and then runs a step.</summary>
    private static Func<WebSite, Task<HeaderDictionary>> Session(Func<WebSite, HeaderDictionary, Task> step) =>
        async site =>
        {
            var session = await site.LogInAsync("anna", "secret");
            await step(site, session);
            return session;
        };

    private static Func<WebSite, Task<HeaderDictionary>> SessionAfter(Action<WebSite> step) =>
        Session(
            (site, _) =>
            {
                step(site);
                return Task.CompletedTask;
            }
        );

    private static Func<WebSite, Task<HeaderDictionary>> SessionAfterEdit(string oldText, string newText) =>
        SessionAfter(site => Edit(site, oldText, newText));

    private static void Edit(WebSite site, string oldText, string newText) =>
        site.Reload(s_users.Replace(oldText, newText, StringComparison.Ordinal));

    /// <param name="Status">The status if the login has the right.</param>
    private sealed record Decision(string Route, Right Right, string Json = "{}", string Action = "", int Status = 200);
}
