using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Faults between the end of a transaction and the response to the pooler's query for its session state. The system
/// tests check the query itself with a real database.
/// </summary>
public sealed class SessionStateTests
{
    [Fact]
    public async Task No_probe_is_sent_within_the_remainder_of_a_failed_copy()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        var remainingBytes = FailWithinCopy(world, one);
        two.SendQuery("echo mine");
        world.Run();
        Assert.Equal(0, two.ResponseCount);

        one.SendBytes(remainingBytes);
        world.Run();
        Assert.Equal("mine", two.ReadResponse().Row);
        Assert.Equal("UTC", two.Execute("show TimeZone").Row);
        Assert.Equal("Asia/Tokyo", one.Execute("show TimeZone").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_disconnects_within_a_failed_copy_leaves_nothing_to_others()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        FailWithinCopy(world, one);
        one.Abort();
        world.Run();

        Assert.Equal("UTC", two.Execute("show TimeZone").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>
    /// One ReadyForQuery too many, as from a server with a protocol error. The client's query is answered in any case,
    /// or its connection ends; no client gets the rows of the pooler's own query.
    /// </summary>
    [Fact]
    public async Task A_stray_ready_for_query_does_not_leak_a_probe_s_response_to_a_client()
    {
        await using var world = World.Start(
            new WorldOptions { Settings = "default_pool_size = 1", PipeCapacity = 300 }
        );
        world.Database.LoginBehaviour = LoginBehaviour.UnexpectedMessage;
        for (var i = 0; i < 20; i++)
        {
            var client = world.BeginLogin("alice", "app", ("application_name", $"c{i}"), ("TimeZone", $"Zone/{i}"));
            if (!client.IsLoggedIn)
                continue;
            client.SendQuery("echo own");
            world.Run();
            if (client.ResponseCount > 0)
                Assert.Equal("own", client.ReadResponse().Row);
            else
                Assert.True(client.IsClosed);
        }

        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        world.AssertClean();
    }

    /// <summary>
    /// Sends a SET and a COPY that fails while the client is in the middle of a message. Returns the rest of the
    /// message.
    /// </summary>
    private static byte[] FailWithinCopy(World world, SimClient client)
    {
        client.SendQuery("set TimeZone to 'Asia/Tokyo';copy in fail 1");
        client.Send(output => FrontendMessages.WriteCopyData(output, "bad"u8));
        var message = MessageBytes.From(output => FrontendMessages.WriteCopyData(output, new byte[200]));
        client.SendBytes(message.AsSpan(0, 50));
        world.Run();
        Assert.Equal("22P02", client.ReadResponse().SqlState);
        return message[50..];
    }
}
