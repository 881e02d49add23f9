namespace Dcp.Tests.Simulation;

/// <summary>
/// The values in a startup packet are the session's defaults: RESET restores them, whatever values the server itself
/// was started with.
/// </summary>
public sealed class StartupResetTests
{
    [Theory]
    [InlineData("session", "reset DateStyle")]
    [InlineData("session", "reset all")]
    [InlineData("session", "discard all")]
    [InlineData("session", "set DateStyle to default")]
    [InlineData("session", "/* app:web */ set DateStyle to default")]
    [InlineData("transaction", "reset DateStyle")]
    [InlineData("transaction", "reset all")]
    [InlineData("transaction", "discard all")]
    [InlineData("transaction", "set DateStyle to default")]
    public async Task RESET_restores_the_startup_packets_value_over_the_databases_default(string mode, string resetSql)
    {
        await using var world = World.Start($"pool_mode = {mode}\ndefault_pool_size = 1");
        var client = world.Login("alice", "app", ("DateStyle", "German"));
        client.Execute("set DateStyle to 'ISO, MDY'");
        Assert.Equal("ISO, MDY", client.Parameters["DateStyle"]);
        client.Transcript = [];
        client.Execute(resetSql);

        Assert.Equal("German", client.Parameters["DateStyle"]);
        Assert.Equal('Z', client.Transcript[^1][0]);
        Assert.Equal("German", client.Execute("show DateStyle").Row);
        Assert.Equal("German", client.Parameters["DateStyle"]);
        world.AssertClean();
    }

    [Theory]
    [InlineData("session")]
    [InlineData("transaction")]
    public async Task Requests_behind_a_RESET_see_the_startup_packets_value(string mode)
    {
        await using var world = World.Start($"pool_mode = {mode}\ndefault_pool_size = 1");
        var client = world.Login("alice", "app", ("DateStyle", "German"), ("options", "-c search_path=mine"));
        foreach (
            var resetSql in (string[])["reset all", "reset search_path", "set search_path to default", "discard all"]
        )
        {
            client.Execute("set search_path to other");
            client.SendQuery(resetSql);
            client.SendQuery("show search_path");
            client.SendQuery("begin");
            client.SendQuery("show search_path");
            client.SendQuery("commit");
            world.Run();
            client.ReadResponse();
            Assert.Equal("mine", client.ReadResponse().Row);
            client.ReadResponse();
            Assert.Equal("mine", client.ReadResponse().Row);
            client.ReadResponse();
        }

        world.AssertClean();
    }

    [Theory]
    [InlineData("session")]
    [InlineData("transaction")]
    public async Task Statements_behind_a_RESET_in_the_same_message_see_the_startup_packets_value(string mode)
    {
        await using var world = World.Start(
            new WorldOptions { Settings = $"pool_mode = {mode}\ndefault_pool_size = 1", PipeCapacity = 300 }
        );
        var client = world.Login("alice", "app", ("DateStyle", "German"), ("options", "-c search_path=mine"));
        foreach (var resetSql in (string[])["reset all", "reset search_path", "set search_path to default"])
        {
            client.Transcript = [];
            client.Execute("set search_path to other");
            var response = client.Execute($"echo first;{resetSql};show search_path;;rows 3 400;show DateStyle;");
            Assert.Equal(["first", "mine"], response.Rows.Take(2));
            Assert.Equal("German", response.Rows[^1]);
            Assert.Equal(7, response.Rows.Count + 1);
            Assert.Equal(
                [resetSql.StartsWith("set", StringComparison.Ordinal) ? "SET" : "RESET"],
                response.Tags.Where(tag => tag.EndsWith("SET", StringComparison.Ordinal))
            );
            Assert.DoesNotContain(client.Transcript, message =>
                message.Contains("dcp_restores", StringComparison.Ordinal)
            );
            Assert.Equal("22012", client.Execute($"{resetSql};fail 22012;echo never").SqlState);
            Assert.Equal("mine", client.Execute("show search_path").Row);
        }

        world.AssertClean();
    }

    [Theory]
    [InlineData("session")]
    [InlineData("transaction")]
    public async Task A_reset_of_one_setting_leaves_the_others_as_they_are(string mode)
    {
        await using var world = World.Start($"pool_mode = {mode}\ndefault_pool_size = 1");
        var client = world.Login(
            "alice",
            "app",
            ("TimeZone", "Asia/Tokyo"),
            ("options", "-c search_path=mine -c statement_timeout=7")
        );
        client.Execute("set search_path to other");
        client.Execute("set TimeZone to UTC");
        client.Execute("reset statement_timeout");
        Assert.Equal("other", client.Execute("show search_path").Row);
        Assert.Equal("UTC", client.Execute("show TimeZone").Row);
        Assert.Equal("7", client.Execute("show statement_timeout").Row);
        client.Execute("begin");
        client.Execute("reset statement_timeout");
        Assert.Equal("other", client.Execute("show search_path").Row);
        Assert.Equal("UTC", client.Execute("show TimeZone").Row);
        Assert.Equal("7", client.Execute("show statement_timeout").Row);
        client.Execute("reset search_path");
        Assert.Equal("mine", client.Execute("show search_path").Row);
        client.Execute("rollback");
        Assert.Equal("other", client.Execute("show search_path").Row);
        Assert.Equal("UTC", client.Parameters["TimeZone"]);
        world.AssertClean();
    }

    /// <summary>On an unchanged server, the client's setting equals the server's own value.</summary>
    [Fact]
    public async Task A_setting_equal_to_the_databases_default_follows_its_client()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, other) = (world.Login("alice", "app", ("DateStyle", "German")), world.Login());
        one.Execute("set DateStyle to 'ISO, MDY'");
        other.Execute("discard all");
        Assert.Equal("SET", one.Execute("set search_path to mine").Tag);
        Assert.Equal("ISO, MDY", one.Execute("show DateStyle").Row);
        Assert.Equal("ISO, MDY", one.Parameters["DateStyle"]);
        other.Execute("discard all");
        one.Execute("reset search_path");
        Assert.Equal("ISO, MDY", one.Execute("show DateStyle").Row);
        other.Execute("discard all");
        one.Execute("reset DateStyle");
        Assert.Equal("German", one.Execute("show DateStyle").Row);
        Assert.Equal("ISO, MDY", other.Execute("show DateStyle").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_gets_an_error_when_its_server_dies_during_a_reset()
    {
        await using var world = World.Start("pool_mode = session\ndefault_pool_size = 1");
        var client = world.Login("alice", "app", ("DateStyle", "German"));
        client.Execute("set DateStyle to 'ISO, MDY'");
        client.SendQuery("reset DateStyle;crash");
        world.Run();

        Assert.True(client.IsClosed);
        Assert.Equal("08007", client.FatalError?.SqlState);
        Assert.Equal("well", world.Login().Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task In_a_failed_transaction_nothing_is_restored_before_it_ends()
    {
        await using var world = World.Start("pool_mode = session\ndefault_pool_size = 1");
        var client = world.Login("alice", "app", ("DateStyle", "German"), ("options", "-c search_path=mine"));
        client.Execute("begin");
        client.SendQuery("reset all;fail 22012");
        client.SendQuery("echo no");
        client.SendQuery("rollback");
        client.SendQuery("show search_path");
        world.Run();
        Assert.Equal("22012", client.ReadResponse().SqlState);
        Assert.Equal("25P02", client.ReadResponse().SqlState);
        client.ReadResponse();
        Assert.Equal("mine", client.ReadResponse().Row);
        Assert.Equal("German", client.Execute("show DateStyle").Row);
        world.AssertClean();
    }
}
