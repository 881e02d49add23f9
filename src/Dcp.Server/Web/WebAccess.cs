using System.Net;
using System.Text;
using Dcp.Server.Admin;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>
/// Identifies the user of a request by a session cookie, a token (<c>Authorization: Bearer</c>), or name and password
/// (<c>Basic</c>). Each failure from an address delays the response to its next failure. Any thread.
/// </summary>
/// <param name="needsLogin">The server was started with users, perhaps on public addresses. So it keeps requiring a
/// login, even if a reload has just removed the users.</param>
internal sealed class WebAccess(IPoolerControl control, TimeProvider clock, bool needsLogin) : IDisposable
{
    internal const string CsrfHeader = "X-Dcp-Csrf";
    internal const string LostLoginHeader = "X-Dcp-Lost-Login";

    private readonly LoginPenalty _loginPenalty = new(clock);
    private readonly WebPasswords _passwords = new();

    internal WebSessions Sessions { get; } = new(clock);

    private DcpConfig Config => control.Host.Registry.Config;

    /// <summary>Null if the user has no access. Without a required login, all users have read-only access.</summary>
    internal async Task<WebIdentity?> IdentifyAsync(HttpContext context)
    {
        var config = Config;

        // Without users, an Authorization header can only be meant for a proxy in front.
        if (!needsLogin && WebLogin.Anonymous.IsValidIn(config))
            return WebIdentity.Anonymous;
        if (GetSessionId(context) is { } id && Sessions.Find(id, config) is { } session)
            return WebIdentity.From(session.Login, session);
        string? header = context.Request.Headers.Authorization;
        if (string.IsNullOrEmpty(header))
            return null;
        if (await AuthenticateAsync(config, header, context.RequestAborted) is { } user)
            return WebIdentity.From(WebLogin.From(config, user), null);
        await OnLoginFailedAsync(context, "token or password");
        return null;
    }

    /// <summary>Says why a browser's cookie is no longer valid, for its login form. Null if it has none.</summary>
    internal static string? DescribeLostLogin(HttpContext context) =>
        GetSessionId(context) is not { Length: > 0 } id ? null
        : id.StartsWith(ProcessKey.Value, StringComparison.Ordinal)
            ? "Your login has expired, or a reload has changed your user or [web]."
        : "Your login has ended, because dcp has restarted, or this address now leads to another node.";

    /// <summary>The user would still have access now. For long-running responses.</summary>
    internal bool IsStillAuthorized(WebIdentity identity) =>
        identity.Session is { } session
            ? Sessions.Find(session.Id, Config) is not null
            : identity.Login.IsValidIn(Config);

    /// <summary>Logs a browser in; null for a wrong name or password.</summary>
    internal async Task<WebSession?> LogInAsync(HttpContext context, string name, string password)
    {
        var config = Config;
        if (await _passwords.AuthenticateAsync(config, name, password, context.RequestAborted) is { } user)
        {
            control.Host.Log.Note($"web: {name} logged in from {GetClientAddress(context)}");
            return Sessions.Create(WebLogin.From(config, user));
        }

        // An unknown name may be a password in the wrong field.
        var isKnown =
            config.Web?.Users.Any(configuredUser => !configuredUser.IsToken && configuredUser.Name == name) == true;
        await OnLoginFailedAsync(context, "password", isKnown ? $" for {name}" : " for an unknown user");
        return null;
    }

    /// <summary>
    /// The action comes from dcp's own page, or from a program that identifies itself with each request. A
    /// page of another origin cannot send the header, because dcp allows no CORS preflight. Origin is not compared with
    /// Host, which a proxy changes.
    /// </summary>
    internal static bool PassesCsrfCheck(HttpContext context, WebIdentity identity)
    {
        var headers = context.Request.Headers;
        string? fetchSite = headers["Sec-Fetch-Site"];
        if (fetchSite is not (null or "" or "same-origin" or "none"))
            return false;
        return identity.Session is { } session
            ? System.Security.Cryptography.CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes(session.CsrfToken),
                Encoding.UTF8.GetBytes(headers[CsrfHeader].ToString())
            )
            : headers[CsrfHeader].Count > 0;
    }

    /// <summary>
    /// The request names one of dcp's own hosts. Without a login, this prevents a page of another site from reading
    /// responses after its name was changed to this address (DNS rebinding).
    /// </summary>
    internal bool IsAllowedHost(HostString host) =>
        needsLogin
        || IPAddress.TryParse(host.Host.Trim('[', ']'), out _)
        || host.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || host.Host.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Cookies do not distinguish ports, and two dcp processes on one host must not log each other out.
    /// </summary>
    internal static string CookieName(HttpContext context) => $"dcp_session_{context.Connection.LocalPort}";

    internal static string GetClientAddress(HttpContext context) =>
        context.Connection.RemoteIpAddress?.ToString() ?? "unix";

    public void Dispose() => _passwords.Dispose();

    private static string? GetSessionId(HttpContext context) => context.Request.Cookies[CookieName(context)];

    private async Task<WebUser?> AuthenticateAsync(DcpConfig config, string header, CancellationToken cancellation)
    {
        var spaceIndex = header.IndexOf(' ', StringComparison.Ordinal);
        if (spaceIndex < 0)
            return null;
        var (scheme, value) = (header[..spaceIndex], header[(spaceIndex + 1)..].Trim());
        if (scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
            return value.Length <= WebPasswords.MaxPasswordLength
                ? config.Web?.Users.FirstOrDefault(user => user.IsToken && WebToken.Matches(user.Secret!.Text!, value))
                : null;
        if (!scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) || DecodeBase64(value) is not { } credentials)
            return null;
        var colon = credentials.IndexOf(':', StringComparison.Ordinal);
        return colon < 0
            ? null
            : await _passwords.AuthenticateAsync(
                config,
                credentials[..colon],
                credentials[(colon + 1)..],
                cancellation
            );
    }

    private static string? DecodeBase64(string base64)
    {
        var bytes = new byte[base64.Length];
        return Convert.TryFromBase64String(base64, bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length)
            : null;
    }

    private async Task OnLoginFailedAsync(HttpContext context, string credentialKind, string userText = "")
    {
        control.Host.Log.Warn($"web: wrong {credentialKind} from {GetClientAddress(context)}{userText}");
        var delay = _loginPenalty.RecordFailure(context.Connection.RemoteIpAddress ?? IPAddress.None);
        if (delay > TimeSpan.Zero)
            await Task.Delay(delay, clock, context.RequestAborted);
    }
}
