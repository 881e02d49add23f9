using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

public sealed class DepartedUserTests
{
    [Fact]
    public async Task A_user_with_an_idle_client_keeps_its_secret_and_its_limits()
    {
        await using var world = World.Start(
            """
            auth_user = bob
            auth_query = secret $1
            server_idle_timeout = 1
            pool_idle_timeout = 1
            max_user_connections = 1
            max_user_client_connections = 2
            """
        );
        world.Database.AuthMethod = LoginMethod.Md5;
        world.Database.Secrets["erin"] = world.Database.Secrets["bob"] = World.Password;
        var idleClient = world.Login("erin");
        world.AdvanceSeconds(30);

        Assert.Null(idleClient.Execute("begin; echo back").Error);
        world.BeginLogin("erin", "other");
        Assert.Single(world.Database.Backends, backend => backend.UserName == "erin");
        Assert.Equal("53300", world.BeginLogin("erin").FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_keeps_only_its_newest_empty_pools_and_the_totals_of_all()
    {
        string[] users = [.. Enumerable.Range(0, 40).Select(i => $"pod{i}")];
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "server_idle_timeout = 1",
                Userlist = users.Append("alice").ToDictionary(user => user, _ => World.Password),
            }
        );
        var idleClient = world.Login();
        world.Login("pod0", "other").Terminate();

        foreach (var user in users)
        {
            var client = world.Login(user);
            client.Execute("echo once");
            client.Terminate();
            world.AdvanceSeconds(0.5);
        }

        world.AdvanceSeconds(4);
        var database = world.PoolStats().Pool.Database;
        Assert.Equal(
            ["alice", .. users[^IdlePoolPruner.MaxEmptyPools..]],
            database.Pools.All.Select(pool => pool.User.Name)
        );
        Assert.Single(world.Pools.All, pool => pool.Database.Name == "other");
        var totals = Counters.Sum([
            database.RetiredCounters!,
            .. database.Pools.All.SelectMany(pool => pool.CountersByReactor),
        ]);
        Assert.Equal(users.Length, totals.Queries);
        Assert.Equal("back", world.Login("pod0").Execute("echo back").Row);
        Assert.Equal("still", idleClient.Execute("echo still").Row);
        world.AssertClean();
    }
}
