using Dcp.Server.Config;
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
        var secret = FindConfigured(config, database.Config, user)
            ?? database.FindCachedSecret(user)
            ?? UserSecret.NoPassword;
        return new ServerCredentials(user, secret, keys);
    }

    /// <summary>The password of a forced user, or else the user's secret in auth_file.</summary>
    internal static UserSecret? FindConfigured(DcpConfig config, DatabaseConfig entry, string user) =>
        (entry.User == user ? entry.Password : null) ?? config.Secrets.Find(user);
}
