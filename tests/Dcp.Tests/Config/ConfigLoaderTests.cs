using System.Security.Cryptography;
using Dcp.Server.Config;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Config;

public sealed class ConfigLoaderTests
{
    [Fact]
    public void A_configuration_of_PgBouncer_becomes_a_model()
    {
        using TempFolder folder = new();
        var usersFile = folder.Write("users.txt", "\"app\" \"secret\"\n\"boss\" \"secret\"\n");

        var (config, _) = ConfigText.Load(
            $"""
            [databases]
            app = host=10.0.0.1,10.0.0.2 port=26257 dbname=flights pool_size=7
            "two words" = host=/run/postgresql user=app password='it''s' pool_mode=statement
            [pgbouncer]
            listen_addr = 127.0.0.1, ::1
            listen_port = 7000
            auth_file = {usersFile}
            auth_type = scram-sha-256
            pool_mode = transaction
            server_idle_timeout = 1.5
            admin_users = boss
            [users]
            app = max_user_connections=9 query_wait_timeout=5
            [databases]
            * = host=db.example.org
            """
        );

        Assert.NotNull(config);
        Assert.Equal(["127.0.0.1", "::1"], config.Pooler.ListenAddr.Names);
        Assert.Equal(
            (7000, AuthType.ScramSha256, PoolMode.Transaction),
            (config.Pooler.ListenPort, config.Pooler.AuthType, config.Pooler.PoolMode)
        );
        Assert.Equal(TimeSpan.FromSeconds(1.5), config.Pooler.ServerIdleTimeout);
        Assert.Equal("t.ini", config.Pooler.ConfFile);
        Assert.True(config.Pooler.AdminUsers.Contains("boss"));
        Assert.Equal(["app", "two words"], config.Databases.Keys.Order());
        var app = config.Databases["app"];
        Assert.Equal([new Target("10.0.0.1", 26257), new Target("10.0.0.2", 26257)], app.Targets);
        Assert.Equal(("flights", 7, new Position("t.ini", 2)), (app.DbName, config.GetSettings(app).PoolSize, app.At));
        var twoWordEntry = config.Databases["two words"];
        Assert.Equal(
            ("app", UserSecret.Parse("it's"), PoolMode.Statement, "two words"),
            (twoWordEntry.User, twoWordEntry.Password, config.GetSettings(twoWordEntry).PoolMode, twoWordEntry.DbName)
        );
        Assert.Equal("/run/postgresql/.s.PGSQL.5432", twoWordEntry.Targets.Single().SocketPath);
        Assert.Equal(9, config.GetSettings(null, "app").MaxUserConnections);
        Assert.Equal(TimeSpan.FromSeconds(5), config.GetSettings(null, "app").QueryWaitTimeout);
        Assert.Equal(SecretKind.Plain, config.Secrets.Find("app")!.Kind);
    }

    [Fact]
    public void The_fallback_serves_every_unlisted_database_except_the_console()
    {
        var config = ConfigText.LoadValid(
            "[databases]\nown = host=a user=u\n* = host=b user=u\n[pgbouncer]\nauth_type=any\n"
        );

        Assert.Equal("a", config.FindDatabase("own")!.Host);
        var other = config.FindDatabase("other")!;
        Assert.Equal(("other", "other", "b", true), (other.Name, other.DbName, other.Host, other.IsAutoCreated));
        Assert.Equal([new Target("b", 5432)], other.Targets);
        Assert.Null(config.FindDatabase("pgbouncer"));
    }

    [Fact]
    public void Without_a_fallback_an_unknown_database_is_not_found() =>
        Assert.Null(
            ConfigText.LoadValid("[databases]\nown = host=a user=u\n[pgbouncer]\nauth_type=any\n").FindDatabase("other")
        );

    [Fact]
    public void A_fallback_with_dbname_sends_all_to_that_database() =>
        Assert.Equal(
            "one",
            ConfigText
                .LoadValid("[databases]\n* = host=a dbname=one user=u\n[pgbouncer]\nauth_type=any\n")
                .FindDatabase("x")!
                .DbName
        );

    [Fact]
    public void Without_host_the_unix_socket_directory_is_the_target_wherever_it_was_set()
    {
        var config = ConfigText.LoadValid(
            "[databases]\na = user=u port=1\n[pgbouncer]\nauth_type=any\nunix_socket_dir=@dcp\n"
        );

        var target = config.Databases["a"].Targets.Single();
        Assert.Equal((new Target("@dcp", 1), true, true), (target, target.IsUnix, target.IsAbstract));
    }

    [Fact]
    public void Hosts_may_have_a_port_each() =>
        Assert.Equal(
            [new Target("a", 1), new Target("2001:db8::1", 2)],
            ConfigText
                .LoadValid("[databases]\na = host=a,2001:db8::1 port=1,2 user=u\n[pgbouncer]\nauth_type=any\n")
                .Databases["a"]
                .Targets
        );

    [Fact]
    public void A_later_value_wins_and_a_note_says_so()
    {
        var (config, problems) = ConfigText.Load(
            "[databases]\na = host=x user=u\na = host=y user=u\n[pgbouncer]\nauth_type=any\nlisten_port=1\nlisten_port=2\n"
        );

        Assert.Equal(("y", 2), (config!.Databases["a"].Host, config.Pooler.ListenPort));
        Assert.Equal(
            [
                "t.ini:3: note: database \"a\" is already defined at t.ini:2; the last entry applies",
                "t.ini:7: note: listen_port is already set at t.ini:6; the last value applies",
            ],
            problems
        );
    }

    [Fact]
    public void A_setting_that_is_repeated_with_the_same_value_needs_no_note()
    {
        var (_, problems) = ConfigText.Load(
            "[databases]\na = host=x user=u\n[pgbouncer]\nauth_type=any\nshutdown_notice=60\nshutdown_notice=1min\n"
        );

        Assert.Empty(problems);
    }

    [Fact]
    public void Every_error_is_reported_in_the_order_of_the_file()
    {
        var (config, problems) = ConfigText.Load(
            """
            [databases]
            pgbouncer = host=a
            a = hots=a pool_size=many user='u
            b = host=a,,b
            [pgbouncer]
            pool_mod = session
            listen_port = none
            [users]
            u = pool_size=1 server_lifetime=3
            [peers]
            x = host=a
            99999 = host=a
            3 = port=1
            4 = host=a,b
            [web]
            listen = nowhere
            [frontend in]
            server a = b
            [databse]
            """
        );

        Assert.Null(config);
        Assert.Equal(
            [
                "t.ini:2: error: the database name \"pgbouncer\" is reserved for the admin console",
                "t.ini:3: error: \"a\": the value of user has no closing single quote",
                "t.ini:3: error: \"a\": unknown key \"hots\"; did you mean \"host\"?",
                "t.ini:3: error: \"a\": invalid value \"many\" for pool_size; expected auto or an integer of at least 0, or -1 for the default",
                "t.ini:4: error: \"b\": invalid value \"a,,b\" for host; expected a host name, an address, /directory or @name, or a comma-separated list of them",
                "t.ini:6: error: unknown setting \"pool_mod\"; did you mean \"pool_mode\"?",
                "t.ini:7: error: invalid value \"none\" for listen_port; expected 1 to 65535",
                "t.ini:9: error: \"u\": server_lifetime is not allowed here; set server_lifetime in [pgbouncer] or in an entry of [databases]",
                "t.ini:11: error: a peer's name must be its ID, from 1 to 16383",
                "t.ini:12: error: a peer's name must be its ID, from 1 to 16383",
                "t.ini:13: error: peer 3 has no host",
                "t.ini:14: error: \"4\": invalid value \"a,b\" for host; expected a host name, an address, /directory or @name",
                "t.ini:16: error: [web]: invalid value \"nowhere\" for listen; expected a comma-separated list of *:port, address:port, [IPv6]:port, name:port, /path or @name",
                "t.ini:17: error: frontend \"in\" has no bind address; add one, such as bind = *:5433",
                "t.ini:18: error: frontend \"in\": server \"a\" must start with an address: host:port, [IPv6]:port or a Unix socket path",
                "t.ini:19: error: unknown section [databse]; did you mean \"databases\"?; valid sections are [pgbouncer], [databases], [users], [peers], [cluster], [web], [metrics] and [frontend NAME]",
            ],
            problems
                .Where(p => p.Contains(": error:", StringComparison.Ordinal))
                .Select(p => p.Split("; expected one of dbname")[0])
        );
    }

    [Fact]
    public void Keys_of_an_entry_take_units_and_minus_one()
    {
        var config = ConfigText.LoadValid(
            "[databases]\na = host=x user=u server_lifetime=2h query_wait_timeout=2min pool_size=-1 reserve_pool=3\n[pgbouncer]\nauth_type=any\n"
        );

        var entry = config.Databases["a"];
        var settings = config.GetSettings(entry);
        Assert.Equal(
            (TimeSpan.FromHours(2), TimeSpan.FromMinutes(2)),
            (settings.ServerLifetime, settings.QueryWaitTimeout)
        );
        Assert.Equal((false, 3), (entry.Overrides.Has("pool_size"), settings.ReservePoolSize));
    }

    [Fact]
    public void A_password_is_never_shown()
    {
        var (config, problems) = ConfigText.Load(
            "[databases]\na = host=x user=u password=hunter2\nb = password=hunter2 hunter2\nc = password=hunter2 pool_size=x\n[pgbouncer]\nauth_type=any\n"
        );

        Assert.Null(config);
        Assert.DoesNotContain("hunter2", string.Concat(problems), StringComparison.Ordinal);
        Assert.DoesNotContain(
            "hunter2",
            ConfigText
                .LoadValid("[databases]\na = host=x user=u password=hunter2\n[pgbouncer]\nauth_type=any\n")
                .Databases["a"]
                .ToString(),
            StringComparison.Ordinal
        );
    }

    /// <summary>After another digest of the same entry, an upgrade would replace all its servers.</summary>
    [Fact]
    public void The_key_of_an_entrys_servers_is_the_same_in_every_version()
    {
        var config = ConfigText.LoadValid(
            "[databases]\na = host=x user=u require_auth=md5 channel_binding=disable target_session_attrs=read-write "
                + "load_balance_hosts=leastconn quality_of_service=background\n[pgbouncer]\nauth_type=any\n"
        );

        Assert.Equal(
            Convert.ToHexStringLower(
                SHA256.HashData(
                    "dbname=a\0host=x:5432\0user=u\0load_balance_hosts=leastconn\0target_session_attrs=ReadWrite\0"u8
                        + "require_auth=Md5\0channel_binding=Disable\0quality_of_service=Background\0"u8
                )
            ),
            ServerKey.Compute(config.Databases["a"])
        );
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("pool_size=9 pool_mode=statement server_lifetime=5", true)]
    [InlineData("dbname=other", false)]
    [InlineData("port=1", false)]
    [InlineData("connect_query='select 1'", false)]
    [InlineData("load_balance_hosts=disable", false)]
    [InlineData("password=new", false)]
    [InlineData("follower_reads=1 flavor=cockroachdb", false)]
    public void Servers_are_reused_unless_their_connection_options_changed(string change, bool canReuse)
    {
        var originalEntry = LoadSingleDatabase("");

        Assert.Equal(canReuse, LoadSingleDatabase(change).CanReuseServersOf(originalEntry));

        static DatabaseConfig LoadSingleDatabase(string entryOptions) =>
            ConfigText
                .Load($"[databases]\na = host=x user=u {entryOptions}\n[pgbouncer]\nauth_type=any\n")
                .Config!.Databases["a"];
    }

    [Fact]
    public void Problems_beyond_the_limit_are_summarized_in_one_line()
    {
        var (_, problems) = ConfigText.Load("[pgbouncer]\n" + string.Concat(Enumerable.Repeat("bad line\n", 5_000)));

        Assert.Equal(ProblemList.MaxProblems + 1, problems.Length);
        Assert.Contains(problems, p => p.Contains("more problems", StringComparison.Ordinal));
    }
}
