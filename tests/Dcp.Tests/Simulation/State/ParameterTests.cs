using Dcp.Server.Config;

namespace Dcp.Tests.Simulation;

/// <summary>Session parameters move with their client from server to server, and never reach another client.</summary>
public sealed class ParameterTests
{
    [Fact]
    public async Task Clients_that_share_a_server_keep_their_parameters()
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = world.Login("alice", "app", ("application_name", "one"), ("TimeZone", "Europe/Berlin"));
        var two = world.Login("alice", "app", ("application_name", "two"), ("options", "-c search_path=mine,public"));
        var three = world.Login();
        for (var round = 0; round < 3; round++)
        {
            Assert.Equal(("one", "Europe/Berlin", "\"$user\", public"), QueryParameters(one));
            Assert.Equal(("two", "UTC", "mine,public"), QueryParameters(two));
            Assert.Equal(("", "UTC", "\"$user\", public"), QueryParameters(three));
        }

        Assert.Equal(("one", "Europe/Berlin"), (one.Parameters["application_name"], one.Parameters["TimeZone"]));
        Assert.Equal(("two", "UTC"), (two.Parameters["application_name"], two.Parameters["TimeZone"]));
        Assert.Equal(("", "UTC"), (three.Parameters["application_name"], three.Parameters["TimeZone"]));
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction", 200)]
    [InlineData("session", 0)]
    public async Task Clients_see_parameters_of_the_pooler_as_with_PgBouncer(string mode, int maxPrepared)
    {
        await using var world = World.Start($"pool_mode = {mode}\nmax_prepared_statements = {maxPrepared}");
        foreach (var client in (SimClient[])[world.Login(), world.Login("alice", "app", ("application_name", "one"))])
        {
            Assert.Equal(PgBouncerVersion.Number, client.Parameters["pgbouncer.version"]);
            Assert.Equal(mode, client.Parameters["pgbouncer.pool_mode"]);
            Assert.Equal($"{maxPrepared}", client.Parameters["pgbouncer.max_prepared_statements"]);
        }

        world.AssertClean();
    }

    /// <summary>The pgbouncer.* parameters are not real settings, so dcp never sets them on a server.</summary>
    [Fact]
    public async Task Parameters_of_a_PgBouncer_behind_dcp_do_not_reach_clients()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.ExtraParameters.Add(("pgbouncer.version", "1.26.0"));
        world.Database.ExtraParameters.Add(("pgbouncer.pool_mode", "statement"));
        var client = world.Login();
        client.Transcript = [];
        Assert.Equal("well", client.Execute("echo well").Row);

        Assert.Equal(PgBouncerVersion.Number, client.Parameters["pgbouncer.version"]);
        Assert.Equal("transaction", client.Parameters["pgbouncer.pool_mode"]);
        Assert.DoesNotContain(client.Transcript, message => message.Contains("pgbouncer", StringComparison.Ordinal));
        world.AssertClean();
    }

    /// <summary>
    /// PgBouncer supports more parameters since 1.26; an older list still ignores those that it names.
    /// </summary>
    [Theory]
    [InlineData("extra_float_digits", "mine")]
    [InlineData("extra_float_digits, search_path", "\"$user\", public")]
    public async Task Reported_parameters_are_accepted_unless_they_are_listed_as_ignored(
        string ignoredNames,
        string searchPath
    )
    {
        await using var world = World.Start($"ignore_startup_parameters = {ignoredNames}");
        var client = world.Login("alice", "app", ("search_path", "mine"), ("extra_float_digits", "3"));

        Assert.Equal(searchPath, client.Execute("show search_path").Row);
        Assert.Equal("08P01", world.BeginLogin("alice", "app", ("statement_timeout", "1")).FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_setting_follows_its_client_and_is_reported_to_it_alone()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        Assert.Equal("SET", one.Execute("set TimeZone to Asia/Tokyo").Tag);
        Assert.Equal("UTC", two.Execute("show TimeZone").Row);
        Assert.Equal("UTC", two.Parameters["TimeZone"]);
        Assert.Equal("Asia/Tokyo", one.Execute("show TimeZone").Row);
        Assert.Equal("Asia/Tokyo", one.Parameters["TimeZone"]);
        world.Pools.All.Single().CloseAll("test");
        world.Run();

        Assert.Equal("Asia/Tokyo", one.Execute("show TimeZone").Row);
        Assert.Equal("UTC", two.Execute("show TimeZone").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_setting_that_was_rolled_back_is_not_restored()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("begin");
        one.Execute("set TimeZone to Asia/Tokyo");
        one.Execute("rollback");
        Assert.Equal("UTC", one.Parameters["TimeZone"]);
        two.Execute("set TimeZone to Europe/Berlin");

        Assert.Equal("UTC", one.Execute("show TimeZone").Row);
        Assert.Equal("Europe/Berlin", two.Execute("show TimeZone").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_does_not_inherit_an_earlier_client_s_application_name()
    {
        await using var world = World.Start();
        world.Login("alice", "app", ("application_name", "first"), ("TimeZone", "Europe/Berlin"));
        var unnamedClient = world.Login("alice", "app", ("TimeZone", "Europe/Berlin"));

        Assert.Equal("", unnamedClient.Parameters["application_name"]);
        Assert.Equal("", unnamedClient.Execute("show application_name").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Startup_parameters_that_were_validated_once_need_no_server_again()
    {
        await using var world = World.Start();
        world.Login("alice", "app", ("application_name", "first"), ("DateStyle", "German"));
        world.Database.Stop();
        world.Run();

        var client = world.Login("alice", "app", ("application_name", "second"), ("DateStyle", "German"));

        Assert.Equal(("second", "German"), (client.Parameters["application_name"], client.Parameters["DateStyle"]));
        world.AssertClean();
    }

    [Theory]
    [InlineData("TimeZone", "nowhere", "22023")]
    [InlineData("no_such_thing", "1", "42704")]
    public async Task A_startup_parameter_that_the_database_rejects_ends_the_login_with_its_sqlstate(
        string name,
        string value,
        string sqlState
    )
    {
        await using var world = World.Start();
        var client = world.BeginLogin("alice", "app", (name, value));

        Assert.Equal(sqlState, client.FatalError?.SqlState);
        Assert.True(client.IsClosed);
        Assert.Equal("well", world.Login().Execute("echo well").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("it's")]
    [InlineData(@"back\slash")]
    [InlineData("semi;colon")]
    [InlineData("'); drop table students; --")]
    public async Task Any_value_is_restored_unchanged(string value)
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = world.Login("alice", "app", ("application_name", value));
        world.Login().Execute("echo other");

        Assert.Equal(value, one.Execute("show application_name").Row);
        Assert.Equal(value, one.Parameters["application_name"]);
        world.AssertClean();
    }

    [Fact]
    public async Task Only_application_name_is_limited_to_ASCII_as_in_PostgreSQL()
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = world.Login("alice", "app", ("application_name", "ünï"), ("search_path", "ünïcödé"));
        world.Login().Execute("echo other");

        Assert.Equal("ünïcödé", one.Execute("show search_path").Row);
        Assert.Equal("??n??", one.Parameters["application_name"]);
        world.AssertClean();
    }

    [Theory]
    [InlineData("discard all")]
    [InlineData("reset all")]
    public async Task After_a_client_s_reset_its_startup_parameters_apply_on_every_server(string resetSql)
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = world.Login("alice", "app", ("options", "--search_path=mine"));
        var other = world.Login();
        one.Execute(resetSql);
        Assert.Equal("\"$user\", public", other.Execute("show search_path").Row);

        Assert.Equal("mine", one.Execute("show search_path").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_with_a_new_default_replaces_those_with_the_old_one()
    {
        await using var world = World.Start("default_pool_size = 3\nserver_round_robin = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("begin");
        world.Database.Defaults["TimeZone"] = "Asia/Tokyo";
        Assert.Equal("Asia/Tokyo", two.Execute("show TimeZone").Row);
        Assert.Equal("UTC", one.Execute("show TimeZone").Row);
        one.Execute("commit");

        Assert.All((SimClient[])[one, two, two, one], client =>
            Assert.Equal("Asia/Tokyo", client.Execute("show TimeZone").Row)
        );
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("DateStyle", "German", "German")]
    // The client has already encoded and escaped its request according to these two settings.
    [InlineData("client_encoding", "LATIN1", "UTF8")]
    [InlineData("standard_conforming_strings", "off", "on")]
    public async Task A_connected_client_gets_a_new_default_unless_it_affects_encoding_or_quoting(
        string name,
        string value,
        string expected
    )
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = world.Login();
        world.Database.Defaults[name] = value;
        world.Pools.All.Single().CloseAll("test");
        world.Run();
        Assert.Equal(expected, one.Execute($"show {name}").Row);
        Assert.Equal(expected, one.Parameters[name]);

        var two = world.Login();

        Assert.Equal(value, two.Parameters[name]);
        Assert.Equal(value, two.Execute($"show {name}").Row);
        Assert.Equal(expected, one.Execute($"show {name}").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task New_servers_get_the_database_entry_s_parameters()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases =
                    "app = host=10.0.0.1 application_name=pooled timezone=Asia/Tokyo client_encoding=LATIN1 datestyle=German",
            }
        );
        var client = world.Login();

        Assert.Equal(
            ("pooled", "Asia/Tokyo"),
            (client.Execute("show application_name").Row, client.Execute("show TimeZone").Row)
        );
        Assert.Equal("LATIN1", client.Parameters["client_encoding"]);
        world.AssertClean();
    }

    private static (string Name, string Zone, string Path) QueryParameters(SimClient client) =>
        (
            client.Execute("show application_name").Row,
            client.Execute("show TimeZone").Row,
            client.ExecuteExtended("show search_path").Row
        );
}
