using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Forgets the users that have neither a pool nor a client. Systems such as Vault create a user for each pod, and drop
/// it later. One thread.
/// </summary>
internal sealed class UserPruner(TimeProvider clock)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private long _prunedAt = clock.GetTimestamp();

    internal void OnHeartbeat(PoolSet pools)
    {
        if (clock.GetElapsedTime(_prunedAt) < s_interval)
            return;
        _prunedAt = clock.GetTimestamp();
        Prune(pools, pools.Registry);
    }

    private static void Prune(PoolSet pools, DatabaseRegistry registry)
    {
        pools.RemoveUnusedAccounts();
        HashSet<string?>? ownUsers = null;
        Predicate<string> isGone = user =>
            !registry.HasAccount(user)
            && registry.CountClients(user) == 0
            && !(ownUsers ??= GetOwnUsers(registry)).Contains(user);
        pools.LoginNotices.RemoveUsers(isGone);
        registry.ServerTls.RemoveUsers(isGone);
        foreach (var database in registry.Databases)
            database.RemoveSecrets(isGone);
    }

    /// <summary>dcp logs in as these users without a client, which would bring the secret again.</summary>
    private static HashSet<string?> GetOwnUsers(DatabaseRegistry registry) =>
        [
            DatabaseLogin.DefaultCheckUser,
            registry.Settings.AuthUser,
            .. registry.Config.Entries.SelectMany(entry =>
                new[] { entry.User, entry.Check.User, registry.Settings.GetAuthUser(entry) }
            ),
        ];
}
