using System.Text;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Long Parse and Bind messages, which the relay has to collect.</summary>
public sealed class LongStatementTests
{
    private const int LongPadding = 300_000;

    [Theory]
    [InlineData("")]
    [InlineData("mine")]
    public async Task Each_client_runs_its_own_long_statement_on_a_shared_server(string name)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (first, second) = (world.Login(), world.Login());
        string padding = new(' ', LongPadding);

        Assert.Null(Parse(first, name, $"values a 0 1 3{padding}").Error);
        Assert.Null(Parse(second, name, $"values a 0 2 3{padding}").Error);

        Assert.Equal(("SELECT 1", "SELECT 2"), (Execute(first, name).Tag, Execute(second, name).Tag));
        world.AssertClean();
    }

    [Fact]
    public async Task A_long_Parse_that_the_server_skips_prepares_nothing()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        var sql = $"values a 0 1 3{new string(' ', LongPadding)}";
        var bytes = MessageBytes.From(output =>
        {
            FrontendMessages.WriteParse(output, "", "bad");
            FrontendMessages.WriteFlush(output);
            FrontendMessages.WriteParse(output, "mine", sql);
            FrontendMessages.WriteSync(output);
        });

        // The error arrives while dcp collects the long message.
        world.Database.SetStalled(true);
        client.SendBytes(bytes.AsSpan(..^100));
        world.Run();
        world.Database.SetStalled(false);
        world.Run();
        client.SendBytes(bytes.AsSpan(^100..));
        world.Run();

        Assert.Equal(SqlState.SyntaxError, client.ReadResponse().SqlState);
        Assert.Equal(SqlState.InvalidStatementName, Execute(client, "mine").SqlState);
        Assert.Null(Parse(client, "mine", sql).Error);
        Assert.Equal("SELECT 1", Execute(client, "mine").Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task A_long_Parse_waits_for_the_outcome_of_an_earlier_Parse_with_its_name()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        world.Database.SetStalled(true);
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "mine", "bad");
            FrontendMessages.WriteSync(output);
            FrontendMessages.WriteParse(output, "mine", $"values a 0 1 3{new string(' ', LongPadding)}");
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        world.Database.SetStalled(false);
        world.Run();

        Assert.Equal(SqlState.SyntaxError, client.ReadResponse().SqlState);
        Assert.Null(client.ReadResponse().Error);
        Assert.Equal("SELECT 1", Execute(client, "mine").Tag);
        world.AssertClean();
    }

    /// <summary>A lock on a standby would not exclude the clients on the primary.</summary>
    [Fact]
    public async Task A_long_statement_cannot_take_an_advisory_lock_on_a_standby()
    {
        await using var world = ReadRoutingWorld.Start("declared", out var standby);
        var client = ReadRoutingWorld.Login(world);
        client.Execute("begin read only");
        client.Execute(ReadRoutingWorld.ReadSql);

        var response = client.ExecuteExtended($"values b 0 1 3 pg_advisory_xact_lock(1){new string(' ', LongPadding)}");

        Assert.Equal(SqlState.FeatureNotSupported, response.SqlState);
        Assert.Empty(standby.GetExecuted("values b"));
    }

    /// <summary>The second parameter only makes the Bind long.</summary>
    [Theory]
    [InlineData("$1,'7',false", "app.tenant")]
    [InlineData("'app.tenant',$1,false", "7")]
    [InlineData("'app.tenant','7',$1", "false")]
    public async Task A_long_Bind_changes_a_setting_as_a_short_one_does(string arguments, string value)
    {
        Assert.Equal(await RunAsync(padding: 0), await RunAsync(LongPadding));

        async Task<string[]> RunAsync(int padding)
        {
            await using var world = World.Start("default_pool_size = 1");
            var (client, other) = (world.Login(), world.Login());
            Assert.Null(Parse(client, "mine", $"SELECT pg_catalog.set_config({arguments}) /* $2 */").Error);

            Assert.Equal("7", Execute(client, "mine", value, new string('x', padding)).Row);

            Assert.Equal(("", "app.tenant=7"), (other.Execute("settings").Row, client.Execute("settings").Row));
            world.AssertClean();
            return [.. world.Database.ExecutedStatements];
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(LongPadding)]
    public async Task A_statement_whose_columns_have_changed_does_not_run_on_a_new_server(int padding)
    {
        await using var world = World.Start();
        var client = world.Login();
        Assert.Null(Parse(client, "mine", "SELECT pg_catalog.set_config('app.tenant','7',$1) /* $2 */").Error);
        world.Database.Schema.ColumnType = 20;
        world.Pools.All.Single().CloseAll("the next server has no statements");

        var response = Execute(client, "mine", "false", new string('x', padding));

        Assert.Equal(SqlState.FeatureNotSupported, response.SqlState);
        Assert.Empty(world.Database.GetExecuted("SELECT pg_catalog.set_config('app.tenant'"));
        world.AssertClean();
    }

    private static SimResponse Parse(SimClient client, string name, string sql)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, $"before {name}", "values short 0 1 3");
            FrontendMessages.WriteParse(output, name, sql);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        return client.ReadResponse();
    }

    private static SimResponse Execute(SimClient client, string name, params string[] values)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", name, [], [.. values.Select(Encoding.UTF8.GetBytes)], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        return client.ReadResponse();
    }
}
