using System.Net;
using System.Text;
using System.Text.Json;
using Dcp.Server.Web;
using Dcp.Tests.Admin;
using Dcp.Tests.Config;
using Dcp.Tests.Sampling;
using Dcp.Tests.Simulation;
using Microsoft.AspNetCore.Http;

namespace Dcp.Tests.Web;

/// <summary>A pooler's web routes without Kestrel, on a clock that the test moves.</summary>
internal sealed class WebSite : IAsyncDisposable
{
    private readonly TempFolder _folder;
    private readonly WebApplication _application;
    private uint _requestCount;

    private WebSite(TempFolder folder, PoolerHarness harness, LogLines log, bool needsLogin)
    {
        (_folder, Harness, Log) = (folder, harness, log);
        _application = new WebApplication(harness.Pooler, Clock, needsLogin);
    }

    internal PoolerHarness Harness { get; }

    internal LogLines Log { get; }

    internal ManualTime Clock { get; } = new();

    /// <param name="users">Lines of [web]. The user <c>listed</c> has the password <c>from file</c>.</param>
    internal static async Task<WebSite> StartAsync(string users, string sections = "")
    {
        TempFolder folder = new();
        LogLines log = new();
        var config = $"{FormatConfig(folder, users)}\n{sections}";
        var file = folder.Write("dcp.ini", $"{PoolerHarness.BaseConfig}\n{config}");
        var harness = await PoolerHarness.StartAsync(config, configFile: file, logger: log);
        return new WebSite(folder, harness, log, needsLogin: users.Length > 0);
    }

    internal void Reload(string users)
    {
        _folder.Write("dcp.ini", $"{PoolerHarness.BaseConfig}\n{FormatConfig(_folder, users)}");
        Assert.Null(Harness.Pooler.Reload());
    }

    /// <summary>Logs a browser in, and returns the headers that its page sends from then on.</summary>
    internal async Task<HeaderDictionary> LogInAsync(string user, string password)
    {
        var response = await SendAsync("POST /api/login", [], $$"""{"user":"{{user}}","password":"{{password}}"}""");
        Assert.Equal(200, response.Status);
        using var json = JsonDocument.Parse(response.Body);
        return new()
        {
            ["Cookie"] = response.Cookie.Split(';')[0],
            [WebAccess.CsrfHeader] = json.RootElement.GetProperty("csrf").GetString(),
        };
    }

    /// <param name="route">The method and the path.</param>
    /// <param name="onEvent">Runs when a stream has sent its first event. If it stays open, the browser leaves.</param>
    internal async Task<(int Status, string Body, string Cookie, bool WasOpen)> SendAsync(
        string route,
        HeaderDictionary headers,
        string json = "{}",
        Action? onEvent = null
    )
    {
        using CancellationTokenSource disconnect = new();
        await using MemoryStream requestBody = new(Encoding.UTF8.GetBytes(json));
        await using ResponseStream responseBody = new(onEvent);
        DefaultHttpContext context = new() { RequestAborted = disconnect.Token };
        foreach (var header in headers)
            context.Request.Headers.Add(header);
        (context.Request.Method, context.Request.Path) = (route.Split(' ')[0], route.Split(' ')[1]);
        (context.Request.Host, context.Request.ContentType) = (new HostString("localhost"), "application/json");
        (context.Request.Body, context.Response.Body) = (requestBody, responseBody);

        // A second failed login from one address would wait for the clock.
        context.Connection.RemoteIpAddress = new IPAddress(10 + (++_requestCount << 8));
        var pending = _application.ProcessRequestAsync(context);
        var wasOpen = context.Response.ContentType == "text/event-stream" && !pending.IsCompleted;
        if (wasOpen)
            await disconnect.CancelAsync();
        while (!pending.IsCompleted)
        {
            Harness.Transport.Run();
            await Task.Yield();
        }

        await pending;
        var body = Encoding.UTF8.GetString(responseBody.ToArray());
        return (context.Response.StatusCode, body, $"{context.Response.Headers.SetCookie}", wasOpen);
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        _application.Dispose();
        await Harness.DisposeAsync();
        _folder.Dispose();
    }

    private static string FormatConfig(TempFolder folder, string users) =>
        $"auth_file = {folder.Write("users.txt", "\"listed\" \"from file\"")}\n[web]\nlisten = 127.0.0.1:1\n{users}";

    private sealed class ResponseStream(Action? onFlush) : MemoryStream
    {
        public override void Flush() => onFlush?.Invoke();
    }
}
