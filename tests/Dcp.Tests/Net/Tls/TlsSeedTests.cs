using CsCheck;
using Dcp.Simulation;
using Dcp.Tests.Net.Faults;
using Dcp.Tests.Net.Memory;

namespace Dcp.Tests.Net.Tls;

[Trait("Category", "Long")]
public sealed class TlsSeedTests
{
    /// <summary>
    /// A conversation under random order and random faults: it fails cleanly, or every byte is right.
    /// </summary>
    private static void RunScenario(int seed)
    {
        FaultTransport? faultTransport = null;
        using TlsPair pair = new(new MemorySettings { ReactorCount = 2, Seed = seed }, memory =>
            faultTransport = new FaultTransport(memory, info => FaultPlan.Random(unchecked((seed * 31) + info.Number)))
        );
        pair.Listen(pair.NewServer());
        pair.Connect(pair.NewTarget());
        pair.Memory.Advance(TimeSpan.FromSeconds(30));
        Assert.True(
            pair.ClientResult.Connection is not null
                || pair.ClientResult.Error is not null
                || pair.Memory.Reactors.All(r => r.ConnectionCount == 0),
            faultTransport!.Describe()
        );
        if (pair is { ClientResult.Connection: { } client, ServerResult.Connection: { } server })
        {
            var sent = new byte[40_000];
            new Random(seed).NextBytes(sent);
            pair.Send(client, sent);
            pair.Memory.Advance(TimeSpan.FromSeconds(5));
            var received = pair.ReadAvailable(server);
            Assert.True(received.AsSpan().SequenceEqual(sent.AsSpan(0, received.Length)), faultTransport!.Describe());
            if (server.Error == 0 && client.Error == 0 && !server.InputEnded && client.UnsentBytes == 0)
                Assert.Equal(sent.Length, received.Length);
        }

        pair.CloseAndAssertClean();
        Sessions.AssertNothingLeft(pair.Memory);
    }

    [Fact]
    public void After_random_faults_nothing_is_left_open_and_all_data_is_correct() =>
        Gen.Int.Seeded().Sample(RunScenario, iter: 60, threads: 1);
}
