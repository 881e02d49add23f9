using Dcp.Server.Config.Secrets;
using static Dcp.Server.Config.Table.KeysOf<Dcp.Server.Config.DatabaseConfig>;

namespace Dcp.Server.Config.Table;

/// <summary>The keys of an entry in [databases].</summary>
internal static class DatabaseKeys
{
    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "dbname",
            Kinds.Text,
            (d, v) => d with { DbNameAsWritten = v },
            "Name of the database at the host; the entry's own name if not set."
        ),
        Key(
            "host",
            new HostsKind(list: true),
            (d, v) => d with { Host = v },
            "Name, address, or `/directory` or `@name` of a Unix socket; several are separated by "
                + "commas. unix_socket_dir if not set."
        ),
        Key(
            "port",
            new ParsedKind<IReadOnlyList<int>>(
                "1 to 65535, one for all hosts or a comma-separated list with one for each",
                ReadPorts
            ),
            (d, v) => d with { Ports = v },
            "Port of the hosts (5432), or a list with one for each."
        ),
        Key(
            "user",
            Kinds.Text,
            (d, v) => d with { User = v },
            "Forced user: all clients share one pool, which logs in as this user."
        ),
        Key(
            "password",
            Kinds.Text,
            (d, v) => d with { Password = v is null ? null : new Secret(v) },
            "Password of the forced user; from auth_file if not set."
        ),
        .. PasswordKeys.All,
        Key("auth_user", Kinds.Text, (d, v) => d with { AuthUser = v }, "As the setting, for this database."),
        Key("auth_query", Kinds.Query, (d, v) => d with { AuthQuery = v }, "As the setting, for this database."),
        Key("auth_dbname", Kinds.Text, (d, v) => d with { AuthDbName = v }, "As the setting, for this database."),
        .. from setting in SettingsTable.Declared
        where setting.IsPerDatabase
        select new OwnKey<DatabaseConfig>(
            setting,
            null,
            database => database.Own,
            (database, own) => database with { Own = own }
        ),
        Key(
            "auto_pool_signals",
            new ParsedKind<CheckMethod?>(
                "off, query, query://:port, http://:port/path or https://:port/path",
                ReadSignals
            ),
            (d, v) => d with { AutoPoolSignals = v },
            "Where `auto` reads how loaded the hosts are: `query` asks PostgreSQL, http a CockroachDB "
                + "node: see docs/pool-size.md."
        ),
        Key(
            "auto_pool_cores",
            Kinds.Count,
            (d, v) => d with { AutoPoolCores = v },
            "Cores of each host, for auto_pool_signals=query."
        ),
        Key(
            "cancel_abandoned",
            Kinds.Boolean,
            (d, v) => d with { CancelsAbandoned = v },
            "Cancels what still runs in the database for a client that has disconnected, so that its "
                + "server is free sooner (0). See docs/overload.md."
        ),
        Key(
            "harmless_functions",
            Kinds.Names,
            (d, v) => d with { HarmlessFunctions = v },
            "Functions and procedures that leave nothing in a session, although dcp cannot prove it. Calls of them "
                + "cost no question and no cleaning. If one does leave something, the next client gets it."
        ),
        Key(
            "follower_reads",
            Kinds.Boolean,
            (d, v) => d with { FollowerReads = v },
            "Reads from the nearest replicas of CockroachDB, some seconds in the past: with `reads` what that allows, "
                + "otherwise everything, and writes are refused (0). See docs/cockroachdb.md."
        ),
        Key(
            "by_application",
            new ParsedKind<ApplicationEntries>(
                "a comma-separated list of application:entry, where application may end with *",
                ApplicationEntries.Parse
            ),
            (d, v) => d with { ByApplication = v },
            "Clients with one of these application names are served by another entry: `report:reports, "
                + "nightly*:reports`."
        ),
        Key(
            "listen",
            Kinds.Binds,
            (d, v) => d with { Listen = v },
            "Further addresses, such as `*:5001`, where clients get this entry if they ask for its database: see "
                + "docs/replacing-haproxy.md."
        ),
        .. IdentityKeys.All,
        Key(
            "connect_query",
            Kinds.Query,
            (d, v) => d with { ConnectQuery = v },
            "Query that runs on each new server before its first use."
        ),
        Key(
            "load_balance_hosts",
            Kinds.LoadBalanceHosts,
            (d, v) => d with { LoadBalanceHosts = v },
            "How one of several hosts is chosen for a new server (round-robin): see docs/load-balancing.md."
        ),
        Key(
            "target_session_attrs",
            Kinds.SessionAttrs,
            (d, v) => d with { GivenSessionAttrs = v },
            "What a host must be, as in libpq (any). dcp asks it."
        ),
        Key(
            "flavor",
            Kinds.Flavor,
            (d, v) =>
                d with
                {
                    Flavor = v,
                    Own = v == Flavor.CockroachDb ? d.Own : d.Own.Without(CockroachDefaults.Key),
                },
            "`cockroachdb` changes the defaults of several keys: see docs/cockroachdb.md."
        ),
        Key(
            "virtual_clusters",
            Kinds.Names,
            (d, v) => d with { VirtualClusters = v },
            "CockroachDB's virtual clusters that clients may choose; `*` is any: see docs/cockroachdb.md."
        ),
        Key(
            "locality",
            new ParsedKind<Locality?>(Locality.Allowed, Locality.Parse),
            (d, v) => d with { Locality = v },
            "Where dcp is, in CockroachDB's words. Nearer nodes come first."
        ),
        Key(
            "node_list",
            new FlagKind("cluster"),
            (d, v) => d with { FollowsNodeList = v },
            "`cluster` also uses the nodes that CockroachDB lists. dcp asks as check_user, or user."
        ),
        Key(
            "node_list_inter",
            Kinds.Period,
            (d, v) => d with { NodeListInter = v },
            "Time between two looks at that list (10s)."
        ),
        Key(
            "node_vcpus",
            Kinds.Count,
            (d, v) => d with { NodeVcpus = v },
            "vCPUs of one host, with which `dcp check` judges the size of the pool."
        ),
        Key(
            "slowstart",
            Kinds.Seconds,
            (d, v) => d with { SlowStart = v },
            "Time in which a host that came back gets its full share."
        ),
        Key(
            "on_marked_down",
            new FlagKind("shutdown-sessions"),
            (d, v) => d with { CutsWhenDown = v },
            "Closes all servers of a host that is found down, if another can take over. Otherwise those "
                + "in use stay with their clients."
        ),
        Key("client_encoding", Kinds.Text, (d, v) => d with { ClientEncoding = v }, "Startup parameter for servers."),
        Key("datestyle", Kinds.Text, (d, v) => d with { DateStyle = v }, "Startup parameter for servers."),
        Key("timezone", Kinds.Text, (d, v) => d with { TimeZone = v }, "Startup parameter for servers."),
        Key("application_name", Kinds.Text, (d, v) => d with { ApplicationName = v }, "Startup parameter for servers."),
        .. CheckKeys.For<DatabaseConfig>(
            database => database.Check,
            (database, check) => database with { Check = check }
        ),
    ];

    private static int[]? ReadPorts(string text)
    {
        int[] ports = [.. text.Split(',').Select(part => Kinds.Port.TryParse(part.Trim(), out var port) ? port : 0)];
        return ports.Contains(0) ? null : ports;
    }

    /// <summary>The source of a database's load: written like a check, but only some kinds can report a load.</summary>
    private static CheckMethod? ReadSignals(string text) =>
        text.Length == 0
            ? null
            : CheckMethod.Parse(text) switch
            {
                { Kind: CheckKind.Http, Path: "/" } method => method with { Path = Effective.VarsPath },
                { Kind: CheckKind.None or CheckKind.Query or CheckKind.Http } method => method,
                _ => null,
            };
}
