namespace Dcp.Server.Pools;

/// <summary>
/// The queue of a pool: all clients that wait for a server of any kind, numbered in the order of arrival. Clients that
/// can use any server are kept by reactor. So a free server quickly finds the client that has waited longest on its own
/// reactor, and the one that has waited longest of all. And the lists of one reactor stay in the caches of one core.
/// Under the pool's lock.
/// </summary>
internal sealed class WaitingLine
{
    private readonly Chain<Waiter>[] _lines;
    private readonly Chain<Waiter> _own = new();
    private readonly Chain<Waiter> _listening = new();

    /// <summary>For each line, the number of the first client; <see cref="long.MaxValue"/> if it is empty.</summary>
    private readonly long[] _heads;

    /// <summary>The number of clients in the last two lists.</summary>
    private int _special;

    /// <summary>Begins at 1. A client that never waited has number 0, and is put back at the head.</summary>
    private long _next = 1;

    internal WaitingLine(int reactors)
    {
        _lines = [.. Enumerable.Range(0, reactors).Select(_ => new Chain<Waiter>())];
        _heads = [.. Enumerable.Repeat(long.MaxValue, reactors)];
    }

    /// <summary>The number of clients that can use any server.</summary>
    internal int Count { get; private set; }

    /// <summary>The number of clients that want a server of their own.</summary>
    internal int CountOwn => _own.Count;

    /// <summary>The order during an <see cref="Overload"/>; null for first come, first served.</summary>
    internal OverloadOrder? Order { get; set; }

    /// <summary>The last to arrive of the clients that can use any server, or null.</summary>
    internal Waiter? Newest
    {
        get
        {
            Waiter? found = null;
            foreach (var line in _lines)
            {
                if (line.Last is { } last && (found is null || last.Number > found.Number))
                    found = last;
            }

            return found;
        }
    }

    /// <summary>No client waits for a server that would have to be opened for it.</summary>
    internal bool IsPlain => _special == 0;

    /// <summary>All clients that can use any server. Those of one reactor are in their order.</summary>
    internal IEnumerable<Waiter> All => _lines.SelectMany(line => line.All);

    /// <summary>The client that has waited longest for a kind of server, or null.</summary>
    internal Waiter? First(ServerKind kind) =>
        kind switch
        {
            ServerKind.Shared => Count == 0 ? null : _lines[Oldest()].First,
            ServerKind.Own => _own.First,
            _ => _listening.First,
        };

    /// <summary>
    /// The first client of each kind, in the order of arrival. Call it with null first, then with the last result,
    /// until it returns null.
    /// </summary>
    internal Waiter? FirstAfter(Waiter? last)
    {
        var after = last?.Number ?? long.MinValue;
        Waiter? found = null;
        for (var kind = ServerKind.Shared; kind <= ServerKind.Listening; kind++)
        {
            if (First(kind) is { } first && first.Number > after && (found is null || first.Number < found.Number))
                found = first;
        }

        return found;
    }

    /// <summary>Adds a client at the end.</summary>
    internal void Add(Waiter client)
    {
        client.Number = _next++;
        var line = LineOf(client);
        line.AddLast(client);
        CountIn(client, line, isFirst: false);
    }

    /// <summary>Adds a client in front of all others.</summary>
    internal void AddFirst(Waiter client)
    {
        client.Number = 0;
        PutBack(client);
    }

    /// <summary>Puts a client back to its former place, with its old number.</summary>
    internal void PutBack(Waiter client)
    {
        var line = LineOf(client);
        line.AddFirst(client);
        CountIn(client, line, isFirst: true);
    }

    /// <summary>Removes a client. False if it was not waiting.</summary>
    internal bool Remove(Waiter client)
    {
        if (client.Chain is not { } line)
            return false;
        line.Remove(client);
        if (client.Kind != ServerKind.Shared)
        {
            _special--;
            return true;
        }

        _heads[client.Home] = line.First?.Number ?? long.MaxValue;
        Count--;
        Order?.Remove(client);
        return true;
    }

    /// <summary>Removes and returns the clients that can use any server, or only those in login.</summary>
    internal Waiter[] RemoveAll(bool onlyInLogin)
    {
        Waiter[] removed = [.. All.Where(client => !onlyInLogin || client.InLogin)];
        foreach (var client in removed)
            Remove(client);
        return removed;
    }

    /// <summary>
    /// The client that gets a free server of this reactor: the one that has waited longest of all, unless one on the
    /// same reactor came at most <paramref name="passed"/> places later. Null if no client waits.
    /// </summary>
    internal Waiter? NextFor(int reactor, int passed)
    {
        if (Count == 0)
            return null;
        var oldest = Oldest();
        return _lines[_heads[reactor] - passed <= _heads[oldest] ? reactor : oldest].First;
    }

    private void CountIn(Waiter client, Chain<Waiter> line, bool isFirst)
    {
        if (client.Kind != ServerKind.Shared)
        {
            _special++;
            return;
        }

        _heads[client.Home] = line.First!.Number;
        Count++;
        Order?.Add(client, isFirst);
    }

    private Chain<Waiter> LineOf(Waiter client) =>
        client.Kind switch
        {
            ServerKind.Shared => _lines[client.Home],
            ServerKind.Own => _own,
            _ => _listening,
        };

    private int Oldest()
    {
        var oldest = 0;
        for (var i = 1; i < _heads.Length; i++)
        {
            if (_heads[i] < _heads[oldest])
                oldest = i;
        }

        return oldest;
    }
}
