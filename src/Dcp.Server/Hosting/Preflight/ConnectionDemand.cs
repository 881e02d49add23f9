using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>The most connections that all nodes or peers can open to one server. Infinite without a limit.</summary>
/// <param name="Pooled">The connections in pools, within all limits.</param>
/// <param name="Abandoned">Those that finish abandoned statements, which no other limit counts.</param>
internal readonly record struct ConnectionDemand(double PoolCount, double Pooled, double Abandoned)
{
    /// <param name="roleCount">The server's login roles, for entries that admit users without listing them.</param>
    /// <param name="databaseCount">The server's databases, for wildcard entries.</param>
    /// <param name="peerCount">The instances of peer_dns_name, or 1 without it.</param>
    internal static ConnectionDemand Calculate(
        DcpConfig config,
        ListedUsers listedUsers,
        HostGroup group,
        int roleCount,
        int databaseCount,
        int peerCount
    )
    {
        var nodeCount = Math.Max(peerCount, config.ClusterSize);
        ConnectionDemand total = new();
        Dictionary<string, (double Count, double Pooled)> byGroup = [];
        Dictionary<string, double> byForcedUser = [];
        foreach (var entry in group.Entries)
        {
            var copies = DirectLogin.IsWildcard(entry) ? databaseCount : 1;
            var entryPooled = 0.0;
            foreach (var (user, userCount) in GetUsers(config, entry, listedUsers, roleCount))
            {
                var (settings, poolCount) = (config.GetSettings(entry, user), (double)userCount * copies);
                var size = settings.AutoSizeBounds?.Max ?? (OrUnlimited(settings.PoolSize) + settings.ReserveServers);
                var pooled = poolCount * size * CountLimits(settings);
                var abandoned =
                    settings.AbandonedTimeout is null && settings.CancelsAbandoned != true
                        ? 0
                        : settings.MaxAbandonedConnections;
                if (entry.User is null)
                {
                    var previous = byGroup.GetValueOrDefault(user);
                    byGroup[user] = (Math.Max(previous.Count, userCount), previous.Pooled + pooled);
                }
                else
                    byForcedUser[user] = byForcedUser.GetValueOrDefault(user) + pooled;
                entryPooled += pooled;
                total = total with
                {
                    PoolCount = total.PoolCount + poolCount,
                    Abandoned = total.Abandoned + (poolCount * abandoned * nodeCount),
                };
            }

            var entrySettings = config.GetSettings(entry);
            var entryLimit = OrUnlimited(entrySettings.MaxDbConnections) * copies * CountLimits(entrySettings);
            total = total with { Pooled = total.Pooled + Math.Min(entryPooled, entryLimit) };
        }

        var withinUserLimits =
            byGroup.Sum(users => Math.Min(users.Value.Pooled, GetUserLimit(users.Key) * users.Value.Count))
            + byForcedUser.Sum(user => Math.Min(user.Value, GetUnusedLimit(user.Key)));
        var hostLimit = OrUnlimited(group.GetHostLimit(config.Pooler));
        // A divided limit leaves each peer at least one connection.
        hostLimit = config.Pooler.PeerDivideLimit
            ? Math.Max(hostLimit, peerCount)
            : hostLimit * CountLimits(config.Pooler);
        return total with { Pooled = Math.Min(total.Pooled, Math.Min(withinUserLimits, hostLimit)) };

        double GetUserLimit(string user) => OrUnlimited(config.GetSettings(null, user).MaxUserConnections) * nodeCount;

        // A forced user may also log in to other entries.
        double GetUnusedLimit(string user)
        {
            var used = byGroup.TryGetValue(listedUsers.FindRepresentative(user) ?? user, out var users)
                ? users.Pooled / users.Count
                : 0;
            return used < GetUserLimit(user) ? GetUserLimit(user) - used : 0;
        }

        int CountLimits(PoolerSettings settings) => settings.LimitScope == LimitScope.Cluster ? peerCount : nodeCount;
    }

    private static double OrUnlimited(int limit) => limit > 0 ? limit : double.PositiveInfinity;

    /// <summary>The users that may have a pool in one of the entry's databases.</summary>
    private static Dictionary<string, int> GetUsers(
        DcpConfig config,
        DatabaseConfig entry,
        ListedUsers listedUsers,
        int roleCount
    )
    {
        if (entry.User is { } forcedUser)
            return new() { [forcedUser] = 1 };
        Dictionary<string, int> users = new(listedUsers.Counts);
        var admitsOnlyListedUsers =
            config.Pooler.GetAuthUser(entry) is null
            && config.Pooler.AuthType
                is AuthType.Trust
                    or AuthType.Plain
                    or AuthType.Md5
                    or AuthType.ScramSha256
                    or AuthType.Cert
                    or AuthType.Hba
            && !(config.Pooler.AuthType == AuthType.Hba && (config.Hba.HasExternalMethods || config.Hba.HasPassthrough))
            && config.Secrets.Names.Any();
        if (!admitsOnlyListedUsers && roleCount - users.Values.Sum() is > 0 and var unlistedCount)
            users[""] = users.GetValueOrDefault("") + unlistedCount;
        return users;
    }
}
