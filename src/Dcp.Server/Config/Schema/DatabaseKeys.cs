using Dcp.Wire.Authentication;
using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.DatabaseConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [databases].</summary>
internal static class DatabaseKeys
{
    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "dbname",
            ValueKinds.Text,
            (d, v) => d with { DbNameAsWritten = v },
            "Database name on the host. Default: the entry's name."
        ),
        Key(
            "host",
            new HostsKind(allowsList: true),
            (d, v) => d with { Host = v },
            "Comma-separated host names, addresses or Unix sockets (`/directory`, `@name`). Default: unix_socket_dir."
        ),
        Key(
            "port",
            new ParsedKind<IReadOnlyList<int>>(
                "1 to 65535, or a comma-separated list with one port per host",
                ParsePorts
            ),
            (d, v) => d with { Ports = v },
            "One port for all hosts, or one per host. Default: 5432."
        ),
        Key(
            "user",
            ValueKinds.Text,
            (d, v) => d with { User = v },
            "Forced user: all clients share one pool, which logs in as this user."
        ),
        Key(
            "password",
            ValueKinds.Text,
            (d, v) => d with { Password = v is null ? null : UserSecret.Parse(v) },
            "Password of the forced user. Default: from auth_file."
        ),
        .. PasswordKeys.All,
        Key(
            "auth_user",
            ValueKinds.Text,
            (d, v) => d with { AuthUser = v },
            "Overrides the global setting for this database."
        ),
        Key(
            "auth_query",
            ValueKinds.Query,
            (d, v) => d with { AuthQuery = v },
            "Overrides the global setting for this database."
        ),
        Key(
            "auth_dbname",
            ValueKinds.Text,
            (d, v) => d with { AuthDbName = v },
            "Overrides the global setting for this database."
        ),
        .. from setting in SettingsTable.Declared
        where setting.IsPerDatabase
        select new OverrideKey<DatabaseConfig>(
            setting,
            null,
            database => database.Overrides,
            (database, overrides) => database with { Overrides = overrides }
        ),
        Key(
            "auto_pool_signals",
            new ParsedKind<CheckMethod?>(
                "off, query, query://:port, http://:port/path or https://:port/path",
                ParseLoadSignals
            ),
            (d, v) => d with { AutoPoolSignals = v },
            "Source of load metrics for automatic pool sizing: `query` for PostgreSQL, HTTP for CockroachDB. See "
                + "docs/capacity.md#pool-sizing."
        ),
        Key(
            "auto_pool_cores",
            ValueKinds.Count,
            (d, v) => d with { AutoPoolCores = v },
            "CPU cores per host, used by auto_pool_signals=query and to diagnose a busy database."
        ),
        Key(
            "harmless_functions",
            ValueKinds.Names,
            (d, v) => d with { HarmlessFunctions = v },
            "Functions and procedures trusted to leave no session state, so calls need no state query or reset. Any "
                + "state they do leave leaks to the next client."
        ),
        Key(
            "follower_reads",
            ValueKinds.Boolean,
            (d, v) => d with { FollowerReads = v },
            "Reads slightly stale data from the nearest CockroachDB replica. Without `reads`, this applies to all "
                + "statements and writes are rejected. Default: 0. See docs/cockroachdb.md."
        ),
        Key(
            "by_application",
            new ParsedKind<ApplicationRoutes>(
                "a comma-separated list of application:entry, where application may end with *",
                ApplicationRoutes.Parse
            ),
            (d, v) => d with { ApplicationRoutes = v },
            "Routes clients to another entry by application name: `report:reports, nightly*:reports`."
        ),
        Key(
            "listen",
            ValueKinds.Binds,
            (d, v) => d with { ListenAddresses = v },
            "Additional addresses, such as `*:5001`, on which this entry serves clients that request its database. See "
                + "docs/replacing-haproxy.md."
        ),
        .. IdentityKeys.All,
        Key(
            "connect_query",
            ValueKinds.Query,
            (d, v) => d with { ConnectQuery = v },
            "Query to run on each new server connection."
        ),
        Key(
            "load_balance_hosts",
            ValueKinds.LoadBalanceHosts,
            (d, v) => d with { LoadBalanceHosts = v, HasExplicitBalancing = true },
            "Algorithm that picks the host for a new server connection. Default: round-robin. See "
                + "docs/load-balancing.md."
        ),
        Key(
            "target_session_attrs",
            ValueKinds.SessionAttrs,
            (d, v) => d with { ExplicitSessionAttrs = v },
            "Required role of the host, as in libpq. By default, any host is used, but no standby while there is a primary."
        ),
        Key(
            "flavor",
            ValueKinds.Flavor,
            (d, v) =>
                d with
                {
                    Flavor = v,
                    Overrides =
                        v == Flavor.CockroachDb ? d.Overrides : d.Overrides.Without(CockroachDefaults.FlavorKey),
                },
            "`cockroachdb` changes several defaults. See docs/cockroachdb.md."
        ),
        Key(
            "virtual_clusters",
            ValueKinds.Names,
            (d, v) => d with { VirtualClusters = v },
            "CockroachDB virtual clusters that clients may select; `*` allows all. See docs/cockroachdb.md."
        ),
        Key(
            "locality",
            new ParsedKind<Locality?>(Locality.AllowedForms, Locality.Parse),
            (d, v) => d with { Locality = v },
            "dcp's CockroachDB locality. Nearer nodes are preferred."
        ),
        Key(
            "node_list",
            new FlagKind("cluster"),
            (d, v) => d with { DiscoversNodes = v },
            "Discovers additional nodes from CockroachDB, logging in as check_user or user."
        ),
        Key(
            "node_list_inter",
            ValueKinds.Period,
            (d, v) => d with { NodeListInterval = v },
            "Node discovery interval. Default: 10s."
        ),
        Key(
            "node_vcpus",
            ValueKinds.Count,
            (d, v) => d with { NodeVcpus = v },
            "vCPUs per host, which `dcp check` compares with the pool size."
        ),
        Key(
            "slowstart",
            ValueKinds.Seconds,
            (d, v) => d with { SlowStart = v },
            "Time for a recovered host to ramp up to its full share."
        ),
        Key(
            "on_marked_down",
            new FlagKind("shutdown-sessions"),
            (d, v) => d with { ClosesConnectionsWhenDown = v },
            "Closes all connections to a host that is marked down, if another host can take over. Otherwise, "
                + "connections in use stay open."
        ),
        Key(
            "client_encoding",
            ValueKinds.Text,
            (d, v) => d with { ClientEncoding = v },
            "Startup parameter for server connections."
        ),
        Key(
            "datestyle",
            ValueKinds.Text,
            (d, v) => d with { DateStyle = v },
            "Startup parameter for server connections."
        ),
        Key(
            "timezone",
            ValueKinds.Text,
            (d, v) => d with { TimeZone = v },
            "Startup parameter for server connections."
        ),
        Key(
            "application_name",
            ValueKinds.Text,
            (d, v) => d with { ApplicationName = v },
            "Startup parameter for server connections."
        ),
        .. TlsKeys.All,
        // libpq has the next three keys, and PgBouncer does not.
        Key(
            "channel_binding",
            new ChoiceKind<ChannelBindingMode>(
                ("disable", ChannelBindingMode.Disable),
                ("prefer", ChannelBindingMode.Prefer),
                ("require", ChannelBindingMode.Require)
            ),
            (d, v) => d with { AuthPolicy = d.AuthPolicy with { BindingMode = v } },
            "Binds SCRAM to the host's certificate, as in libpq. Default: prefer."
        ),
        Key(
            "require_auth",
            new ParsedKind<AuthMethods?>($"list of {AuthPolicy.MethodNames}", AuthPolicy.ParseMethods),
            (d, v) => d with { AuthPolicy = d.AuthPolicy with { AllowedMethods = v!.Value } },
            "Methods that the host may ask for, as in libpq. A leading `!` excludes one."
        ),
        Key("options", ValueKinds.Text, (d, v) => d with { Options = v }, "Startup parameter for server connections."),
        .. CheckKeys.For<DatabaseConfig>(
            database => database.Check,
            (database, check) => database with { Check = check }
        ),
        .. ReadsKeys.All,
    ];

    private static int[]? ParsePorts(string text)
    {
        int[] ports =
        [
            .. text.Split(',').Select(part => ValueKinds.Port.TryParse(part.Trim(), out var port) ? port : 0),
        ];
        return ports.Contains(0) ? null : ports;
    }

    /// <summary>The source of a database's load: written like a check, but only some kinds can report a load.</summary>
    private static CheckMethod? ParseLoadSignals(string text) =>
        text.Length == 0
            ? null
            : CheckMethod.Parse(text) switch
            {
                { Kind: CheckKind.Http, Path: "/" } method => method with
                {
                    Path = EffectiveSettings.CockroachMetricsPath,
                },
                { Kind: CheckKind.None or CheckKind.Query or CheckKind.Http } method => method,
                _ => null,
            };
}
