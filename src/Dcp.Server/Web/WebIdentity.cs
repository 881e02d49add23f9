using Dcp.Server.Config;

namespace Dcp.Server.Web;

/// <summary>The user of a request, with the user's rights.</summary>
/// <param name="Name">The name for the log and the page; null if no login was required.</param>
/// <param name="Login">The entry that allowed the login.</param>
/// <param name="Session">The browser's session, or null if the request itself identifies the user.</param>
internal sealed record WebIdentity(string? Name, WebRole Role, WebLogin Login, WebSession? Session)
{
    internal static readonly WebIdentity Anonymous = new(null, WebRole.Viewer, WebLogin.Anonymous, null);

    internal static WebIdentity From(WebLogin login, WebSession? session) =>
        new(login.User!.Name, login.User.Role, login, session);

    internal bool IsOperator => Role == WebRole.Operator;
}
