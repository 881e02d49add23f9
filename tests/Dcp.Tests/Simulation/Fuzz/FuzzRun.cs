using System.Text;
using Dcp.Tests.Conventions;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// Sends one invalid stream after another next to a well-behaved client (the witness). After each, the witness must get
/// its own response, neither it nor the sender may have received another client's data, and the sender's connections
/// must be closed. At the end nothing may be left open.
/// </summary>
internal abstract class FuzzRun(Mutator mutator)
{
    private const int MaxResultBytesPerCase = 400_000;

    private readonly Queue<string> _recentTokens = new();

    /// <summary>Tokens do not come from the mutator, because a fuzzer could then give two clients the same.</summary>
    private readonly System.Random _tokenLetters = new(mutator.Seed);

    /// <summary>The number of cases that have passed.</summary>
    private int _passedCount;

    protected System.Random Random => mutator.Random;

    protected Mutator Mutator => mutator;

    protected int Seed => mutator.Seed;

    protected abstract WorldOptions Options { get; }

    /// <summary>The database that the well-behaved client uses, and the corrupted streams too.</summary>
    protected virtual string DatabaseName => "app";

    /// <summary>Maximum time that the well-behaved client may have to wait, in seconds.</summary>
    protected virtual int MaxWaitSeconds => 0;

    /// <summary>A parameter that a server reports stays for its next client, and dcp tells that client.</summary>
    protected virtual bool SharesParameters => false;

    internal static async Task RunBatchesAsync(int cases, Func<Mutator, FuzzRun> createRun)
    {
        foreach (var seed in FuzzBudget.GetBatchSeeds(cases))
        {
            var run = createRun(new RandomMutator(seed));
            var failure = await Record.ExceptionAsync(run.RunAsync);
            Assert.True(
                failure is null,
                $"DCP_FUZZ_FIRST={seed} DCP_FUZZ_CASES=0 failed in case {run._passedCount}: {failure}"
            );
        }
    }

    internal async Task RunAsync()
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
        for (; Mutator.HasCase(_passedCount); _passedCount++)
        {
            world.Database.ResultBytesLeft = MaxResultBytesPerCase;
            RunCase(world);
            witness = QueryWitness(world, witness);
            Assert.Equal(1, world.Pooler.Host.ClientCount);
        }

        var internalErrorLine = world.Log.Lines.LastOrDefault(line =>
            line.Contains("an internal error", StringComparison.Ordinal)
        );
        Assert.True(internalErrorLine is null, internalErrorLine);
        witness.Terminate();
        TearDown(world);
        world.AssertClean();
    }

    /// <summary>Runs one case, and closes the case's connections before returning.</summary>
    protected abstract void RunCase(World world);

    protected virtual void SetUp(World world) { }

    /// <summary>Creates a unique text that only its owner's connection may receive.</summary>
    protected string NextToken()
    {
        var token = _tokenLetters.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZ", Mutator.TokenLength);
        _recentTokens.Enqueue(token);
        if (_recentTokens.Count > 8)
            _recentTokens.Dequeue();
        return Mutator.Token = token;
    }

    /// <summary>
    /// Asserts that a client received nothing but messages, of which the last may be cut off, and that the manual
    /// explains the error that ended its connection.
    /// </summary>
    protected static void AssertDocumentedResponses(ReadOnlySpan<byte> bytes)
    {
        using MessageAssembler assembler = new(int.MaxValue / 2);
        while (!bytes.IsEmpty)
        {
            var result = assembler.Next(bytes, out var consumed, out var type, out var body);
            bytes = bytes[consumed..];
            if (result == AssembleResult.NeedMore)
                return;
            Assert.Equal(AssembleResult.Message, result);
            Assert.True(Enum.IsDefined((BackendCode)type), $"a message has the type {type}");
            if ((BackendCode)type != BackendCode.ErrorResponse)
                continue;
            Assert.True(ErrorFields.TryParse(body, out var error));
            Assert.True(
                !error!.IsFatal || IsDatabasesOwn(error) || DocumentedErrors.Contains(error),
                $"{DocumentedErrors.PagePath} lacks {error.SqlState} {error.Message}"
            );
        }

        static bool IsDatabasesOwn(ErrorFields error) =>
            error.Message is "terminating connection" or "invalid message"
            || error.Message.StartsWith("invalid value for parameter", StringComparison.Ordinal);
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
        var messages = witness.Transcript!.Where(message => !(SharesParameters && message.StartsWith('S')));
        AssertNoForeignToken(Encoding.Latin1.GetBytes(string.Join('\n', messages)), token);
        witness.Transcript!.Clear();
        return witness;
    }
}
