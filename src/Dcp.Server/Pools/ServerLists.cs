namespace Dcp.Server.Pools;

/// <summary>
/// The servers of one kind. The list that contains a server is its state, and the list's length is the number of
/// servers in that state. Servers in use are only in the list of all. Idle ones are kept by reactor, in the order in
/// which they became idle. So a client that takes one from its own reactor touches no memory that another core has
/// written, except the pool's lock. Under that lock.
/// </summary>
/// <param name="reactors">0 if each server belongs to one client until it is closed, so that none is ever idle.</param>
internal sealed class ServerLists(int reactors)
{
    private readonly List<PooledServer> _all = [];
    private readonly Chain<PooledServer> _new = new();
    private readonly Chain<PooledServer> _tested = new();
    private readonly Chain<PooledServer> _canceled = new();
    private readonly Chain<PooledServer>[] _idle =
    [
        .. Enumerable.Range(0, reactors).Select(_ => new Chain<PooledServer>()),
    ];
    private long _next;

    internal int Count { get; private set; }

    internal int CountIdle { get; private set; }

    /// <summary>All servers, in the order in which they were opened.</summary>
    internal IReadOnlyList<PooledServer> All => _all;

    internal IEnumerable<PooledServer> Idle => _idle.SelectMany(list => list.All);

    /// <summary>Servers that dcp asks something before they come back.</summary>
    internal IEnumerable<PooledServer> Tested => _tested.All;

    internal int CountOf(ServerState state) =>
        state switch
        {
            ServerState.New => _new.Count,
            ServerState.Idle => CountIdle,
            ServerState.Active => Count - CountIdle - _new.Count - _tested.Count - _canceled.Count,
            ServerState.Tested => _tested.Count,
            ServerState.BeingCanceled => _canceled.Count,
            _ => 0,
        };

    /// <summary>Adds a new server.</summary>
    internal void Add(PooledServer server)
    {
        _all.Add(server);
        Count++;
        _new.AddLast(server);
    }

    /// <summary>
    /// Changes a server's state, and with it the list that contains the server. No other code does. A step that is not
    /// in the table is a bug and fatal.
    /// </summary>
    internal void Move(PooledServer server, ServerState to)
    {
        if (!IsStep(server.State, to))
            throw new InvalidOperationException($"A server cannot go from {server.State} to {to}.");
        server.Chain?.Remove(server);
        if (server.State == ServerState.Idle)
            CountIdle--;
        server.State = to;
        switch (to)
        {
            case ServerState.Active:
                break;
            case ServerState.Idle:
                server.IdleNumber = _next++;
                _idle[server.Home].AddLast(server);
                CountIdle++;
                break;
            case ServerState.Closed:
                _all.Remove(server);
                Count--;
                break;
            default:
                (to == ServerState.Tested ? _tested : _canceled).AddLast(server);
                break;
        }
    }

    /// <summary>The idle server on this reactor that became idle first or last, or null.</summary>
    internal PooledServer? IdleOn(int reactor, bool first) => first ? _idle[reactor].First : _idle[reactor].Last;

    /// <summary>
    /// An idle server on the client's reactor, or null: the preferred one, or the last one to become idle, unless one
    /// of the few before it has the client's parameters and it has not.
    /// </summary>
    internal PooledServer? IdleFor(Waiter client)
    {
        // The lock is held meanwhile, and servers that were idle for long should be able to time out.
        const int mostCompared = 16;
        var last = _idle[client.Home].Last;
        for (var idle = last; client.PreferredServer != 0 && idle is not null; idle = idle.Previous)
        {
            if (idle.Id == client.PreferredServer)
                return idle;
        }

        if (last?.Previous is null || client.Parameters is not { } wanted)
            return last;

        var server = last;
        for (var i = 0; i < mostCompared && server is not null; i++, server = server.Previous)
        {
            if (server.Has(wanted))
                return server;
        }

        return last;
    }

    /// <summary>The idle server on any reactor that became idle first or last, or null.</summary>
    internal PooledServer? IdleEnd(bool first)
    {
        PooledServer? found = null;
        for (var i = 0; i < _idle.Length; i++)
        {
            if (IdleOn(i, first) is { } end && (found is null || end.IdleNumber < found.IdleNumber == first))
                found = end;
        }

        return found;
    }

    private static bool IsStep(ServerState from, ServerState to) =>
        from switch
        {
            ServerState.New => to is ServerState.Active or ServerState.Closed,
            ServerState.Idle => to is ServerState.Active or ServerState.Tested,
            ServerState.Active => to is not (ServerState.New or ServerState.Active),
            ServerState.Tested => to is not (ServerState.New or ServerState.Tested),
            ServerState.BeingCanceled => to is ServerState.Active or ServerState.Idle or ServerState.Closed,
            _ => false,
        };
}
