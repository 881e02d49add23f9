using System.Diagnostics.CodeAnalysis;
using Dcp.Server.Admin;
using Dcp.Server.Web.Dashboard;
using Dcp.Server.Web.Exporters;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Dcp.Server.Web;

/// <summary>Routes the web server's requests, and checks their authorization. Any thread.</summary>
internal sealed class WebApplication : IHttpApplication<HttpContext>, IDisposable
{
    /// <summary>Only dcp's own files, no frames, no guessed content types, and no referrer.</summary>
    private static readonly (string Name, string Value)[] s_securityHeaders =
    [
        (
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
                + "form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
        ),
        ("X-Content-Type-Options", "nosniff"),
        ("X-Frame-Options", "DENY"),
        ("Referrer-Policy", "no-referrer"),
        ("Cross-Origin-Opener-Policy", "same-origin"),
        ("Cross-Origin-Resource-Policy", "same-origin"),
        ("Cache-Control", "no-store"),
    ];

    private readonly IPoolerControl _control;
    private readonly WebAccess _access;
    private readonly StatusWriter _statusWriter;
    private readonly LiveFeed _liveFeed;
    private readonly DashboardHistory _history;
    private readonly PoolClients _poolClients;
    private readonly ReportEndpoints _reportEndpoints;
    private readonly LoginEndpoints _loginEndpoints;
    private readonly ActionEndpoints _actionEndpoints;
    private readonly HealthEndpoints _healthEndpoints;
    private readonly PrometheusEndpoint _metricsEndpoint;

    internal WebApplication(IPoolerControl control, TimeProvider clock, bool needsLogin)
    {
        _control = control;
        _access = new WebAccess(control, clock, needsLogin);
        _statusWriter = new StatusWriter(control, clock);
        _liveFeed = new LiveFeed(_statusWriter, control.Host.Log, clock);
        _history = new DashboardHistory(control, clock);
        _poolClients = new PoolClients(control.Host, control.Diagnostics);
        _reportEndpoints = new ReportEndpoints(control, clock);
        _loginEndpoints = new LoginEndpoints(_access, control);
        _actionEndpoints = new ActionEndpoints(control);
        _healthEndpoints = new HealthEndpoints(control);
        _metricsEndpoint = new PrometheusEndpoint(control, clock);
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public void DisposeContext(HttpContext context, Exception? exception) { }

    [SuppressMessage("Design", "CA1031", Justification = "Whatever one request meets with, the others go on.")]
    public async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            foreach (var (name, value) in s_securityHeaders)
                context.Response.Headers[name] = value;
            await RouteAsync(context);
        }
        catch (BadHttpRequestException exception)
            when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            await HttpReply.WriteTextAsync(context, exception.StatusCode, "bad request\n");
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // The client has disconnected.
            context.Abort();
        }
        catch (Exception exception)
        {
            _control.Host.Log.InternalError(exception, $"web: request from {WebAccess.GetClientAddress(context)}");
            if (context.Response.HasStarted)
                context.Abort();
            else
                await HttpReply.WriteTextAsync(context, StatusCodes.Status500InternalServerError, "internal error\n");
        }
    }

    internal Task StopAsync() => _liveFeed.StopAsync();

    public void Dispose()
    {
        _liveFeed.Dispose();
        _history.Dispose();
        _access.Dispose();
    }

    private async Task RouteAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "/";
        if (path == "/health")
            await _healthEndpoints.HealthAsync(context);
        else if (path == "/ready")
            await _healthEndpoints.ReadyAsync(context);
        else if (!_access.IsAllowedHost(context.Request.Host))
            await HttpReply.WriteTextAsync(
                context,
                StatusCodes.Status421MisdirectedRequest,
                "unrecognized Host header\n"
            );
        else if (HttpMethods.IsPost(context.Request.Method))
            await HandlePostAsync(context, path);
        else if (HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method))
            await HandleGetAsync(context, path);
        else
            await HttpReply.WriteTextAsync(
                context,
                StatusCodes.Status405MethodNotAllowed,
                "only GET and POST are allowed\n"
            );
    }

    private async Task HandleGetAsync(HttpContext context, string path)
    {
        if (WebAssets.Find(path) is { } asset)
        {
            await HttpReply.WriteBytesAsync(context, asset.Type, asset.Content);
            return;
        }

        Func<HttpContext, WebIdentity, Task>? handler = path switch
        {
            "/metrics" => _metricsEndpoint.HandleAsync,
            "/api/status" => (httpContext, _) =>
                HttpReply.WriteBytesAsync(httpContext, HttpReply.JsonContentType, _statusWriter.Write()),
            "/api/events" => (httpContext, identity) =>
                _liveFeed.ServeAsync(httpContext, () => _access.IsStillAuthorized(identity)),
            "/api/history" => (httpContext, _) =>
                HttpReply.WriteBytesAsync(httpContext, HttpReply.JsonContentType, _history.Write()),
            "/api/clients" => (httpContext, _) => _poolClients.HandleAsync(httpContext),
            "/api/statements" => (httpContext, _) => _reportEndpoints.GetStatementsAsync(httpContext),
            "/api/state-causes" => (httpContext, _) => _reportEndpoints.GetStateCausesAsync(httpContext),
            "/api/advice" => (httpContext, _) => _reportEndpoints.GetAdviceAsync(httpContext),
            "/api/facts" => (httpContext, _) => _reportEndpoints.GetFactsAsync(httpContext),
            "/api/me" => LoginEndpoints.GetCurrentUserAsync,
            _ when path.EndsWith(";csv", StringComparison.Ordinal) => (httpContext, _) =>
                HaproxyCsv.HandleAsync(httpContext, _control),
            _ => null,
        };
        if (handler is null)
        {
            await HttpReply.WriteTextAsync(context, StatusCodes.Status404NotFound, "no such page\n");
            return;
        }

        if (await _access.IdentifyAsync(context) is { } identity)
        {
            await handler(context, identity);
            return;
        }

        // A browser's own password dialog would store the password and send it with every request. So only programs get
        // this header.
        if (!path.StartsWith("/api/", StringComparison.Ordinal))
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"dcp\", charset=\"UTF-8\"";
        await HttpReply.WriteTextAsync(context, StatusCodes.Status401Unauthorized, "authentication required\n");
    }

    private async Task HandlePostAsync(HttpContext context, string path)
    {
        if (path == "/api/login")
        {
            await _loginEndpoints.LogInAsync(context);
            return;
        }

        if (path is not ("/api/logout" or "/api/action"))
            await HttpReply.WriteTextAsync(context, StatusCodes.Status404NotFound, "no such page\n");
        else if (await _access.IdentifyAsync(context) is not { } identity)
            await HttpReply.WriteTextAsync(context, StatusCodes.Status401Unauthorized, "authentication required\n");
        else if (!WebAccess.PassesCsrfCheck(context, identity))
            await HttpReply.WriteTextAsync(
                context,
                StatusCodes.Status403Forbidden,
                $"the {WebAccess.CsrfHeader} header is missing or invalid\n"
            );
        else if (path == "/api/logout")
            await _loginEndpoints.LogOutAsync(context, identity);
        else
            await _actionEndpoints.HandleAsync(context, identity);
    }
}
