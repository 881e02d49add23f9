using System.Net;
using Dcp.Server.Targets;
using Dcp.Server.Targets.HealthChecks;
using Dcp.Simulation;

namespace Dcp.Tests.Targets;

public sealed class HostConnectionTests
{
    private static readonly IPEndPoint s_target = new(IPAddress.Parse("10.0.0.1"), 8080);

    [Fact]
    public async Task A_TLS_handshake_that_begins_after_the_deadline_fails_at_once()
    {
        await using MemoryTransport network = new();
        MemoryPeer.Listen(network, s_target, _ => { });
        Task<CheckResult?>? handshakeTask = null;
        MemoryTransport.RunInContext(network.Reactors[0], () => handshakeTask = HandshakeAsync());
        network.Advance(TimeSpan.FromSeconds(3));

        Assert.True(handshakeTask!.IsCompleted);
        Assert.Equal("L6TOUT", (await handshakeTask)?.Code);

        async Task<CheckResult?> HandshakeAsync()
        {
            var (connection, _) = await HostConnection.OpenAsync(
                network.Reactors[0],
                s_target,
                new RoundTrip(),
                new SharedDeadline(network.Reactors[0].Clock, TimeSpan.FromSeconds(2))
            );
            using (connection)
            {
                Assert.False(await connection!.WaitAsync());
                return await HttpCheck.EncryptAsync(connection, "a");
            }
        }
    }
}
