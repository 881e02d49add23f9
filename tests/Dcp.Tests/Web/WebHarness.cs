using System.Net.Http.Headers;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Web;
using Dcp.Tests.Admin;

namespace Dcp.Tests.Web;

/// <summary>An in-memory pooler whose web server listens on a real socket.</summary>
internal sealed class WebHarness : IAsyncDisposable
{
    internal const string ViewerToken = "0123456789abcdef-viewer";
    internal const string OperatorToken = "0123456789abcdef-operator";

    private WebHarness(PoolerHarness harness, WebServer server)
    {
        Harness = harness;
        Server = server;
        Client = new HttpClient(new SocketsHttpHandler { UseCookies = false, AllowAutoRedirect = false })
        {
            BaseAddress = new Uri(server.Addresses.Single()),
        };
    }

    internal PoolerHarness Harness { get; }

    internal WebServer Server { get; }

    internal HttpClient Client { get; }

    internal bool AdvancesDuringPause { get; set; }

    internal static async Task<WebHarness> StartAsync(
        string webUsers = "user anna = operator secret\nuser ben = viewer other\n",
        string extraConfig = ""
    )
    {
        var harness = await PoolerHarness.StartAsync(
            $"{extraConfig}\n[web]\nlisten = 127.0.0.1:1\ntoken look = viewer {ViewerToken}\ntoken act = operator {OperatorToken}\n{webUsers}"
        );
        var config = harness.Pooler.Host.Registry.Config.Web! with
        {
            ListenAddresses = [new BindAddress("127.0.0.1", 0)],
        };
        return new WebHarness(harness, await WebServer.StartAsync(harness.Pooler, config, TimeProvider.System));
    }

    internal async Task<(int Status, string Body, HttpResponseMessage Message)> SendAsync(
        HttpMethod method,
        string path,
        AuthenticationHeaderValue? authorization = null,
        string? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using HttpRequestMessage request = new(method, path);
        request.Headers.Authorization = authorization;
        if (body is not null)
            request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        var pending = Client.SendAsync(request, TestContext.Current.CancellationToken);

        // An action runs on a simulated reactor, where only a pause waits for the clock.
        while (path == "/api/action" && !pending.IsCompleted)
        {
            Harness.Transport.Run();
            var host = Harness.Pooler.Host;
            if (
                AdvancesDuringPause
                && (host.Pools.IsAllPaused || host.Registry.Databases.Any(database => database.IsPaused))
            )
                Harness.Transport.Advance(TimeSpan.FromMilliseconds(10));
            await Task.Yield();
        }

        var response = await pending;
        return (
            (int)response.StatusCode,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            response
        );
    }

    internal Task<(int Status, string Body, HttpResponseMessage Message)> GetAsync(
        string path,
        string token = ViewerToken,
        params (string Name, string Value)[] headers
    ) => SendAsync(HttpMethod.Get, path, new AuthenticationHeaderValue("Bearer", token), null, headers);

    internal static AuthenticationHeaderValue BasicAuth(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Server.DisposeAsync();
        await Harness.DisposeAsync();
    }
}
