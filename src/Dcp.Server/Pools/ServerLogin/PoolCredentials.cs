using Dcp.Server.Config;
using Dcp.Server.Config.Secrets;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>The credentials with which a pool's servers log in.</summary>
internal static class PoolCredentials
{
    /// <summary>
    /// Chooses the credentials: first the password of a forced user, then the user's secret in auth_file, then the one
    /// from auth_query. A SCRAM secret alone is not enough; it needs the keys from a client's own login.
    /// </summary>
    internal static ServerCredentials Resolve(DcpConfig config, Database database, string user, ScramKeys? keys)
    {
        var entry = database.Config;
        var configuredSecret = (entry.User == user ? entry.Password : null) ?? config.Secrets.Find(user);
        var secret = configuredSecret is not null
            ? ToUserSecret(configuredSecret)
            : database.FindCachedSecret(user) ?? UserSecret.NoPassword;
        return new ServerCredentials(user, secret, keys);
    }

    internal static UserSecret ToUserSecret(Secret secret) => secret.Parsed;
}
