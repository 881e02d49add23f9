using System.Globalization;
using System.Text;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// Sends one invalid stream after another next to a well-behaved client (the witness). After each, the witness must get
/// its own response, neither it nor the sender may have received another client's data, and the sender's connections
/// must be closed. At the end nothing may be left open.
/// </summary>
internal abstract class FuzzRun(int seed)
{
    private readonly Queue<string> _recentTokens = new();

    protected System.Random Random { get; } = new(seed);

    protected Mutator Mutator => field ??= new(Random);

    protected int Seed { get; } = seed;

    protected abstract WorldOptions Options { get; }

    /// <summary>The database that the well-behaved client uses, and the corrupted streams too.</summary>
    protected virtual string DatabaseName => "app";

    /// <summary>Maximum time that the well-behaved client may have to wait, in seconds.</summary>
    protected virtual int MaxWaitSeconds => 0;

    internal static async Task RunAsync(int cases, Func<int, FuzzRun> createRun)
    {
        foreach (var seed in FuzzBudget.GetBatchSeeds(cases))
        {
            var run = createRun(seed);
            var done = 0;
            var failure = await Record.ExceptionAsync(() => run.RunAsync(() => done++));
            Assert.True(
                failure is null,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"DCP_FUZZ_FIRST={seed} DCP_FUZZ_CASES=0 failed in case {done}: {failure}"
                )
            );
        }
    }

    /// <summary>Runs one case, and closes the case's connections before returning.</summary>
    protected abstract void RunCase(World world);

    protected virtual void SetUp(World world) { }

    /// <summary>Creates a unique text that only its owner's connection may receive.</summary>
    protected string NextToken()
    {
        Span<char> token = stackalloc char[10];
        for (var i = 0; i < token.Length; i++)
            token[i] = (char)('A' + Random.Next(26));
        _recentTokens.Enqueue(new string(token));
        if (_recentTokens.Count > 8)
            _recentTokens.Dequeue();
        return new string(token);
    }

    /// <summary>Asserts that a connection received no other connection's token.</summary>
    protected void AssertNoForeignToken(ReadOnlySpan<byte> bytes, string ownToken)
    {
        Span<byte> tokenBytes = stackalloc byte[16];
        foreach (var token in _recentTokens)
        {
            if (token == ownToken)
                continue;
            var length = Encoding.ASCII.GetBytes(token, tokenBytes);
            Assert.True(
                bytes.IndexOf(tokenBytes[..length]) < 0,
                $"{ownToken} has seen {token} of another client: {Encoding.Latin1.GetString(bytes)}"
            );
        }
    }

    /// <summary>Sends a stream in chunks, and runs the world after each.</summary>
    protected void Send(World world, MemoryPeer peer, IEnumerable<byte[]> messages)
    {
        foreach (var chunk in Mutator.Split(messages))
        {
            if (!peer.Connection.IsAlive)
                break;
            peer.Write(chunk);
            world.Run();
        }
    }

    protected void Disconnect(World world, MemoryPeer peer)
    {
        switch (Random.Next(3))
        {
            case 0:
                peer.Abort();
                break;
            case 1:
                peer.Close();
                break;
            default:
                if (peer.Connection.IsAlive)
                    peer.Write([(byte)'X', 0, 0, 0, 4]);
                peer.Close();
                break;
        }

        world.Run();
    }

    private async Task RunAsync(Action done)
    {
        await using var world = World.Start(
            Options with
            {
                Seed = Seed,
                PipeCapacity = Random.Next(3) == 0 ? 64 : 16 * 1024,
            }
        );
        world.Database.ChecksTransactionOwners = false;
        SetUp(world);
        var witness = world.Login("bob", DatabaseName);
        witness.Transcript = [];
        for (var i = 0; i < FuzzBudget.BatchSize; i++)
        {
            RunCase(world);
            witness = QueryWitness(world, witness);
            Assert.Equal(1, world.Pooler.Host.ClientCount);
            done();
        }

        var internalErrorLine = world.Log.Lines.LastOrDefault(line =>
            line.Contains("an internal error", StringComparison.Ordinal)
        );
        Assert.True(internalErrorLine is null, internalErrorLine);
        witness.Terminate();
        TearDown(world);
        world.AssertClean();
    }

    protected virtual void TearDown(World world) { }

    private SimClient QueryWitness(World world, SimClient witness)
    {
        var token = NextToken();
        if (Random.Next(2) == 0)
            witness.SendQuery($"echo {token}");
        else
            witness.SendExtended($"echo {token}");
        world.Run();
        if (witness.ResponseCount == 0)
            world.AdvanceSeconds(MaxWaitSeconds);
        Assert.Equal(token, witness.ReadResponse().Row);
        AssertNoForeignToken(Encoding.Latin1.GetBytes(string.Join('\n', witness.Transcript!)), token);
        witness.Transcript!.Clear();
        return witness;
    }
}
