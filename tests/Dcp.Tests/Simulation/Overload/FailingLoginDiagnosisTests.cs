using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>A proxy in front of a database that is down accepts each connection, and then closes it.</summary>
public sealed class FailingLoginDiagnosisTests
{
    [Theory]
    [InlineData(0, "none")]
    [InlineData(1, "1")]
    public async Task A_pool_whose_logins_fail_names_the_failure_and_keeps_its_clients(int openCount, string count)
    {
        await using var world = World.Start("admin_users = alice\ndefault_pool_size = 5");
        var (holder, waiter) = (world.Login(), world.Login());
        if (openCount == 0)
            world.Database.Backends[0].Kill(null);
        else
            holder.SendQuery("sleep 20000");
        world.Database.LoginBehaviour = LoginBehaviour.Close;
        world.Run();
        waiter.SendQuery("echo x");

        world.AdvanceSeconds(6);
        var problem = world.AssertProblems("warning pool app/alice");
        Assert.Equal($"app/alice: dcp cannot open server connections, and has {count}.", problem.Summary);
        Assert.StartsWith("The last login failed with \"", problem.Evidence, StringComparison.Ordinal);

        world.AdvanceSeconds(10);
        world.AssertProblems("critical pool app/alice");
        Assert.Equal(0, world.Log.Count("the pool is full"));

        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        world.AdvanceSeconds(20);
        Assert.Equal("x", waiter.ReadResponse().Row);
        world.AssertNoProblems();
        world.AssertClean();
    }

    [Fact]
    public async Task A_pool_at_a_shared_limit_names_the_limit_although_its_last_login_has_failed()
    {
        await using var world = World.Start("admin_users = alice\nmax_db_connections = 2");
        var (first, second, waiter) = (world.Login("bob"), world.Login("bob"), world.Login());
        first.Execute("begin");
        world.Database.LoginBehaviour = LoginBehaviour.Close;
        world.Database.Backends[^1].Kill(null);
        world.Run();
        waiter.SendQuery("echo x");
        world.AdvanceSeconds(4);
        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        first.SendQuery("sleep 20000");
        second.SendQuery("sleep 20000");
        world.AdvanceSeconds(7);

        Assert.NotNull(world.PoolStats().Pool.LoginFailure);
        var problem = Assert.Single(world.Pooler.Log.Problems.Current, problem => problem.Subject == "app/alice");
        Assert.Contains("max_db_connections = 2 has been reached", problem.Summary, StringComparison.Ordinal);
        world.AdvanceSeconds(20);
        first.Execute("commit");
        world.AssertClean();
    }
}
