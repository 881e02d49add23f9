using System.Globalization;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>A server that came back is filled gradually, as HAProxy fills it.</summary>
public sealed class SlowStartTests
{
    [Fact]
    public async Task A_recovered_server_gets_its_share_gradually()
    {
        var restartedPort = Support.Ports.Reserve();
        await using GreetingServer steadyServer = new("s");
        GreetingServer restartedServer = new("b", restartedPort);
        await using var balancers = await BalancerPair.StartAsync(
            $"""
            defaults
              mode tcp
              timeout connect 5s
              timeout client 60s
              timeout server 60s
              timeout check 10s
            listen in
              bind 127.0.0.1:{"{in}"}
              balance roundrobin
              server steady 127.0.0.1:{steadyServer.Port} weight 100
              server back 127.0.0.1:{restartedPort} weight 100 check inter 2s fastinter 100ms downinter 200ms rise 1 fall 2 slowstart 10s
            """,
            "in"
        );
        try
        {
            // Slow start does not apply at startup: a server that was never down has its full weight.
            foreach (var balancer in balancers.Balancers)
            {
                await balancer.WaitForStatusAsync("in/back", "UP");
                Assert.Equal(
                    (balancer, "bbbbbsssss"),
                    (balancer, Sorted(await GreetingServer.ReadGreetingsAsync(balancer["in"], 10)))
                );
            }

            await restartedServer.DisposeAsync();
            foreach (var balancer in balancers.Balancers)
            {
                await balancer.WaitForStatusAsync("in/back", "DOWN");
                Assert.Equal(
                    (balancer, "ssssssssss"),
                    (balancer, await GreetingServer.ReadGreetingsAsync(balancer["in"], 10))
                );
            }

            restartedServer = new GreetingServer("b", restartedPort);
            foreach (var balancer in balancers.Balancers)
            {
                await balancer.WaitForStatusAsync("in/back", "UP");
                var earlyGreetings = await GreetingServer.ReadGreetingsAsync(balancer["in"], 20);
                var weight = await GetWeightAsync(balancer);
                // Checked only if the test got here early in the slow start.
                if (weight < 50)
                    Assert.True(
                        earlyGreetings.Count(name => name == 'b') < 8,
                        $"{balancer} sent {earlyGreetings} while the share was {weight} of 100"
                    );
            }

            foreach (var balancer in balancers.Balancers)
            {
                await balancer.GetStatsAsync(rows =>
                    rows["in/back"]["weight"] == "100" && rows["in/back"]["throttle"].Length == 0
                );
                Assert.Equal(
                    (balancer, "bbbbbsssss"),
                    (balancer, Sorted(await GreetingServer.ReadGreetingsAsync(balancer["in"], 10)))
                );
            }
        }
        finally
        {
            await restartedServer.DisposeAsync();
        }
    }

    private static async Task<double> GetWeightAsync(Balancer balancer)
    {
        var row = (await balancer.GetStatsAsync())["in/back"];
        Assert.True(
            row["weight"] == "100" || row["throttle"].Length > 0,
            $"{balancer} has the weight {row["weight"]} and the throttle '{row["throttle"]}'"
        );
        return double.Parse(row["weight"], CultureInfo.InvariantCulture);
    }

    private static string Sorted(string text) => string.Concat(text.Order());
}
