using Dcp.Server.Config;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>The credentials with which a pool's servers log in.</summary>
internal static class PoolCredentials
{
    /// <summary>
    /// A password that the database has accepted from a client comes before the configured one, except for a forced
    /// user. If the database has rejected it since, it is the last choice.
    /// </summary>
    internal static ServerCredentials Resolve(Pool pool)
    {
        var configured = Resolve(pool.PoolSet.Registry.Config, pool.Database, pool.User.Name, pool.ScramKeys);
        return
            pool.PoolSet.VerifiedPasswords.Find(LoginName.Of(pool)) is { } verified
            && (configured.Secret.IsEmpty || !(verified.IsRejected || pool.HasForcedUser))
            ? new ServerCredentials(pool.User.Name, verified.Secret)
            : configured;
    }

    /// <summary>
    /// Chooses the credentials: first the password of a forced user, then the user's secret in auth_file, then the one
    /// from auth_query. A SCRAM secret alone is not enough; it needs the keys from a client's own login.
    /// </summary>
    internal static ServerCredentials Resolve(DcpConfig config, Database database, string user, ScramKeys? keys)
    {
        var secret = FindConfigured(config, database.Config, user)
            ?? (database.Parent ?? database).FindCachedSecret(user)
            ?? UserSecret.NoPassword;
        return new ServerCredentials(user, secret, keys);
    }

    /// <summary>
    /// Logs in a server. If its password is rejected and the pool has another by then, tries that one too, so that the
    /// client who brought the new password does not get the old one's error. Null on success.
    /// </summary>
    internal static async Task<ServerLoginFailure?> LogInAsync(
        Pool pool,
        Func<ServerCredentials, Task<ServerLoginFailure?>> logIn
    )
    {
        var credentials = pool.Credentials;
        var failure = await logIn(credentials);
        if (failure is not { IsPasswordRejection: true })
            return failure;
        var wasVerified = pool.PoolSet.VerifiedPasswords.OnRejected(LoginName.Of(pool), credentials.Secret);
        if (pool.Credentials is var latest && !latest.Secret.Equals(credentials.Secret))
            return await logIn(latest);
        return wasVerified && failure.Error.SqlState == SqlState.InvalidPassword
            ? failure with
            {
                Error = failure.Error with { Detail = "The password is no longer valid. Log in with the current one." },
            }
            : failure;
    }

    /// <summary>The keys of a new password end the pause after a login with the old ones.</summary>
    internal static void SetKeys(Pool pool, ScramKeys keys)
    {
        var previous = pool.ScramKeys;
        pool.ScramKeys = keys;
        if (previous is not null && !previous.StoredKey.SequenceEqual(keys.StoredKey))
            pool.ClearLoginFailure();
    }

    /// <summary>Inherited keys may be those of an earlier password, and must not replace valid ones.</summary>
    internal static bool ShouldInherit(Pool pool, ScramKeys keys) =>
        pool.Credentials.Secret switch
        {
            { Verifier: { } verifier } => verifier.StoredKey.SequenceEqual(keys.StoredKey),
            var secret => secret.IsEmpty && pool.ScramKeys is null,
        };

    /// <summary>The password of a forced user, or else the user's secret in auth_file.</summary>
    internal static UserSecret? FindConfigured(DcpConfig config, DatabaseConfig entry, string user) =>
        (entry.User == user ? entry.Password : null) ?? config.Secrets.Find(user);
}
