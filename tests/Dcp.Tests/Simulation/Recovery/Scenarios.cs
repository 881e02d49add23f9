using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>The installations of the sweep. Together they make dcp send every kind of own statement.</summary>
internal static class Scenarios
{
    private const string Checks = "check=query check_user=alice inter=5s";
    private const string LoginSettings = "app.region=1 search_path=shop";

    private static readonly ScriptedFunction[] s_functions =
    [
        new("enter", "begin perform set_config('app.tenant', $1, false); end") { Sets = "app.tenant" },
        new("init", "begin perform set_config('app.region', $1, false); end") { Sets = "app.region" },
        new("run", "begin execute $1; end") { Sets = "statement_timeout" },
        new("harmless", "begin return 1; end"),
    ];

    private static readonly ScriptedFunction s_lateFunction = new(
        "late",
        "begin perform set_config('app.late', $1, false); end"
    )
    {
        Sets = "app.late",
    };

    /// <summary>Notices the state of other clients.</summary>
    private static readonly Role s_bystander = new(Expect(""), "echo harmless()", Expect(""));

    private static readonly Role s_setter = new(
        "set app.tenant to #",
        Expect("TimeZone=Japan app.tenant=#"),
        "reset all",
        Expect("TimeZone=Japan")
    )
    {
        StartupParameters = [("TimeZone", "Japan")],
    };

    private static readonly Role s_caller = new("echo enter(#)", Expect("app.tenant=#"));
    private static readonly Role s_visitor = new(Expect(""), "set app.tenant to #") { IsBrief = true };
    private static readonly Role s_inserter = new("select nextval(#)", new Step("select lastval()", "#"));
    private static readonly Role s_listener = new(
        "notify news, '#'",
        new Step("echo sent", "sent #") { AwaitsNotification = true }
    )
    {
        SetUp = ["listen news"],
    };

    internal static IReadOnlyList<Scenario> All { get; } =
    [
        .. ForSessions(),
        .. ForSessions()
            .Select(scenario => scenario with { Name = $"CockroachDB: {scenario.Name}", IsCockroach = true }),
        .. ForPostgresSessions(),
        .. ForLogins(),
        .. ForHosts(),
        .. ForCockroachNodes(),
    ];

    private static Step Expect(string settings) => new("settings", settings);

    /// <summary>A server that the preferred host has failed stays on the other until server_lifetime.</summary>
    private static bool FailsOver(InjectedFault fault) =>
        fault.Host == 1
        && (fault.Sql == ScriptedFault.LoginText || fault.Sql.Contains(HostQuery.Role.Sql, StringComparison.Ordinal));

    private static void CreateManyColumns(ScriptedDatabase host)
    {
        CreateFunctions(host);
        (host.Schema.Columns[1], host.Schema.ScannedColumnCount) = (23, ColumnTypes.ManyColumns);
    }

    private static void CreateFunctions(ScriptedDatabase host) => host.Schema.Functions = s_functions;

    private static IEnumerable<Scenario> ForSessions()
    {
        yield return new("settings", s_setter, s_setter, s_bystander) { Hosts = [CreateFunctions] };
        yield return new("dynamic SQL", new("echo run(#)", Expect("statement_timeout=#")), s_bystander)
        {
            Hosts = [CreateFunctions],
        };
        Role keeper = new(Expect("app.tenant=5 search_path=a statement_timeout=7"))
        {
            SetUp = ["echo enter(5)", "set search_path to a", "set statement_timeout to 7"],
        };
        yield return new("settings in a row", keeper, s_bystander) { Hosts = [CreateFunctions] };
        yield return new(
            "prepared statements",
            new(new Step("echo a", "a") { StatementName = "s1" }) { SetUp = ["set search_path to a"] },
            new(new Step("echo b", "b") { StatementName = "s1" }),
            new(new Step("execute p", "c")) { SetUp = ["prepare p as echo c"] }
        );
        yield return new("lastval", s_inserter, s_inserter) { Settings = "track_sequences = always" };
        yield return new("session pooling", s_visitor, s_visitor) { Keys = "pool_mode=session" };
        yield return new("lost read", new Role(new Step("values a 0 1 1", "x")))
        {
            Event = run => run.InterruptAt("values"),
        };

        Role initialized = new(Expect(LoginSettings), "reset all", Expect(LoginSettings));
        yield return new("connect_query", initialized, initialized)
        {
            Keys = "connect_query='set app.region to 1; set search_path to shop'",
        };
    }

    private static IEnumerable<Scenario> ForPostgresSessions()
    {
        yield return new("function", s_caller, s_caller, s_bystander) { Hosts = [CreateFunctions] };
        yield return new("migration", s_bystander, new("echo late(#)", Expect("app.late=#")) { StartsLate = true })
        {
            Hosts = [CreateFunctions],
            Event = run => run.World.Database.Schema.Functions = [.. s_functions, s_lateFunction],
        };
        Role seeder = new(
            "select setseed(0.125)",
            new Step("select random()", "0.8124104186659835"),
            new("select random()", "0.832517612227381")
        );
        yield return new("seed", seeder, s_bystander) { Hosts = [CreateFunctions] };
        yield return new("changed column", s_setter, s_bystander)
        {
            Hosts = [host => (host.Schema.Functions, host.Schema.Columns[1]) = (s_functions, 23)],
            Event = run => run.World.Database.Schema.Columns[1] = 20,
        };
        yield return new("one of many columns", s_setter, s_bystander)
        {
            Hosts = [CreateManyColumns],
            Event = run =>
                (run.World.Database.Schema.Columns[1], run.World.Database.Schema.HasCompiledCode) = (20, true),
        };
        yield return new("LISTEN", s_listener, s_listener);
        yield return new("LOAD", new Role($"load '{ScriptedSchema.PreloadedLibrary}'"));
        Role pinned = new(Expect("")) { SetUp = ["create temp table t"] };
        yield return new("pinned clients", pinned, pinned, new(Expect("")))
        {
            Keys = "pool_size=2",
            Hosts = [host => host.Schema.Headroom = 10],
            Event = _ => { },

            // A write that could not be checked may have put a trigger on the client's temporary table.
            MayStaySlower = fault =>
                fault.Sql == ChangeCounters.Sql || fault.Sql.Contains("txid_snapshot_xmin", StringComparison.Ordinal),
        };
        yield return new(
            "long statement",
            new(Expect("")),
            new(Expect("")) { SetUp = ["sleep 4000"], StartsLate = true }
        )
        {
            Event = run => run.Administer("SHOW PROBLEMS"),
        };
        yield return new("unused database", s_caller, s_visitor with { Database = "other" })
        {
            Hosts = [CreateFunctions],
        };
    }

    private static IEnumerable<Scenario> ForLogins()
    {
        const string connectQuery = "connect_query='echo init(1); set search_path to shop'";
        Role initialized = new(Expect(LoginSettings), "echo run(0)", "reset all; echo run(0)", Expect(LoginSettings));
        Role visitor = new(Expect(LoginSettings), "set app.tenant to #") { IsBrief = true };
        yield return new("connect_query with a function", initialized, visitor)
        {
            Keys = connectQuery,
            Hosts = [CreateFunctions],
        };
        yield return new("connect_query in session pooling", visitor, visitor)
        {
            Keys = $"{connectQuery} pool_mode=session",
            Hosts = [CreateFunctions],
        };
        yield return new(
            "login trigger",
            new(Expect("app.region=1"), "echo run(0)"),
            new(Expect("app.region=1")) { IsBrief = true }
        )
        {
            Hosts = [CreateLoginTrigger],
        };
        yield return new("keepalives", new Role(new Step("show tcp_user_timeout", "60000")));
        yield return new("auth_query", s_visitor with { User = "erin" })
        {
            Settings = "auth_type = plain\nauth_user = keeper\nauth_query = secret $1",
            Hosts = [host => host.Secrets["erin"] = World.Password],
        };
        yield return new("pass-through", s_visitor)
        {
            Settings = "auth_type = passthrough\nauth_passthrough_require_tls = 0\nauth_passthrough_ttl = 1",
            Hosts = [RequirePassword],
            Event = run => run.World.Database.ConnectionLimit = 2,
        };

        static void CreateLoginTrigger(ScriptedDatabase host)
        {
            CreateFunctions(host);
            host.Defaults["server_version"] = "17.2";
            host.Schema.LoginTrigger = ("app.region", "1");
        }

        static void RequirePassword(ScriptedDatabase host)
        {
            host.AuthMethod = LoginMethod.Plain;
            host.Secrets["alice"] = World.Password;
        }
    }

    private static IEnumerable<Scenario> ForHosts()
    {
        Role onNew = new(new Step("select host", "new"));
        foreach (var checks in (string[])["", Checks])
            yield return new($"replaced primary {checks}".Trim(), onNew)
            {
                Keys = $"target_session_attrs=primary {checks}",
                Hosts = [Become("old", timeline: 1), Become("new", timeline: 2)],

                // Without health checks, a host that is silent at the start counts as dead until a server tries it.
                MayMislead = fault =>
                    checks == "" && fault is { Host: 1, Fault: ScriptedFault.Hang, Sql: ScriptedFault.LoginText },
            };

        yield return new("older versions", onNew)
        {
            Keys = "target_session_attrs=read-write",
            Hosts = [BecomeOlder("standby", isStandby: true), BecomeOlder("new", isStandby: false)],
        };

        Role reader = new(new Step("select host", "standby") { Fallback = "primary" });
        Action<ScriptedDatabase>[] replicated =
        [
            Become("primary", timeline: 1, position: 200),
            Become("standby", timeline: 1, position: 200, isStandby: true),
            Become("stale", timeline: 1, position: 100, isStandby: true),
        ];
        yield return new("reads on standbys", reader)
        {
            Keys = $"{Checks} lag_inter=2s reads=statement",
            Hosts = replicated,
        };
        yield return new("max_lag", reader)
        {
            Keys = $"{Checks} lag_inter=2s target_session_attrs=prefer-standby max_lag=5s",
            Hosts = replicated[..2],
            MayStaySlower = FailsOver,
        };

        static Action<ScriptedDatabase> BecomeOlder(string name, bool isStandby) =>
            host => (host.Defaults["cluster_name"], host.Schema.IsStandby, host.Schema.Timeline) = (name, isStandby, 1);
    }

    private static IEnumerable<Scenario> ForCockroachNodes()
    {
        Role inSession = new(Expect("app.tenant=7")) { SetUp = ["set app.tenant to 7"] };
        yield return new("CockroachDB: migrated sessions", inSession)
        {
            Keys = "pool_mode=session",
            IsCockroach = true,
        };
        yield return new("CockroachDB: nodes", new Role(new Step("select host", "near") { Fallback = "far" }))
        {
            Keys = "locality=region=near node_list=cluster check_user=alice target_session_attrs=read-write",
            Hosts = [BecomeNode("far"), BecomeNode("near")],
            MayStaySlower = FailsOver,
            IsCockroach = true,
        };
        Role reader = new("begin read only", $"show {FollowerReads.SettingName}", "commit");
        yield return new("CockroachDB: follower reads", reader)
        {
            Keys = "reads=declared follower_reads=1",
            IsCockroach = true,
        };

        static Action<ScriptedDatabase> BecomeNode(string region) =>
            host =>
            {
                (host.Defaults["cluster_name"], host.Defaults["locality"]) = (region, $"region={region}");
                host.Schema.IsStandby = false;
                host.Schema.Nodes = ["10.0.0.1:5432", "10.0.0.2:5432"];
            };
    }

    private static Action<ScriptedDatabase> Become(
        string name,
        uint timeline,
        ulong position = 100,
        bool isStandby = false
    ) =>
        host =>
        {
            ReadRoutingWorld.SetRole(host, isStandby, timeline, position);
            (host.Defaults["cluster_name"], host.Schema.Timeline) = (name, timeline);
        };
}
