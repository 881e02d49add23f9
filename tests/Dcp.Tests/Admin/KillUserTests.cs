using Dcp.Server.Admin;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Admin;

public sealed class KillUserTests
{
    [Fact]
    public async Task The_user_s_idle_active_waiting_and_console_clients_end_and_no_others()
    {
        await using var world = World.Start("admin_users = alice\nstats_users = bob\ndefault_pool_size = 1");
        SimClient[] clients =
        [
            world.Login("bob"),
            world.Login("bob"),
            world.Login("bob"),
            world.Login("bob", "pgbouncer"),
        ];
        var other = world.Login();
        other.Execute("begin");
        clients[0].Execute("begin");
        clients[1].SendQuery("echo waits");
        world.Run();

        world.Administer("KILL_USER bob");

        Assert.All(clients, client => Assert.Equal("admin forced disconnect", client.FatalError?.Message));
        Assert.Null(other.Execute("commit").Error);
        Assert.Equal("again", world.Login("bob").Execute("echo again").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("KILL_USER anna-b.c@example.com", "anna-b.c@example.com", false)]
    [InlineData("kill_user \"Anna B\" CLUSTER", "Anna B", true)]
    public void A_name_from_a_directory_is_one_argument(string text, string user, bool isForAllNodes)
    {
        var parsed = CommandParser.Parse(text, hasCluster: true)!;

        Assert.Equal((user, isForAllNodes), (parsed.Argument, parsed.IsForAllNodes));
    }
}
