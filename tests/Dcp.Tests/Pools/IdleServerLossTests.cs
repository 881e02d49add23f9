using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Pools;

public sealed class IdleServerLossTests
{
    [Fact]
    public void A_server_that_is_lost_just_as_a_client_takes_it_is_left_to_that_client()
    {
        FakePool pool = new(PoolerSettings.Default with { ServerCheckQuery = "" });
        var server = Assert.Single(pool.OpenIdleServers(1));
        Assert.Same(server, pool.Acquire(FakePool.CreateWaiter()).Server);

        var decision = pool.Scheduler.OnIdleServerLost(server, CloseReason.ServerLost, pool.Now);

        Assert.Equal((PoolAction.Wait, ServerState.Active), (decision.Action, server.State));
    }
}
