using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>A prepared statement fails when dcp prepares it again, perhaps on a logical copy of the database.</summary>
public sealed class MovedTypeTests
{
    private const int TextType = 25;
    private const int UserType = 20_000;

    [Theory]
    [InlineData(UserType, "copy", "XX000", true)]
    [InlineData(UserType, "copy", "42883", true)]
    [InlineData(UserType, "copy", "55P03", false)]
    [InlineData(UserType, "copy", "57014", false)]
    [InlineData(UserType, "app", "42883", false)]
    [InlineData(TextType, "copy", "42883", false)]
    public async Task A_client_is_disconnected_only_if_the_error_may_come_from_an_outdated_OID(
        int parameterType,
        string newDatabase,
        string sqlState,
        bool isDisconnected
    )
    {
        await using var world = World.Start(new WorldOptions { Databases = "app = host=10.0.0.1" });
        world.Database.Schema.ParameterType = parameterType;
        var client = world.Login();
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "s", "echo $1");
            FrontendMessages.WriteDescribe(output, ObjectKind.Statement, "s"u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        Assert.Null(client.ReadResponse().Error);
        Assert.Null(world.Reload(new WorldOptions { Databases = $"app = host=10.0.0.1 dbname={newDatabase}" }));
        world.Pools.All.Single().CloseAll("the next server has no statements");
        world.Database.Schema.ParameterError = sqlState;

        client.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", "s", [], ["x"u8.ToArray()], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();

        Assert.Equal(isDisconnected ? SqlState.AdminShutdown : null, client.FatalError?.SqlState);
        if (!isDisconnected)
        {
            Assert.Equal(sqlState, client.ReadResponse().SqlState);
            Assert.Equal("still here", client.Execute("echo still here").Row);
        }

        world.AssertClean();
    }
}
