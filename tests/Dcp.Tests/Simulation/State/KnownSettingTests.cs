using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// The result of SET and RESET follows from their texts, so the database is not asked for its settings.
/// </summary>
public sealed class KnownSettingTests
{
    private const string PgSettingsView = "pg_catalog.pg_settings";

    [Fact]
    public async Task A_standalone_SET_needs_no_probe()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        client.Execute("set search_path to mine");
        client.Execute("set statement_timeout to 7");
        Assert.Empty(world.Database.GetExecuted("SELECT 's'"));
        AssertTracked(world, client, other, ("search_path", "mine"), ("statement_timeout", "7"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_custom_setting_beyond_the_limit_pins_only_its_own_client()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        for (var i = 0; i < CustomSettingNames.MaxCount; i++)
            client.Execute($"set app.n{i} to 1");
        client.Execute("set app.one to 1");
        other.Execute("set app.tenant to 1");
        other.Execute("set search_path to mine");
        other.Execute("set app.n1 to 1");

        Assert.Equal(1, world.PoolStats().InUseCount);
        Assert.Equal("1", client.Execute("show app.one").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_standalone_RESET_needs_no_probe()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        var defaultSearchPath = client.Execute("show search_path").Row;
        client.Execute("set search_path to mine");
        client.Execute("set statement_timeout to 7");
        client.Execute("reset search_path");
        AssertTracked(world, client, other, ("search_path", defaultSearchPath), ("statement_timeout", "7"));
        client.Execute("set search_path to mine");
        client.Execute("reset all");
        AssertTracked(
            world,
            client,
            other,
            ("search_path", defaultSearchPath),
            ("statement_timeout", other.Execute("show statement_timeout").Row)
        );
        Assert.DoesNotContain(world.Database.ExecutedStatements, line =>
            line.Contains(PgSettingsView, StringComparison.Ordinal)
        );
        world.AssertClean();
    }

    [Fact]
    public async Task A_standalone_DISCARD_ALL_needs_no_probe()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login("alice", "app", ("options", "-c search_path=mine")), world.Login());
        client.Execute("set search_path to other");
        client.Execute("set statement_timeout to 7");
        var probesBefore = world.Database.GetExecuted("SELECT 's'").Count();
        client.Execute("discard all");
        Assert.Equal(probesBefore, world.Database.GetExecuted("SELECT 's'").Count());
        AssertTracked(
            world,
            client,
            other,
            ("search_path", "mine"),
            ("statement_timeout", other.Execute("show statement_timeout").Row)
        );
        client.Execute("listen news");
        client.Execute("discard all");
        client.Execute("discard all");
        world.AssertClean();
    }

    [Fact]
    public async Task Settings_that_the_database_reports_need_no_query()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        client.Execute("set DateStyle to German");
        AssertTracked(world, client, other, ("DateStyle", "German"));
        Assert.Empty(world.Database.GetExecuted("SELECT 's'"));
        world.AssertClean();
    }

    [Fact]
    public async Task An_extended_protocol_SET_needs_no_probe()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        client.ExecuteExtended("set search_path to mine");
        Assert.Empty(world.Database.GetExecuted("SELECT 's'"));
        AssertTracked(world, client, other, ("search_path", "mine"));
        world.AssertClean();
    }

    [Fact]
    public async Task The_database_is_probed_when_the_text_does_not_show_the_value()
    {
        await using var world = World.Start("pool_mode = transaction\ndefault_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        var defaultSearchPath = client.Execute("show search_path").Row;
        client.Execute("begin");
        client.Execute("set search_path to mine");
        client.Execute("rollback");
        AssertProbeCount(world, 0);
        AssertTracked(world, client, other, ("search_path", defaultSearchPath));

        client.Execute("begin");
        client.Execute("set search_path to mine");
        client.Execute("commit");
        AssertProbeCount(world, 0);
        AssertTracked(world, client, other, ("search_path", "mine"));

        client.Execute("set nonsense");
        AssertProbeCount(world, 1);

        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "", "set search_path to yours");
            FrontendMessages.WriteBind(output, "", "", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteParse(output, "", "fail 42P01");
            FrontendMessages.WriteBind(output, "", "", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        client.ReadResponse();
        AssertProbeCount(world, 2);
        world.AssertClean();
    }

    [Theory]
    [InlineData("reset search_path", "search_path", "mine")]
    [InlineData("reset all", "search_path", "mine")]
    [InlineData("set search_path to default", "search_path", "mine")]
    [InlineData("reset statement_timeout", "search_path", "other")]
    public async Task In_session_pooling_a_standalone_RESET_needs_no_probe(string resetSql, string name, string value)
    {
        await using var world = World.Start("pool_mode = session");
        var client = world.Login("alice", "app", ("options", "-c search_path=mine"));
        client.Execute("set search_path to other");
        client.Execute("set statement_timeout to 7");
        client.Execute(resetSql);
        Assert.Equal(value, client.Execute($"show {name}").Row);
        Assert.Empty(world.Database.GetExecuted("SELECT 's'"));
        world.AssertClean();
    }

    private static void AssertProbeCount(World world, int expected) =>
        Assert.Equal(
            expected,
            world.Database.ExecutedStatements.Count(line => line.Contains(PgSettingsView, StringComparison.Ordinal))
        );

    /// <summary>
    /// Asserts that the client has these settings on every server, and that the other client is unaffected.
    /// </summary>
    private static void AssertTracked(
        World world,
        SimClient client,
        SimClient other,
        params (string Name, string Value)[] settings
    )
    {
        var otherClientValues = settings.Select(setting => other.Execute($"show {setting.Name}").Row).ToArray();
        other.Execute("begin");
        foreach (var (name, value) in settings)
            Assert.Equal(value, client.Execute($"show {name}").Row);
        other.Execute("commit");
        client.Execute("begin");
        for (var i = 0; i < settings.Length; i++)
            Assert.Equal(otherClientValues[i], other.Execute($"show {settings[i].Name}").Row);
        client.Execute("commit");
        Assert.True(world.Database.LoginCount <= 2);
    }
}
