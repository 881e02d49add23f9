using Dcp.Server.Config;

namespace Dcp.Server.Web;

/// <summary>A browser that has logged in.</summary>
/// <param name="Id">The cookie's value, which only the browser knows.</param>
/// <param name="CsrfToken">A value that the page sends with each action, and that other sites cannot know.</param>
/// <param name="Login">The entry that allowed the login. A change of password or role ends the session.</param>
internal sealed record WebSession(string Id, string CsrfToken, WebLogin Login)
{
    internal WebUser User => Login.User!;

    /// <summary>The time of the last request, as a timestamp.</summary>
    internal long LastSeenAt { get; set; }
}
