using System.Net;
using CsCheck;
using Dcp.Net;
using Dcp.Simulation;
using Dcp.Tests.Net.Memory;

namespace Dcp.Tests.Net.Faults;

public sealed class FaultSeedTests
{
    private static readonly IPEndPoint ServerEndPoint = new(IPAddress.Loopback, 5432);

    /// <summary>
    /// Echoing sessions behind random faults; whatever happens, nothing is left at the end, and every byte that comes
    /// is right.
    /// </summary>
    private static (ulong Fingerprint, string Plans) RunScenario(int seed)
    {
        MemoryTransport memory = new(new MemorySettings { ReactorCount = 2, Seed = seed });
        FaultTransport transport = new(memory, seed);
        transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        var peers = Enumerable.Range(0, 6).Select(_ => MemoryPeer.Connect(memory, ServerEndPoint)).ToArray();
        var sent = new byte[30_000];
        new Random(seed).NextBytes(sent);
        foreach (var peer in peers)
            peer.Write(sent);
        memory.Advance(TimeSpan.FromSeconds(10));
        foreach (var peer in peers)
        {
            var received = peer.ReadAll();
            Assert.True(received.AsSpan().SequenceEqual(sent.AsSpan(0, received.Length)), transport.Describe());
            peer.Close();
        }

        memory.Advance(TimeSpan.FromMinutes(1));
        Sessions.AssertNothingLeft(memory);
        return (memory.EventHash, transport.Describe());
    }

    [Fact]
    public void After_random_faults_nothing_is_left_open_and_all_data_is_correct() =>
        Gen.Int.Seeded().Sample(seed => RunScenario(seed), iter: 100, threads: 1);

    [Fact]
    public void The_same_seed_brings_the_same_faults_and_the_same_run() =>
        Gen.Int.Seeded().Sample(seed => Assert.Equal(RunScenario(seed), RunScenario(seed)), iter: 10, threads: 1);

    [Fact]
    public void A_plan_s_ToString_describes_its_faults()
    {
        Assert.Equal("no faults", FaultPlan.None.ToString());
        Assert.Equal(
            "input 2.5 ms later, reads of 1, cut after 3 bytes out, output stalls after 9 bytes",
            new FaultPlan
            {
                InputDelay = TimeSpan.FromMilliseconds(2.5),
                ReadSize = 1,
                CutAfterOutputBytes = 3,
                StallOutputAfterBytes = 9,
            }.ToString()
        );
        Assert.StartsWith("seed 7: ", FaultPlan.Random(7).ToString(), StringComparison.Ordinal);
        Assert.Equal(FaultPlan.Random(7), FaultPlan.Random(7));
    }

    [Fact]
    public void Every_fault_is_drawn_by_some_seed()
    {
        var descriptions = string.Join(
            '\n',
            Enumerable.Range(0, 300).Select(seed => FaultPlan.Random(seed).ToString())
        );
        string[] words =
        [
            "connects",
            "connect fails",
            "input ",
            "output ",
            "reads of 1",
            " in",
            " out",
            "ends after",
            "stalls",
            "no faults",
        ];
        Assert.All(words, word => Assert.Contains(word, descriptions, StringComparison.Ordinal));
    }
}
