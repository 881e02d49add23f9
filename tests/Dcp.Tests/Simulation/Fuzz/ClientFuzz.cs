namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// Clients that have logged in, one or two at a time, send corrupted requests over the servers that the well-behaved
/// client uses too.
/// </summary>
internal sealed class ClientFuzz(int seed) : FuzzRun(seed)
{
    private static readonly string[] s_modes = ["transaction", "session", "statement"];

    protected override WorldOptions Options =>
        new()
        {
            Settings =
                $"pool_mode = {(Seed % 4 == 3 ? s_modes[Seed / 4 % 3] : "transaction")}\ndefault_pool_size = {(Seed % 4 == 3 ? 3 : 2)}\nmax_prepared_statements = {(Seed % 5 == 4 ? 2 : 200)}",
            Reactors = Seed % 3 == 0 ? 2 : 1,
        };

    protected override void RunCase(World world)
    {
        var one = (Peer: world.ConnectRaw(), Token: NextToken());
        var messages = CreateStream(one.Token);
        if (Random.Next(3) > 0)
        {
            Send(world, one.Peer, messages);
        }
        else
        {
            var two = (Peer: world.ConnectRaw(), Token: NextToken());
            using var first = Mutator.Split(messages).GetEnumerator();
            using var second = Mutator.Split(CreateStream(two.Token)).GetEnumerator();
            for (var hasMore = true; hasMore; )
            {
                hasMore = TrySendNext(first, one.Peer) | TrySendNext(second, two.Peer);
                world.Run();
            }

            Disconnect(world, two.Peer);
            AssertNoForeignToken(two.Peer.ReadBuffered(two.Peer.Available), two.Token);
        }

        Disconnect(world, one.Peer);
        AssertNoForeignToken(one.Peer.ReadBuffered(one.Peer.Available), one.Token);
    }

    private List<byte[]> CreateStream(string token) =>
        Mutator.Corrupt([MessageBytes.Startup("bob", "app"), .. ClientCorpus.Generate(Random, token)], firstIndex: 1);

    private static bool TrySendNext(IEnumerator<byte[]> portions, MemoryPeer peer)
    {
        if (!peer.Connection.IsAlive || !portions.MoveNext())
            return false;
        peer.Write(portions.Current);
        return true;
    }
}
