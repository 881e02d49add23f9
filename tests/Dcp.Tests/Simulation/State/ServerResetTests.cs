using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// The occasions for a reset, and its failures. All clients share one server. The system tests check with a real
/// database that the reset's statements remove all state.
/// </summary>
public sealed class ServerResetTests
{
    /// <summary>Sets a custom setting in a way that dcp can neither read from the text nor query.</summary>
    private const string HiddenSetSql = "set_config app.secret 7 set_any()";

    private static readonly string[] s_resetStatements =
    [
        "RESET SESSION AUTHORIZATION",
        "RESET ROLE",
        "RESET ALL",
        "CLOSE ALL",
        "UNLISTEN *",
        "SELECT pg_catalog.pg_advisory_unlock_all()",
        "DISCARD TEMP",
        "DISCARD SEQUENCES",
        "SELECT pg_catalog.set_config('seed'",
    ];

    /// <summary>A pipeline cannot share its packet with the reset.</summary>
    [Theory]
    [InlineData("bob", "", 1)]
    [InlineData("bob", "", 2)]
    [InlineData("alice", "server_clean_always = 1", 1)]
    [WholeRequests("The number of requests in the input decides how the server is reset.")]
    public async Task A_server_gets_a_full_reset_for_another_login(string user, string settings, int requestCount)
    {
        await using var world = Start(settings);
        var (one, two) = (world.Login(), world.Login(user));
        one.Execute("SELECT pg_catalog.nextval('ids')");
        world.Database.ExecutedStatements.Clear();

        two.Send(output =>
        {
            for (var i = 0; i < requestCount; i++)
                FrontendMessages.WriteQuery(output, "tick");
        });
        world.Run();

        AssertWasResetBefore(world, "tick");
        Assert.Single(world.Database.GetExecuted("DISCARD PLANS"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "create temp table t")]
    [InlineData("", "begin")]
    [InlineData("server_reset_query_always = 1\nserver_reset_query =", "create temp table t")]
    [InlineData("pool_mode = session\nserver_reset_query = echo custom", "echo one")]
    public async Task A_server_gets_a_full_reset_when_a_client_that_holds_it_disconnects(string settings, string sql)
    {
        await using var world = Start(settings);
        var client = world.Login();
        client.Execute("SELECT pg_catalog.nextval('ids')");
        client.Execute(sql);
        world.Database.ExecutedStatements.Clear();

        client.Terminate();
        world.Run();
        world.Login().Execute("SELECT pg_catalog.lastval()");

        AssertWasResetBefore(world, "SELECT pg_catalog.lastval()");
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(HiddenSetSql, false, "")]
    [InlineData(HiddenSetSql, true, "")]
    [InlineData(HiddenSetSql, false, "server_reset_query_always = 1\nserver_reset_query = SELECT pg_catalog.now()")]
    [InlineData("values a 0", false, $"server_reset_query_always = 1\nserver_reset_query = {HiddenSetSql}")]
    public async Task A_setting_that_no_query_shows_reaches_no_other_client(
        string sql,
        bool isCockroach,
        string settings
    )
    {
        await using var world = Start(settings);
        if (isCockroach)
            world.Database.BecomeCockroach();
        var (one, two) = (world.Login(), world.Login());

        Assert.Null(one.Execute(sql).Error);

        Assert.Equal(SqlState.UndefinedObject, two.Execute("show app.secret").SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [WholeMessages("The disconnect must arrive before dcp has queried the session.")]
    public async Task A_client_that_disconnects_before_its_state_is_captured_leaves_none(bool waitsForResponse)
    {
        await using var world = Start();
        var (one, two) = (world.Login(), world.Login());
        one.Execute("begin");
        one.Execute("values a 0; set app.secret to 7; prepare p as echo x");
        one.Send(output =>
        {
            FrontendMessages.WriteQuery(output, "commit");
            if (!waitsForResponse)
                FrontendMessages.WriteTerminate(output);
        });
        one.OnInput = one.Connection.Abort;
        world.AdvanceSeconds(1);

        Assert.Equal(SqlState.UndefinedObject, two.Execute("show app.secret").SqlState);
        Assert.Equal(SqlState.InvalidStatementName, two.Execute("execute p").SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_statement_prepared_by_SQL_reaches_no_client_with_the_same_settings()
    {
        await using var world = Start();
        var (one, two) = (world.Login(), world.Login());
        one.Execute("prepare p as echo one");

        Assert.Equal(SqlState.InvalidStatementName, two.Execute("execute p").SqlState);
        Assert.Null(one.Execute("execute p").Error);
        world.AssertClean();
    }

    [Fact]
    public async Task A_reset_for_another_login_leaves_the_client_its_own_channels()
    {
        await using var world = Start();
        var (one, two) = (world.Login(), world.Login("bob"));
        one.Execute("listen news");
        two.Execute("listen news");
        one.Execute("values a 0");
        two.Execute("values a 0");

        Assert.Contains("news", two.Execute("SELECT 'l' FROM pg_listening_channels()").Rows);
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "RESET ALL")]
    [InlineData("", "DEALLOCATE")]
    [InlineData("pool_mode = session", "DISCARD ALL")]
    [InlineData("pool_mode = session\nserver_reset_query = echo custom", "echo custom")]
    public async Task A_server_whose_reset_fails_is_closed(string settings, string failingSql)
    {
        await using var world = Start(settings);
        var client = world.Login();
        client.Execute("prepare p as echo x");
        client.Execute("create temp table t");
        world.Database.GetError = sql => sql.StartsWith(failingSql, StringComparison.Ordinal) ? "53200" : null;

        client.Terminate();
        world.Run();

        Assert.Single(world.Database.GetExecuted(failingSql));
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reset_uses_SET_for_the_seed_only_if_set_config_is_refused(bool isRefused)
    {
        await using var world = Start();
        var client = world.Login();
        client.Execute("create temp table t");
        world.Database.GetError = sql =>
            isRefused && sql.Contains("set_config", StringComparison.Ordinal) ? SqlState.InsufficientPrivilege : null;

        client.Terminate();
        world.Run();

        Assert.Equal(isRefused, world.Database.GetExecuted("SET seed").Any());
        Assert.Single(world.Database.Backends);
        world.AssertClean();
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("server_reset_query_always = 1", false)]
    [InlineData("server_reset_query_always = 1", true)]
    public async Task An_extension_s_state_is_removed_or_its_server_is_closed(string settings, bool isLasting)
    {
        await using var world = Start(settings);
        world.Database.Schema.Functions =
        [
            new ScriptedFunction("dblink_connect", Extension: "dblink"),
            new ScriptedFunction("audit", "BEGIN PERFORM dblink_connect('log'); END"),
        ];
        world.Database.Schema.HasLastingExtensionState = isLasting;
        var client = world.Login();

        client.Execute("values a 0 1 3 audit()");

        Assert.Single(world.Database.Queries, sql => sql.Contains("dblink_disconnect", StringComparison.Ordinal));
        Assert.Equal(isLasting ? 0 : 1, world.Database.Backends.Count);
        world.AssertClean();
    }

    [Fact]
    [WholeMessages("Only a request that has arrived whole can share its packet.")]
    public async Task A_reset_and_the_client_s_settings_cost_no_round_trip()
    {
        await using var world = Start(host: "10.0.0.5");
        _ = new DistantLink(world, "10.0.0.5", "10.0.0.1", milliseconds: 20);
        var (one, two) = (world.BeginLogin(), world.BeginLogin("bob"));
        world.AdvanceSeconds(1);
        two.SendQuery("set TimeZone to 'Asia/Tokyo'");
        world.AdvanceSeconds(1);
        two.ReadResponse();
        one.SendQuery("values a 0");
        world.AdvanceSeconds(1);

        two.SendQuery("show TimeZone");
        world.AdvanceSeconds(0.03);

        Assert.Equal("Asia/Tokyo", two.ReadResponse().Row);
    }

    [Fact]
    public async Task Clients_with_equal_settings_share_a_server_without_a_statement_of_dcp()
    {
        await using var world = Start();
        var (one, two) = (world.Login(), world.Login());
        one.Execute("set app.tenant to 7");
        two.Execute("set app.tenant to 7");
        one.Execute("values one 0");
        world.Database.ExecutedStatements.Clear();

        two.Execute("values two 0");

        Assert.Equal(["values two 0"], world.Database.GetExecuted(""));
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_whose_rollback_fails_is_closed()
    {
        await using var world = Start();
        var client = world.Login();
        client.Execute("begin");
        world.Database.GetError = sql => sql == "ROLLBACK" ? "53200" : null;

        client.Terminate();
        world.Run();

        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_gets_its_state_again_after_the_reset_of_a_client_with_the_same()
    {
        await using var world = Start();
        var (one, two) = (world.Login(), world.Login());
        foreach (var client in new[] { two, one })
        {
            client.Execute("set app.tenant to 7");
            client.Execute("prepare p as echo x");
        }

        one.Execute("create temp table t");
        one.Terminate();
        world.Run();

        Assert.Equal("7", two.Execute("show app.tenant").Row);
        Assert.Null(two.Execute("execute p").Error);
        world.AssertClean();
    }

    [Fact]
    public async Task With_server_reset_query_always_the_query_runs_after_each_transaction()
    {
        await using var world = Start("server_reset_query_always = 1\nserver_reset_query = values reset 0");
        var client = world.Login();
        var count = world.Database.AttemptCounts.GetValueOrDefault("reset");

        client.Execute("values a 0");
        client.Execute("values a 0");

        Assert.Equal(count + 2, world.Database.AttemptCounts["reset"]);
        world.AssertClean();
    }

    [Fact]
    public async Task A_changed_catalog_also_resets_the_servers_that_did_not_read_it()
    {
        await using var world = World.Start();
        world.Database.Schema.Functions = [new("set_secret", "BEGIN RETURN 1; END")];
        var (one, two) = (world.Login(), world.Login());
        one.Execute("begin");
        var processId = one.Execute("pid").Row;
        world.Database.Schema.Functions = [new("set_secret", "BEGIN PERFORM set_config('app.secret','7',false); END")];
        // Stands for a call of the new function, whose effect dcp does not know yet.
        one.Execute("set_config app.secret 7");
        // Without a login, that server cannot be retired.
        two.Execute("values a 0");
        world.Database.StopListening();
        world.AdvanceSeconds(20);
        two.Execute("values a 0");
        one.Execute("commit");

        two.Execute("begin");

        Assert.Equal(processId, two.Execute("pid").Row);
        Assert.Equal(SqlState.UndefinedObject, two.Execute("show app.secret").SqlState);
        world.AssertClean();
    }

    /// <summary>The name may now belong to another role than the one that the server has.</summary>
    [Fact]
    [WholeRequests("Only a request that has arrived whole can share its packet with the settings.")]
    public async Task A_role_that_an_earlier_client_has_left_on_a_server_is_set_again()
    {
        await using var world = World.Start();
        world.Database.Defaults["role"] = "none";
        SimClient[] earlier = [world.Login(), world.Login()];
        foreach (var sql in new[] { "set role to clerk", "begin", "commit" })
            Array.ForEach(earlier, client => client.Execute(sql));
        var later = world.Login();
        later.Execute("set role to clerk");
        var firstServer = later.Execute("pid").Row;
        earlier[0].Execute("begin");
        world.Database.ExecutedStatements.Clear();

        Assert.NotEqual(firstServer, later.Execute("pid").Row);

        Assert.Single(world.Database.GetExecuted("SELECT pg_catalog.set_config('role','clerk'"));
        world.AssertClean();
    }

    private static World Start(string settings = "", string host = "10.0.0.1")
    {
        var world = World.Start(
            new WorldOptions { Databases = $"app = host={host} user=app pool_size=1", Settings = settings }
        );
        world.Database.Schema.Functions = [new ScriptedFunction("set_any", "BEGIN EXECUTE command; END")];
        return world;
    }

    private static void AssertWasResetBefore(World world, string nextSql)
    {
        Assert.NotEmpty(world.Database.GetExecuted(nextSql));
        var executed = world.Database.GetExecuted("").TakeWhile(sql => sql != nextSql).ToList();
        Assert.All(s_resetStatements, expected =>
            Assert.Contains(executed, sql => sql.StartsWith(expected, StringComparison.Ordinal))
        );
    }
}
