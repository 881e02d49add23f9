using Dcp.Server.Admin;
using Dcp.Server.Config;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>Login and logout for browsers, and the present user's name.</summary>
internal sealed class LoginEndpoints(WebAccess access, IPoolerControl control)
{
    internal async Task LogInAsync(HttpContext context)
    {
        if (await HttpReply.ReadBodyAsync(context) is not { } body)
            return;
        var session = await access.LogInAsync(
            context,
            body.GetValueOrDefault("user", ""),
            body.GetValueOrDefault("password", "")
        );
        if (session is null)
        {
            await HttpReply.WriteJsonMessageAsync(context, StatusCodes.Status401Unauthorized, "wrong user or password");
            return;
        }

        context.Response.Headers.SetCookie = FormatCookie(context, session.Id);
        await GetCurrentUserAsync(context, WebIdentity.From(session.Login, session));
    }

    internal Task LogOutAsync(HttpContext context, WebIdentity identity)
    {
        if (identity.Session is { } session)
        {
            access.Sessions.Remove(session);
            control.Host.Log.Note($"web: {identity.Name} logged out");
        }

        context.Response.Headers.SetCookie = FormatCookie(context, "") + "; Max-Age=0";
        return HttpReply.WriteJsonMessageAsync(context, StatusCodes.Status200OK, "logged out");
    }

    internal static Task GetCurrentUserAsync(HttpContext context, WebIdentity identity) =>
        HttpReply.WriteObjectAsync(context, json =>
        {
            json.WriteString("name", identity.Name);
            json.WriteString("role", identity.Role.ToLabel());
            json.WriteString("csrf", identity.Session?.CsrfToken);
        });

    private static string FormatCookie(HttpContext context, string value) =>
        $"{WebAccess.CookieName(context)}={value}; Path=/; HttpOnly; SameSite=Strict{(context.Request.IsHttps ? "; Secure" : "")}";
}
