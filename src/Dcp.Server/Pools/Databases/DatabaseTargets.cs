using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Turns the hosts of a database into targets, and tells its pools when the state of one changes. Any thread.
/// </summary>
internal static class DatabaseTargets
{
    /// <summary>The user name of a check, if neither check_user nor a forced user is set.</summary>
    private const string CheckUser = "dcp";

    private const string AddressGone = "host address changed";

    /// <summary>Creates the targets of a database. Their checks begin now, if the entry asks for them.</summary>
    internal static TargetSet Create(PoolSet pools, Database database)
    {
        TargetServices services = new(pools.Reactors, pools.Resolver, pools.Log, entry =>
            AccessOf(pools, database, entry)
        )
        {
            Changed = member => Changed(pools, database, member),
            Checks = pools.Checks,
            Watches = pools.LagWatches,
            LagAccess = entry => LagAccessAsync(pools, database, entry),
            IsInUse = () => database.Clients.Taken > 0,
            Reconfigured = () =>
            {
                foreach (var pool in database.AllPools)
                    pool.Reconnect();
            },
            Gone = member =>
            {
                foreach (var pool in database.AllPools)
                {
                    pool.Leave(member, AddressGone, cut: false);
                    pool.CloseListening(AddressGone);
                    pool.ForgetFailure();
                }
            },
        };
        TargetSet set = new(database.Name, services, database.Config.LoadBalanceHosts, EntriesOf(database));
        set.PlaceAt(database.Config.Locality);
        set.Want(database.Config.SessionAttrs);
        set.Start();
        return set;
    }

    /// <summary>Starts or stops asking the cluster for its nodes, as the entry says. One caller at a time.</summary>
    internal static void FollowNodes(PoolSet pools, Database database)
    {
        if (database.Config.FollowsNodeList == database.Nodes is not null)
            return;
        database.Nodes?.Stop();
        database.FurtherNodes = [];
        database.Nodes = database.Config.FollowsNodeList ? new NodeList(pools, database) : null;
        database.Nodes?.Start();
    }

    /// <summary>
    /// Names each host, with its port if the host occurs twice. Nodes that the cluster has reported are named by
    /// address.
    /// </summary>
    internal static IReadOnlyList<TargetEntry> EntriesOf(Database database)
    {
        var (config, further) = (database.Config, database.FurtherNodes);
        var isTwice = config
            .Targets.CountBy(target => target.Host)
            .Where(count => count.Value > 1)
            .Select(count => count.Key)
            .ToHashSet();
        return
        [
            .. config
                .Targets.Concat(further)
                .Distinct()
                .Select(target => new TargetEntry
                {
                    Name = isTwice.Contains(target.Host) || further.Contains(target) ? target.ToString() : target.Host,
                    Target = target,
                    At = config.At,
                    Check = config.Check,
                    SlowStart = config.SlowStart,
                    CutsWhenDown = config.CutsWhenDown,
                    Lag = config.Dialect.HasStandbys ? config.Reads.Lag : null,
                }),
        ];
    }

    /// <summary>Applies facts that a host has reported about itself. Any thread.</summary>
    internal static void Learn(PoolSet pools, Database database, Member member, HostFacts facts)
    {
        if (database.Targets?.Learn(member, facts) == true)
            Changed(pools, database.Main ?? database, member);
    }

    /// <summary>Notes that a server has reported its host to be a standby or a primary.</summary>
    internal static void Heard(ServerConnection server)
    {
        if (server is not { Member: { } member, InRecovery: { } inRecovery })
            return;
        TargetRole role = new(inRecovery, member.Role?.ReadOnly ?? false);
        Learn(server.Pool.Set, server.Pool.Database, member, new HostFacts(role));
    }

    /// <summary>
    /// Handles a change of a host: its servers are closed if it may no longer be used, and waiting clients may get one
    /// if it can be used again.
    /// </summary>
    private static void Changed(PoolSet pools, Database database, Member member)
    {
        if (member is { Machine: not null, IsUp: true })
            database.Outage.Over(pools, database);
        else if (database.Targets is { } targets && TriedHosts.Describe(targets) is { } hosts)
            database.Outage.Seen(pools, database, hosts);
        HostCare.Run(database, member);
    }

    /// <summary>A question to one of the hosts, on the first reactor.</summary>
    internal static CheckCall CallTo(PoolSet pools, Database database, Member member, CheckConfig question) =>
        new(
            pools.Reactors[0],
            member.EndPoint!,
            member.Entry.Target,
            question,
            AccessOf(pools, database, member.Entry)
        );

    /// <summary>The login of a lag watch. It lasts, so it can use a password that expires, as a server does.</summary>
    private static async Task<(CheckAccess?, string?)> LagAccessAsync(
        PoolSet pools,
        Database database,
        TargetEntry entry
    )
    {
        var access = AccessOf(pools, database, entry) with { MayLackDatabase = false };
        var (user, config) = (access.Credentials.User, database.Config);
        var hasOwn =
            entry.Check.Password is not null
            || (user != config.User && pools.Catalog.Config.Secrets.Find(user) is not null);
        if (hasOwn || !config.PasswordSource.IsSet)
            return (access, null);
        var answer = await ExpiringLogin.AskAsync(pools, database, user, entry.Target);
        return answer.Password is { } password
            ? (access with { Credentials = ServerCredentials.FromPassword(user, password) }, null)
            : (null, $"no password for user \"{user}\": {answer.Problem}");
    }

    /// <summary>The user, password and encryption for checks and dcp's other questions.</summary>
    private static CheckAccess AccessOf(PoolSet pools, Database database, TargetEntry entry)
    {
        var config = pools.Catalog.Config;
        var tls = pools.Catalog.ServerTls;
        var user = entry.Check.User ?? database.Config.User ?? CheckUser;
        var credentials = entry.Check.Password is { } password
            ? new ServerCredentials(user, PoolCredentials.Secret(password))
            : PoolCredentials.Of(config, database, user, null);
        return new CheckAccess(
            credentials,
            entry.Check.DbName ?? database.Config.DbName,
            tls.ForCheck(user, pools.Reactors[0].Clock.GetUtcNow()),
            tls.Mode is not (SslMode.Allow or SslMode.Prefer)
        )
        {
            MayLackDatabase = database.Config.IsAuto,
        };
    }
}
