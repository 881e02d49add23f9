using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Simulation;

namespace Dcp.Tests.Pools;

/// <summary>A server without a connection.</summary>
internal sealed class PlayedServer : PooledServer
{
    internal bool IsAlive { get; set; } = true;

    internal override bool IsUsable => IsAlive;
}

/// <summary>
/// The decisions of a pool, while the test plays everything around them: time, shared limits, and the results of
/// logins. Times are milliseconds.
/// </summary>
internal sealed class PlayedPool : IPoolTerms
{
    /// <summary>They only lend their numbers.</summary>
    private static readonly IReadOnlyList<Reactor> s_reactors = new MemoryTransport(
        new MemorySettings { Reactors = 3 }
    ).Reactors;

    private long _servers;

    internal PlayedPool(PoolerSettings settings, int reactors = 1) =>
        State = new PoolState(reactors, new PoolTime(1000), settings, this);

    internal PoolState State { get; }

    internal long Now { get; set; } = 1_000_000;

    public bool IsPaused { get; set; }

    public int Minimum { get; set; }

    public bool IsOver { get; set; }

    /// <summary>The limit shared with other pools; each kind of server counts.</summary>
    internal Budget Budget { get; } = new(0);

    /// <summary>Not zero: servers are opened too fast.</summary>
    internal TimeSpan Pause { get; set; }

    public Budget? Yield(PooledServer server, bool isOnly, bool hasWaiters, long now) => null;

    public PlaceRefusal? TryTake(ServerKind kind, PlaceNeed need) =>
        Pause > TimeSpan.Zero ? new PlaceRefusal(null, Pause)
        : Budget.TryTake() ? null
        : new PlaceRefusal(Budget, TimeSpan.Zero);

    public PooledServer Create(int home, Waiter? client) =>
        new PlayedServer
        {
            Id = ++_servers,
            Home = home,
            ConnectedAt = Now,
            Startup = client is null ? null : [],
            IsListening = client?.Kind == ServerKind.Listening,
        };

    internal static Waiter Client(int home = 0, ServerKind kind = ServerKind.Shared, bool inLogin = false) =>
        new(new Signal(s_reactors[home])) { Kind = kind, InLogin = inLogin };

    internal PoolDecision Ask(Waiter client) => State.Ask(client, Now);

    internal PoolDecision Next(bool withMinimum = true) => State.Next(Now, withMinimum);

    internal PoolDecision GiveBack(PooledServer server, int home = 0) => State.GiveBack(server, home, Now);

    internal IReadOnlyList<PoolDecision> Care() => State.Care(Now, hasClients: true);

    /// <summary>The decision was to close a server: that is done.</summary>
    internal void Close(PoolDecision decision)
    {
        Assert.Equal(PoolStep.Close, decision.Step);
        Close(decision.Server!);
    }

    internal void Close(PooledServer server)
    {
        Assert.True(State.Closed(server));
        Budget.Give();
    }

    /// <summary>A client asks, a server is opened for it, and the client has it.</summary>
    internal PooledServer OpenServer()
    {
        var client = Client();
        var opened = Ask(client);
        Assert.Equal(PoolStep.Open, opened.Step);
        State.LoggedIn(opened.Server!);
        Assert.Same(client, GiveBack(opened.Server!, client.Home).Client);
        return opened.Server!;
    }

    /// <summary>Opens idle servers.</summary>
    internal PooledServer[] Rested(int count)
    {
        PooledServer[] servers = [.. Enumerable.Range(0, count).Select(_ => OpenServer())];
        foreach (var server in servers)
            Assert.Equal(PoolStep.Rest, GiveBack(server).Step);
        return servers;
    }
}
