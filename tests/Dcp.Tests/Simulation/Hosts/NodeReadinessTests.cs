using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// CockroachDB's nodes announce their shutdown: new transactions go to other nodes at once, and no client is disturbed.
/// </summary>
public sealed class NodeReadinessTests
{
    private const string ReadyResponse = NodePair.ReadyResponse;
    private static readonly string s_drainingResponse = NodePair.DrainingResponse;

    [Fact]
    public async Task A_draining_node_gets_no_new_work_and_its_servers_close_when_released()
    {
        await using NodePair nodes = new("");
        nodes.OccupyServers(8);
        Assert.Equal((4, 4), nodes.BackendCounts);
        var client = nodes.World.Login();
        Assert.Null(client.Execute("begin").Error);
        var nodeIndex = nodes.FindActiveNodeIndex();

        nodes.HealthResponses[nodeIndex] = s_drainingResponse;
        nodes.World.AdvanceSeconds(1.2);
        Assert.Equal("DRAIN (UP)", nodes.GetStatus(nodeIndex));
        Assert.Equal(nodeIndex == 0 ? (1, 4) : (4, 1), nodes.BackendCounts);
        Assert.Equal("in", client.Execute("echo in").Row);
        Assert.Null(client.Execute("commit").Error);
        Assert.Equal(nodeIndex == 0 ? (0, 4) : (4, 0), nodes.BackendCounts);
        nodes.OccupyServers(8);
        Assert.Equal(nodeIndex == 0 ? (0, 8) : (8, 0), nodes.BackendCounts);
        nodes.World.AssertClean();
    }

    [Fact]
    public async Task A_server_whose_node_begins_to_drain_during_its_login_is_not_used()
    {
        await using NodePair nodes = new("pool_mode=session");
        SimClient[] clients = [.. Enumerable.Range(0, 6).Select(_ => nodes.World.Login())];
        nodes.World.Database.LoginDelay = nodes.Second.LoginDelay = TimeSpan.FromSeconds(3);
        foreach (var client in clients)
            client.SendQuery("echo here");
        nodes.World.AdvanceSeconds(1);
        Assert.True(nodes.Second.LoginCount > 0);
        nodes.HealthResponses[1] = s_drainingResponse;
        nodes.World.AdvanceSeconds(15);

        Assert.All(clients, client => Assert.Equal("here", client.ReadResponse().Row));
        Assert.Equal((6, 0), nodes.BackendCounts);
        nodes.World.AssertClean();
    }

    [Fact]
    public async Task A_node_that_is_ready_again_gets_its_share_back()
    {
        await using NodePair nodes = new("");
        nodes.HealthResponses[1] = s_drainingResponse;
        nodes.World.AdvanceSeconds(1.2);
        nodes.OccupyServers(8);
        Assert.Equal((8, 0), nodes.BackendCounts);
        nodes.HealthResponses[1] = ReadyResponse;
        nodes.World.AdvanceSeconds(10);

        Assert.Equal((4, 4), nodes.BackendCounts);
        Assert.Equal("UP", nodes.GetStatus(1));
        Assert.Equal(1, nodes.World.Log.Count("server app/10.0.0.2 is READY by its own report: L7OK 200 OK"));
        nodes.World.AssertClean();
    }

    /// <summary>
    /// More clients than servers, so that no server is idle for long: they move as their transactions end.
    /// </summary>
    [Fact]
    public async Task Under_full_load_nodes_are_balanced_within_20_percent_10_s_after_one_returns()
    {
        await using NodePair nodes = new("pool_size=60");
        SimClient[] clients = [.. Enumerable.Range(0, 90).Select(_ => nodes.World.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 100");
        RunLoad(5);
        nodes.HealthResponses[1] = s_drainingResponse;
        RunLoad(5);
        Assert.Equal((60, 0), nodes.BackendCounts);
        nodes.HealthResponses[1] = ReadyResponse;
        RunLoad(10);

        var (firstCount, secondCount) = nodes.BackendCounts;
        Assert.Equal(60, firstCount + secondCount);
        Assert.True(
            Math.Abs(firstCount - secondCount) < 0.2 * Math.Max(firstCount, secondCount),
            $"{firstCount} and {secondCount}"
        );
        nodes.World.AdvanceSeconds(1);
        Assert.All(clients, client => Assert.Null(client.ReadResponse().Error));
        nodes.World.AssertClean();

        void RunLoad(double seconds)
        {
            for (var elapsed = 0.0; elapsed < seconds; elapsed += 0.05)
            {
                nodes.World.AdvanceSeconds(0.05);
                foreach (var client in clients.Where(client => client.ResponseCount > 0))
                {
                    Assert.Null(client.ReadResponse().Error);
                    client.SendQuery("sleep 100");
                }
            }
        }
    }

    [Fact]
    public async Task The_shutdown_of_an_idle_server_drains_its_whole_node_until_it_is_ready()
    {
        await using NodePair nodes = new("inter=5s");
        nodes.World.AdvanceSeconds(6);
        nodes.OccupyServers(8);
        nodes.HealthResponses[1] = s_drainingResponse;
        nodes.Second.Backends[0].Kill(ErrorFields.Fatal(SqlState.AdminShutdown, "server is shutting down"));
        nodes.World.Run();
        Assert.Equal((4, 0), nodes.BackendCounts);
        Assert.Equal("DRAIN (UP)", nodes.GetStatus(1));

        nodes.HealthResponses[1] = ReadyResponse;
        nodes.World.AdvanceSeconds(20);
        Assert.Equal((2, 2), nodes.BackendCounts);
        nodes.World.AssertClean();
    }

    [Fact]
    public async Task A_node_that_rejects_a_login_because_it_drains_does_not_affect_the_client()
    {
        await using NodePair nodes = new("");
        nodes.HealthResponses[0] = nodes.HealthResponses[1] = ReadyResponse;
        nodes.Second.LoginError = ErrorFields.Fatal(
            SqlState.AdminShutdown,
            "server is not accepting clients, try another node"
        );
        nodes.OccupyServers(8);

        Assert.Equal((8, 0), nodes.BackendCounts);
        nodes.World.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cancel_request_goes_to_another_node_while_the_query_s_node_drains(bool isDraining)
    {
        await using NodePair nodes = new("");
        var client = nodes.World.Login();
        Assert.Null(client.Execute("begin").Error);
        var nodeIndex = nodes.FindActiveNodeIndex();
        client.SendQuery("sleep 60000");
        nodes.World.Run();
        if (isDraining)
            nodes.HealthResponses[nodeIndex] = s_drainingResponse;
        nodes.World.AdvanceSeconds(1.2);
        var canceller = nodes.World.Cancel(client);
        nodes.World.Run();

        Assert.True(canceller.IsClosed);
        var expectsFirstNode = (nodeIndex == 0) != isDraining;
        Assert.Equal(expectsFirstNode ? (1, 0) : (0, 1), (nodes.World.Database.CancelCount, nodes.Second.CancelCount));
        client.Terminate();
        nodes.World.AssertClean();
    }

    /// <summary>CockroachDB answers 503 in all these cases, and does not serve clients.</summary>
    [Theory]
    [InlineData("node is not healthy", "L7STS 503 node is not healthy")]
    [InlineData("liveness record not found", "L7STS 503 liveness record not found")]
    [InlineData("node is waiting for cluster initialization", "L7STS 503 node is waiting for cluster initialization")]
    [InlineData(null, "L7STS 503 Service Unavailable")]
    public async Task An_isolated_or_uninitialized_node_is_down_and_its_requests_fail(
        string? reason,
        string expectedText
    )
    {
        await using NodePair nodes = new("fall=2 on_marked_down=shutdown-sessions");
        nodes.OccupyServers(8);
        var client = nodes.World.Login();
        Assert.Null(client.Execute("begin").Error);
        var nodeIndex = nodes.FindActiveNodeIndex();
        client.SendQuery("sleep 600000");
        nodes.HealthResponses[nodeIndex] = reason is null
            ? "HTTP/1.1 503 Service Unavailable\r\n\r\n"
            : NodePair.NotReadyResponse(reason);
        nodes.World.AdvanceSeconds(3);

        Assert.Equal("DOWN", nodes.GetStatus(nodeIndex));
        Assert.Equal(SqlState.TransactionResolutionUnknown, client.FatalError?.SqlState);
        Assert.Contains(nodes.World.Log.Lines, line => line.Contains(expectedText, StringComparison.Ordinal));
        nodes.World.AssertClean();
    }

    /// <summary>
    /// CockroachDB uses the same message while a node starts and while it stops; the node's former state distinguishes
    /// them.
    /// </summary>
    [Fact]
    public async Task Not_accepting_clients_means_draining_for_a_ready_node_and_down_for_a_starting_one()
    {
        await using NodePair nodes = new("fall=2");
        nodes.HealthResponses[1] = NodePair.NotReadyResponse("node is not accepting SQL clients");
        nodes.World.AdvanceSeconds(5);
        Assert.Equal("DRAIN (UP)", nodes.GetStatus(1));

        nodes.HealthResponses[1] = "";
        nodes.World.AdvanceSeconds(10);
        Assert.Equal("DRAIN (DOWN)", nodes.GetStatus(1));
        nodes.HealthResponses[1] = NodePair.NotReadyResponse("node is not accepting SQL clients");
        nodes.World.AdvanceSeconds(10);
        Assert.Equal("DRAIN (DOWN)", nodes.GetStatus(1));
        nodes.HealthResponses[1] = ReadyResponse;
        nodes.World.AdvanceSeconds(10);
        Assert.Equal("UP", nodes.GetStatus(1));
        nodes.World.AssertClean();
    }

    /// <summary>A proxy in front of many nodes closes idle connections with the message of a node that stops.</summary>
    [Theory]
    [InlineData("check=off")]
    [InlineData("")]
    public async Task The_only_address_is_never_treated_as_draining(string entryOptions)
    {
        await using NodePair nodes = new(entryOptions, hosts: "10.0.0.1");
        nodes.OccupyServers(4);
        nodes.HealthResponses[0] = s_drainingResponse;
        nodes.World.Database.Backends[0].Kill(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        nodes.World.AdvanceSeconds(3);

        Assert.Equal((3, 0), nodes.BackendCounts);
        nodes.OccupyServers(8);
        Assert.Equal((8, 0), nodes.BackendCounts);
        nodes.World.AssertClean();
    }

    [Fact]
    public async Task A_node_that_redirects_the_HTTP_check_is_down()
    {
        await using NodePair nodes = new("fall=1");
        nodes.HealthResponses[1] = "HTTP/1.1 307 Temporary Redirect\r\n\r\n";
        nodes.World.AdvanceSeconds(1.2);

        Assert.Equal("DOWN", nodes.GetStatus(1));
        nodes.World.AssertClean();
    }

    [Fact]
    public async Task Jitter_spreads_the_expiry_of_server_lifetime()
    {
        await using NodePair nodes = new("server_lifetime=1000s server_lifetime_jitter=50%");
        nodes.OccupyServers(8);
        nodes.World.AdvanceSeconds(499);
        Assert.Equal((4, 4), nodes.BackendCounts);
        nodes.World.AdvanceSeconds(250);
        var serversHalfway = nodes.BackendCounts.First + nodes.BackendCounts.Second;
        nodes.World.AdvanceSeconds(1000);

        Assert.InRange(serversHalfway, 1, 7);
        Assert.Equal((0, 0), nodes.BackendCounts);
        nodes.World.AssertClean();
    }
}
