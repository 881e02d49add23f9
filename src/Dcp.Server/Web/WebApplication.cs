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
    private const string LoginPath = "/api/login";

    /// <summary>Stands for every path that ends with <c>;csv</c>, as in HAProxy.</summary>
    private const string CsvPath = "/;csv";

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

    /// <summary>Balancers call these with any method and host name, and without a login.</summary>
    private static readonly Dictionary<string, Func<HealthEndpoints, HttpContext, Task>> s_probes = new()
    {
        ["/health"] = (endpoints, context) => endpoints.HealthAsync(context),
        ["/ready"] = (endpoints, context) => endpoints.ReadyAsync(context),
    };

    private static readonly Dictionary<string, Handler> s_getHandlers = new()
    {
        ["/metrics"] = (app, context, identity) => app._metricsEndpoint.HandleAsync(context, identity),
        ["/api/status"] = (app, context, _) =>
            HttpReply.WriteBytesAsync(context, HttpReply.JsonContentType, app._statusWriter.Write()),
        ["/api/events"] = (app, context, identity) =>
            app._liveFeed.ServeAsync(context, () => app._access.IsStillAuthorized(identity)),
        ["/api/history"] = (app, context, _) =>
            HttpReply.WriteBytesAsync(context, HttpReply.JsonContentType, app._history.Write()),
        ["/api/clients"] = (app, context, _) => app._poolClients.HandleAsync(context),
        ["/api/statements"] = (app, context, _) => app._reportEndpoints.GetStatementsAsync(context),
        ["/api/state-causes"] = (app, context, _) => app._reportEndpoints.GetStateCausesAsync(context),
        ["/api/advice"] = (app, context, _) => app._reportEndpoints.GetAdviceAsync(context),
        ["/api/facts"] = (app, context, _) => app._reportEndpoints.GetFactsAsync(context),
        ["/api/me"] = (_, context, identity) => LoginEndpoints.GetCurrentUserAsync(context, identity),
        [CsvPath] = (app, context, _) => HaproxyCsv.HandleAsync(context, app._control),
    };

    private static readonly Dictionary<string, Handler> s_postHandlers = new()
    {
        ["/api/logout"] = (app, context, identity) => app._loginEndpoints.LogOutAsync(context, identity),
        ["/api/action"] = (app, context, identity) => app._actionEndpoints.HandleAsync(context, identity),
    };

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
        SqlVisibility sql = new(control, needsLogin);
        _statusWriter = new StatusWriter(control, sql, clock);
        _liveFeed = new LiveFeed(_statusWriter, control.Host.Log, clock);
        _history = new DashboardHistory(control, clock);
        _poolClients = new PoolClients(control.Host, control.Diagnostics, sql);
        _reportEndpoints = new ReportEndpoints(control, sql, clock);
        _loginEndpoints = new LoginEndpoints(_access, control);
        _actionEndpoints = new ActionEndpoints(control);
        _healthEndpoints = new HealthEndpoints(control);
        _metricsEndpoint = new PrometheusEndpoint(control, clock);
    }

    private delegate Task Handler(WebApplication application, HttpContext context, WebIdentity identity);

    /// <summary>Each route's method and path, such as <c>GET /metrics</c>.</summary>
    internal static IEnumerable<string> Routes =>
        [
            .. s_probes.Keys.Concat(WebAssets.Paths).Concat(s_getHandlers.Keys).Select(path => $"GET {path}"),
            .. s_postHandlers.Keys.Append(LoginPath).Select(path => $"POST {path}"),
        ];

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
        if (s_probes.TryGetValue(path, out var probe))
            await probe(_healthEndpoints, context);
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

        if (
            !s_getHandlers.TryGetValue(
                path.EndsWith(";csv", StringComparison.Ordinal) ? CsvPath : path,
                out var handler
            )
        )
        {
            await HttpReply.WriteTextAsync(context, StatusCodes.Status404NotFound, "no such page\n");
            return;
        }

        if (await _access.IdentifyAsync(context) is { } identity)
        {
            await handler(this, context, identity);
            return;
        }

        // A browser's own password dialog would store the password and send it with every request. So only programs get
        // this header.
        if (!path.StartsWith("/api/", StringComparison.Ordinal))
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"dcp\", charset=\"UTF-8\"";
        else if (WebAccess.DescribeLostLogin(context) is { } reason)
            context.Response.Headers[WebAccess.LostLoginHeader] = reason;
        await HttpReply.WriteTextAsync(context, StatusCodes.Status401Unauthorized, "authentication required\n");
    }

    private async Task HandlePostAsync(HttpContext context, string path)
    {
        if (path == LoginPath)
        {
            await _loginEndpoints.LogInAsync(context);
            return;
        }

        if (!s_postHandlers.TryGetValue(path, out var handler))
            await HttpReply.WriteTextAsync(context, StatusCodes.Status404NotFound, "no such page\n");
        else if (await _access.IdentifyAsync(context) is not { } identity)
            await HttpReply.WriteTextAsync(context, StatusCodes.Status401Unauthorized, "authentication required\n");
        else if (!WebAccess.PassesCsrfCheck(context, identity))
            await HttpReply.WriteTextAsync(
                context,
                StatusCodes.Status403Forbidden,
                $"the {WebAccess.CsrfHeader} header is missing or invalid\n"
            );
        else
            await handler(this, context, identity);
    }
}
