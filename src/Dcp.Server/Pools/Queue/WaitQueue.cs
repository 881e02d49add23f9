namespace Dcp.Server.Pools;

/// <summary>
/// The queue of a pool: all clients that wait for a server of any kind, numbered in the order of arrival. Clients that
/// can use any server are kept by reactor. So a free server quickly finds the client that has waited longest on its own
/// reactor, and the one that has waited longest of all. And the lists of one reactor stay in the caches of one core.
/// Under the pool's lock.
/// </summary>
internal sealed class WaitQueue
{
    private readonly IntrusiveList<Waiter>[] _queuesByReactor;
    private readonly IntrusiveList<Waiter> _dedicatedWaiters = new();
    private readonly IntrusiveList<Waiter> _listeningWaiters = new();

    /// <summary>
    /// For each queue, the sequence number of the first client; <see cref="long.MaxValue"/> if it is empty.
    /// </summary>
    private readonly long[] _headSequences;

    /// <summary>The number of clients that wait for a dedicated or a listening server.</summary>
    private int _nonSharedCount;

    /// <summary>Begins at 1. A client that never waited has number 0, and is put back at the head.</summary>
    private long _nextSequence = 1;

    internal WaitQueue(int reactorCount)
    {
        _queuesByReactor = [.. Enumerable.Range(0, reactorCount).Select(_ => new IntrusiveList<Waiter>())];
        _headSequences = [.. Enumerable.Repeat(long.MaxValue, reactorCount)];
    }

    /// <summary>The number of clients that can use any server.</summary>
    internal int SharedCount { get; private set; }

    /// <summary>
    /// The order that <see cref="OverloadController"/> sets during an overload; null for first come, first served.
    /// </summary>
    internal OverloadOrder? OverloadOrder { get; set; }

    /// <summary>The last to arrive of the clients that can use any server, or null.</summary>
    internal Waiter? Newest
    {
        get
        {
            Waiter? found = null;
            foreach (var queue in _queuesByReactor)
            {
                if (queue.Last is { } last && (found is null || last.Sequence > found.Sequence))
                    found = last;
            }

            return found;
        }
    }

    /// <summary>No client waits for a server that would have to be opened for it.</summary>
    internal bool HasOnlyShared => _nonSharedCount == 0;

    /// <summary>All clients that can use any server. Those of one reactor are in their order.</summary>
    internal IEnumerable<Waiter> All => _queuesByReactor.SelectMany(queue => queue.All);

    /// <summary>The number of clients that wait for a kind of server.</summary>
    internal int Count(ServerKind kind) =>
        kind switch
        {
            ServerKind.Shared => SharedCount,
            ServerKind.Dedicated => _dedicatedWaiters.Count,
            _ => _listeningWaiters.Count,
        };

    /// <summary>The client that has waited longest for a kind of server, or null.</summary>
    internal Waiter? First(ServerKind kind) =>
        kind switch
        {
            ServerKind.Shared => SharedCount == 0 ? null : _queuesByReactor[FindOldestQueueIndex()].First,
            ServerKind.Dedicated => _dedicatedWaiters.First,
            _ => _listeningWaiters.First,
        };

    /// <summary>
    /// The first client of each kind, in the order of arrival. Call it with null first, then with the last result,
    /// until it returns null.
    /// </summary>
    internal Waiter? NextHeadAfter(Waiter? last)
    {
        var afterSequence = last?.Sequence ?? long.MinValue;
        Waiter? found = null;
        for (var kind = ServerKind.Shared; kind <= ServerKind.Listening; kind++)
        {
            if (
                First(kind) is { } first
                && first.Sequence > afterSequence
                && (found is null || first.Sequence < found.Sequence)
            )
                found = first;
        }

        return found;
    }

    /// <summary>The first or last client on this reactor that can use any server, or null.</summary>
    internal Waiter? PeekOn(int reactorIndex, bool oldest) =>
        oldest ? _queuesByReactor[reactorIndex].First : _queuesByReactor[reactorIndex].Last;

    /// <summary>Adds a client at the end.</summary>
    internal void Add(Waiter client)
    {
        client.Sequence = _nextSequence++;
        var queue = GetQueue(client);
        queue.AddLast(client);
        OnAdded(client, queue, atFront: false);
    }

    /// <summary>Adds a client in front of all others.</summary>
    internal void AddFirst(Waiter client)
    {
        client.Sequence = 0;
        Requeue(client);
    }

    /// <summary>Puts a client back to its former position, with its old number.</summary>
    internal void Requeue(Waiter client)
    {
        var queue = GetQueue(client);
        queue.AddFirst(client);
        OnAdded(client, queue, atFront: true);
    }

    /// <summary>Removes a client. False if it was not waiting.</summary>
    internal bool Remove(Waiter client)
    {
        if (client.List is not { } queue)
            return false;
        queue.Remove(client);
        if (client.Kind != ServerKind.Shared)
        {
            _nonSharedCount--;
            return true;
        }

        _headSequences[client.ReactorIndex] = queue.First?.Sequence ?? long.MaxValue;
        SharedCount--;
        OverloadOrder?.Remove(client);
        return true;
    }

    /// <summary>Removes and returns the clients that can use any server, or only those in login.</summary>
    internal Waiter[] RemoveAll(bool onlyInLogin)
    {
        Waiter[] removed = [.. All.Where(client => !onlyInLogin || client.IsInLogin)];
        foreach (var client in removed)
            Remove(client);
        return removed;
    }

    /// <summary>The client whose turn it is for a free server of this reactor. At least one must be waiting.</summary>
    internal Waiter Choose(int reactorIndex, (int Open, int InUse) servers, long now)
    {
        var turn = PeekTurn(reactorIndex, servers, now);
        OverloadOrder?.Take(turn, servers.InUse, now);
        return turn.Client;
    }

    /// <summary>Moves the clients whose turn is next to the pipeline, up to the first that cannot follow.</summary>
    internal void TakeFollowers(IReadPipeline pipeline, int reactorIndex, (int Open, int InUse) servers, long now)
    {
        while (SharedCount > 0)
        {
            var turn = PeekTurn(reactorIndex, servers, now);
            if (turn.Client.ReactorIndex != reactorIndex || !pipeline.TryAdd(turn.Client))
                return;

            OverloadOrder?.Take(turn, servers.InUse, now);
            Remove(turn.Client);
        }
    }

    /// <summary>
    /// The client that gets a free server of this reactor: the one that has waited longest of all, unless one on the
    /// same reactor came at most <paramref name="maxOvertake"/> positions later. Null if no client waits.
    /// </summary>
    internal Waiter? ChooseFor(int reactorIndex, int maxOvertake)
    {
        if (SharedCount == 0)
            return null;
        var oldestIndex = FindOldestQueueIndex();
        return _queuesByReactor[
            _headSequences[reactorIndex] - maxOvertake <= _headSequences[oldestIndex] ? reactorIndex : oldestIndex
        ].First;
    }

    /// <summary>
    /// A client may overtake some on other reactors, but none waits for more than twice as many clients as were ahead
    /// of it. Without overtaking, servers would always move, and all to the same reactor: clients that arrive together
    /// also wait together, and the reactors would work in turns.
    /// </summary>
    private QueueTurn PeekTurn(int reactorIndex, (int Open, int InUse) servers, long now) =>
        OverloadOrder?.Peek(this, reactorIndex, servers.InUse, now)
        ?? new(ChooseFor(reactorIndex, maxOvertake: Math.Max(2 * servers.Open, SharedCount))!);

    private void OnAdded(Waiter client, IntrusiveList<Waiter> queue, bool atFront)
    {
        if (client.Kind != ServerKind.Shared)
        {
            _nonSharedCount++;
            return;
        }

        _headSequences[client.ReactorIndex] = queue.First!.Sequence;
        SharedCount++;
        OverloadOrder?.Add(client, atFront);
    }

    private IntrusiveList<Waiter> GetQueue(Waiter client) =>
        client.Kind switch
        {
            ServerKind.Shared => _queuesByReactor[client.ReactorIndex],
            ServerKind.Dedicated => _dedicatedWaiters,
            _ => _listeningWaiters,
        };

    private int FindOldestQueueIndex()
    {
        var oldest = 0;
        for (var i = 1; i < _headSequences.Length; i++)
        {
            if (_headSequences[i] < _headSequences[oldest])
                oldest = i;
        }

        return oldest;
    }
}
