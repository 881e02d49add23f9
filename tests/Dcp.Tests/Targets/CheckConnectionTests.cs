using System.Net;
using Dcp.Server.Targets;
using Dcp.Server.Targets.HealthChecks;
using Dcp.Simulation;

namespace Dcp.Tests.Targets;

public sealed class CheckConnectionTests
{
    private static readonly IPEndPoint s_target = new(IPAddress.Parse("10.0.0.1"), 8080);

    [Fact]
    public async Task A_handshake_that_begins_when_the_time_is_over_ends_at_once()
    {
        await using MemoryTransport network = new();
        MemoryPeer.Listen(network, s_target, _ => { });
        Task<CheckResult?>? handshakeResult = null;
        MemoryTransport.RunInContext(network.Reactors[0], () => handshakeResult = HandshakeAsync());
        network.Advance(TimeSpan.FromSeconds(3));

        Assert.True(handshakeResult!.IsCompleted);
        Assert.Equal("L6RSP", (await handshakeResult)?.Code);

        async Task<CheckResult?> HandshakeAsync()
        {
            var (connection, _) = await CheckConnection.OpenAsync(
                network.Reactors[0],
                s_target,
                TimeSpan.FromSeconds(2)
            );
            using (connection)
            {
                Assert.False(await connection!.WaitAsync());
                return await CheckTls.StartDirectAsync(connection, "a");
            }
        }
    }
}
