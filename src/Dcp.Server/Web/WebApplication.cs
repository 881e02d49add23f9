using System.Diagnostics.CodeAnalysis;
using Dcp.Server.Admin;
using Dcp.Server.Web.Export;
using Dcp.Server.Web.Live;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Dcp.Server.Web;

/// <summary>The paths of the web page, with the required rights. Any thread.</summary>
internal sealed class WebApplication : IHttpApplication<HttpContext>, IDisposable
{
    /// <summary>Only dcp's own files, no frames, no guessed content types, and no referrer.</summary>
    private static readonly (string Name, string Value)[] s_headers =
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
    private readonly StatusWriter _status;
    private readonly LiveFeed _feed;
    private readonly History _history;
    private readonly PoolClients _clients;
    private readonly StatementsWriter _statements;
    private readonly StateCausesWriter _stateCauses;
    private readonly FactsWriter _facts;
    private readonly LoginPages _logins;
    private readonly ActionPages _actions;
    private readonly Readiness _readiness;
    private readonly MetricsPage _metrics;

    internal WebApplication(IPoolerControl control, TimeProvider clock, bool needsLogin)
    {
        _control = control;
        _access = new WebAccess(control, clock, needsLogin);
        _status = new StatusWriter(control, clock);
        _feed = new LiveFeed(_status, control.Host.Log, clock);
        _history = new History(control, clock);
        _clients = new PoolClients(control.Host, control.Diagnoses);
        _statements = new StatementsWriter(control.Host);
        _stateCauses = new StateCausesWriter(control.Host, clock);
        _facts = new FactsWriter(control);
        _logins = new LoginPages(_access, control);
        _actions = new ActionPages(control);
        _readiness = new Readiness(control, clock);
        _metrics = new MetricsPage(control, clock);
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public void DisposeContext(HttpContext context, Exception? exception) { }

    [SuppressMessage("Design", "CA1031", Justification = "Whatever one request meets with, the others go on.")]
    public async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            foreach (var (name, value) in s_headers)
                context.Response.Headers[name] = value;
            await AnswerAsync(context);
        }
        catch (BadHttpRequestException exception)
            when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            await Reply.TextAsync(context, exception.StatusCode, "bad request\n");
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // The client has disconnected.
            context.Abort();
        }
        catch (Exception exception)
        {
            _control.Host.Log.InternalError(exception, $"web: request from {WebAccess.AddressOf(context)}");
            if (context.Response.HasStarted)
                context.Abort();
            else
                await Reply.TextAsync(context, StatusCodes.Status500InternalServerError, "internal error\n");
        }
    }

    internal Task StopAsync() => _feed.StopAsync();

    public void Dispose()
    {
        _feed.Dispose();
        _history.Dispose();
        _access.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "/";
        if (path == "/health")
            await _readiness.HealthAsync(context);
        else if (path == "/ready")
            await _readiness.ReadyAsync(context);
        else if (!_access.IsOwnHost(context.Request.Host))
            await Reply.TextAsync(context, StatusCodes.Status421MisdirectedRequest, "unrecognized Host header\n");
        else if (HttpMethods.IsPost(context.Request.Method))
            await PostAsync(context, path);
        else if (HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method))
            await GetAsync(context, path);
        else
            await Reply.TextAsync(context, StatusCodes.Status405MethodNotAllowed, "only GET and POST are allowed\n");
    }

    private async Task GetAsync(HttpContext context, string path)
    {
        if (WebAssets.Find(path) is { } asset)
        {
            await Reply.BytesAsync(context, asset.Type, asset.Content);
            return;
        }

        Func<HttpContext, WebIdentity, Task>? page = path switch
        {
            "/metrics" => _metrics.AnswerAsync,
            "/api/status" => (request, _) => Reply.BytesAsync(request, Reply.Json, _status.Write()),
            "/api/events" => (request, identity) => _feed.ServeAsync(request, () => _access.MayStay(identity)),
            "/api/history" => (request, _) => Reply.BytesAsync(request, Reply.Json, _history.Write()),
            "/api/clients" => (request, _) => _clients.AnswerAsync(request),
            "/api/statements" => (request, _) => _statements.AnswerAsync(request),
            "/api/state-causes" => (request, _) => Reply.BytesAsync(request, Reply.Json, _stateCauses.Write()),
            "/api/facts" => (request, _) => Reply.BytesAsync(request, Reply.Json, _facts.Write()),
            "/api/me" => LoginPages.MeAsync,
            _ when path.EndsWith(";csv", StringComparison.Ordinal) => (request, _) =>
                HaproxyCsv.AnswerAsync(request, _control),
            _ => null,
        };
        if (page is null)
        {
            await Reply.TextAsync(context, StatusCodes.Status404NotFound, "no such page\n");
            return;
        }

        if (await _access.IdentifyAsync(context) is { } identity)
        {
            await page(context, identity);
            return;
        }

        // A browser's own password dialog would store the password and send it with every request. So only programs get
        // this header.
        if (!path.StartsWith("/api/", StringComparison.Ordinal))
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"dcp\", charset=\"UTF-8\"";
        await Reply.TextAsync(context, StatusCodes.Status401Unauthorized, "authentication required\n");
    }

    private async Task PostAsync(HttpContext context, string path)
    {
        if (path == "/api/login")
        {
            await _logins.LogInAsync(context);
            return;
        }

        if (path is not ("/api/logout" or "/api/action"))
            await Reply.TextAsync(context, StatusCodes.Status404NotFound, "no such page\n");
        else if (await _access.IdentifyAsync(context) is not { } identity)
            await Reply.TextAsync(context, StatusCodes.Status401Unauthorized, "authentication required\n");
        else if (!WebAccess.IsOwnRequest(context, identity))
            await Reply.TextAsync(
                context,
                StatusCodes.Status403Forbidden,
                $"the {WebAccess.CsrfHeader} header is missing or invalid\n"
            );
        else if (path == "/api/logout")
            await _logins.LogOutAsync(context, identity);
        else
            await _actions.AnswerAsync(context, identity);
    }
}
