using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Long Parse messages in the middle of a batch, which the relay has to collect.</summary>
public sealed class LongStatementTests
{
    [Theory]
    [InlineData("")]
    [InlineData("mine")]
    public async Task Each_client_runs_its_own_long_statement_on_a_shared_server(string name)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (first, second) = (world.Login(), world.Login());
        string padding = new(' ', 300_000);

        Assert.Null(Parse(first, name, $"values a 0 1 3{padding}").Error);
        Assert.Null(Parse(second, name, $"values a 0 2 3{padding}").Error);

        Assert.Equal(("SELECT 1", "SELECT 2"), (Execute(first, name).Tag, Execute(second, name).Tag));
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

    private static SimResponse Execute(SimClient client, string name)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", name, [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        return client.ReadResponse();
    }
}
