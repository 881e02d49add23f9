using Dcp.Server.Config;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Web;

/// <summary>
/// The entry that allowed a login: the user or token in the configuration at that time, and the secret, which may be
/// from auth_file. The login is valid until one of them changes.
/// </summary>
/// <param name="User">Null if no login was required.</param>
internal sealed record WebLogin(WebUser? User, UserSecret? Secret)
{
    internal static readonly WebLogin Anonymous = new(null, null);

    internal static WebLogin From(DcpConfig config, WebUser user) => new(user, GetSecret(config, user));

    internal static UserSecret? GetSecret(DcpConfig config, WebUser user) =>
        user.Secret ?? config.Secrets.Find(user.Name);

    internal bool IsValidIn(DcpConfig config)
    {
        if (config.Web is not { } web)
            return false;
        if (User is not { } user)
            return web.Users.Count == 0;
        return web.Users.Any(configuredUser => configuredUser with { At = user.At } == user)
            && Equals(GetSecret(config, user), Secret);
    }
}
