using Dcp.Tests.Simulation;

namespace Dcp.Tests.Admin;

public sealed class KillClientTests
{
    [Theory]
    [InlineData("", "begin; sleep 20000", 1)]
    [InlineData("", "begin; sleep 20000", 1, true)]
    [InlineData("cancel_abandoned=0", "sleep 20000", 1)]
    [InlineData("", "begin", 0)]
    public async Task A_running_statement_is_canceled_and_its_server_closed(
        string keys,
        string sql,
        int cancelCount,
        bool isPausing = false
    )
    {
        await using var world = World.Start(
            new WorldOptions { Databases = $"app = host=10.0.0.1 {keys}", Settings = "admin_users = alice" }
        );
        var client = world.Login("bob");
        client.SendQuery(sql);
        world.Run();
        var id = world.Administer("SHOW HOLDERS").Rows[2];
        if (isPausing)
            world.Login("alice", "pgbouncer").SendQuery("PAUSE app");
        var admin = world.Login("alice", "pgbouncer");

        // A warning would come only after two seconds.
        admin.SendQuery($"KILL_CLIENT {id}");
        world.AdvanceSeconds(1);

        Assert.Equal("KILL_CLIENT", admin.ReadResponse().Tag);
        Assert.StartsWith("admin forced disconnect", client.FatalError?.Message, StringComparison.Ordinal);
        Assert.Equal((cancelCount, 0), (world.Database.CancelCount, world.Database.Backends.Count));
        world.AssertClean();
    }
}
