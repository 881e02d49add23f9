using Dcp.Server.Admin;
using Dcp.Server.Config;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>Login and logout for browsers, and the present user's name.</summary>
internal sealed class LoginPages(WebAccess access, IPoolerControl control)
{
    internal async Task LogInAsync(HttpContext context)
    {
        if (await Reply.BodyAsync(context) is not { } body)
            return;
        var session = await access.LogInAsync(
            context,
            body.GetValueOrDefault("user", ""),
            body.GetValueOrDefault("password", "")
        );
        if (session is null)
        {
            await Reply.MessageAsync(context, StatusCodes.Status401Unauthorized, "wrong user or password");
            return;
        }

        context.Response.Headers.SetCookie = Cookie(context, session.Id);
        await MeAsync(context, WebIdentity.Of(session.Login, session));
    }

    internal Task LogOutAsync(HttpContext context, WebIdentity identity)
    {
        if (identity.Session is { } session)
        {
            access.Sessions.End(session);
            control.Host.Log.Note($"web: {identity.Name} logged out");
        }

        context.Response.Headers.SetCookie = Cookie(context, "") + "; Max-Age=0";
        return Reply.MessageAsync(context, StatusCodes.Status200OK, "logged out");
    }

    internal static Task MeAsync(HttpContext context, WebIdentity identity) => Reply.ObjectAsync(context, json =>
        {
            json.WriteString("name", identity.Name);
            json.WriteString("role", identity.Role.ToLabel());
            json.WriteString("csrf", identity.Session?.Csrf);
        });

    private static string Cookie(HttpContext context, string value) =>
        $"{WebAccess.CookieName(context)}={value}; Path=/; HttpOnly; SameSite=Strict{(context.Request.IsHttps ? "; Secure" : "")}";
}
