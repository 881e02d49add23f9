using System.Globalization;
using System.Text;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// A world with a well-behaved client, in which one invalid stream after another is sent. After each, the client must
/// have its own response and no data of others, the sender must not have received any data of others either, and its
/// connections must be closed. At the end nothing may be left open.
/// </summary>
internal abstract class FuzzRun(int seed)
{
    private readonly Queue<string> _foreignTokens = new();

    protected System.Random Random { get; } = new(seed);

    protected Mutator Mutator => field ??= new(Random);

    protected int Seed { get; } = seed;

    protected abstract WorldOptions Options { get; }

    /// <summary>The database that the well-behaved client uses, and the corrupted streams too.</summary>
    protected virtual string Database => "app";

    /// <summary>Maximum time that the well-behaved client may have to wait, in seconds.</summary>
    protected virtual int MaxWait => 0;

    internal static async Task RunAsync(int cases, Func<int, FuzzRun> create)
    {
        foreach (var seed in FuzzBudget.Batches(cases))
        {
            var run = create(seed);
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

    /// <summary>One case, to its end: the connections that it has made are closed when it returns.</summary>
    protected abstract void RunCase(World world);

    protected virtual void Prepare(World world) { }

    /// <summary>A unique text. Another connection than its owner's must never receive it.</summary>
    protected string NextToken()
    {
        Span<char> token = stackalloc char[10];
        for (var i = 0; i < token.Length; i++)
            token[i] = (char)('A' + Random.Next(26));
        _foreignTokens.Enqueue(new string(token));
        if (_foreignTokens.Count > 8)
            _foreignTokens.Dequeue();
        return new string(token);
    }

    /// <summary>Checks that the bytes of a connection have no token of another one.</summary>
    protected void AssertNoForeignToken(ReadOnlySpan<byte> bytes, string ownToken)
    {
        Span<byte> searched = stackalloc byte[16];
        foreach (var token in _foreignTokens)
        {
            if (token == ownToken)
                continue;
            var length = Encoding.ASCII.GetBytes(token, searched);
            Assert.True(
                bytes.IndexOf(searched[..length]) < 0,
                $"{ownToken} has seen {token} of somebody else: {Encoding.Latin1.GetString(bytes)}"
            );
        }
    }

    /// <summary>Sends a stream in portions, runs the world in between, and closes in one way or another.</summary>
    protected void Send(World world, MemoryPeer peer, IEnumerable<byte[]> messages)
    {
        foreach (var portion in Mutator.Split(messages))
        {
            if (!peer.Connection.IsAlive)
                break;
            peer.Write(portion);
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
        world.Database.ChecksOwners = false;
        Prepare(world);
        var witness = world.Login("bob", Database);
        witness.Transcript = [];
        for (var i = 0; i < FuzzBudget.BatchSize; i++)
        {
            RunCase(world);
            witness = QueryWitness(world, witness);
            Assert.Equal(1, world.Pooler.Host.ClientCount);
            done();
        }

        var failed = world.Log.Lines.LastOrDefault(line =>
            line.Contains("an internal error", StringComparison.Ordinal)
        );
        Assert.True(failed is null, failed);
        witness.Terminate();
        Finish(world);
        world.AssertClean();
    }

    protected virtual void Finish(World world) { }

    private SimClient QueryWitness(World world, SimClient witness)
    {
        var token = NextToken();
        if (Random.Next(2) == 0)
            witness.SendQuery($"echo {token}");
        else
            witness.SendExtended($"echo {token}");
        world.Run();
        if (witness.ResponseCount == 0)
            world.AdvanceSeconds(MaxWait);
        Assert.Equal(token, witness.ReadResponse().Row);
        AssertNoForeignToken(Encoding.Latin1.GetBytes(string.Join('\n', witness.Transcript!)), token);
        witness.Transcript!.Clear();
        return witness;
    }
}
