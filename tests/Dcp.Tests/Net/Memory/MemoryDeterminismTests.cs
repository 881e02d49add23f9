using System.Net;
using CsCheck;
using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Memory;

[Trait("Category", "Long")]
public sealed class MemoryDeterminismTests
{
    private static readonly IPEndPoint ServerEndPoint = new(IPAddress.Loopback, 5432);

    /// <summary>Several clients through echoing sessions that move between reactors now and then.</summary>
    private static (ulong Fingerprint, string Trace) RunScenario(int? seed)
    {
        MemoryTransport transport = new(
            new MemorySettings
            {
                ReactorCount = 3,
                Seed = seed,
                PipeCapacity = 1000,
            }
        );
        List<string> trace = [];
        async Task ServeAsync(Connection connection, int clientNumber)
        {
            Signal signal = new(connection.Reactor);
            connection.Owner = signal;
            while (connection.IsAlive)
            {
                if (connection.Input.IsEmpty)
                {
                    await signal.WaitAsync();
                    continue;
                }

                trace.Add($"{clientNumber}:{connection.Input.Length}@{connection.Reactor.Index}");
                connection.Write(connection.Input);
                connection.Consume(connection.Input.Length);
                connection.Flush();
                await connection.Reactor.OffloadAsync(() => 0);
                if (connection.UnsentBytes > 0 || connection.IsClosed)
                    continue;
                connection.MoveTo(transport.Reactors[(connection.Reactor.Index + 1) % 3], moved =>
                    _ = ServeAsync(moved, clientNumber)
                );
                return;
            }

            connection.Close();
        }

        var clientCount = 0;
        transport.Listen(ServerEndPoint, ListenSettings.Default, connection =>
            _ = ServeAsync(connection, clientCount++)
        );
        var peers = Enumerable.Range(0, 5).Select(_ => MemoryPeer.Connect(transport, ServerEndPoint)).ToArray();
        for (var round = 0; round < 4; round++)
        {
            for (var i = 0; i < peers.Length; i++)
                peers[i].Write([.. Enumerable.Range(0, 700 * (i + 1)).Select(n => (byte)(n + round))]);
            for (var i = 0; i < peers.Length; i++)
            {
                Assert.Equal(
                    Enumerable.Range(0, 700 * (i + 1)).Select(n => (byte)(n + round)),
                    peers[i].Read(700 * (i + 1))
                );
            }
        }

        foreach (var peer in peers)
            peer.Close();
        transport.Run();
        Sessions.AssertNothingLeft(transport);
        return (transport.EventHash, string.Join(' ', trace));
    }

    [Fact]
    public void The_same_seed_gives_the_same_run() =>
        Gen.Int.Seeded().Sample(seed => Assert.Equal(RunScenario(seed), RunScenario(seed)), iter: 20, threads: 1);

    [Fact]
    public void Without_a_seed_runs_are_the_same() => Assert.Equal(RunScenario(null), RunScenario(null));

    [Fact]
    public void Different_seeds_give_different_runs()
    {
        var distinctRunCount = Enumerable.Range(0, 20).Select(seed => RunScenario(seed).Trace).Distinct().Count();
        Assert.Equal(20, distinctRunCount);
    }
}
