using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Simulation;

namespace Dcp.Tests.Pools;

/// <summary>A server without a connection.</summary>
internal sealed class FakeServer : PooledServer
{
    internal bool IsAlive { get; set; } = true;

    internal override bool IsUsable => IsAlive;
}

/// <summary>
/// The decisions of a pool, while the test plays everything around them: time, shared limits, and the results of
/// logins. Times are milliseconds.
/// </summary>
internal sealed class FakePool : IPoolConstraints
{
    /// <summary>They only lend their numbers.</summary>
    private static readonly IReadOnlyList<Reactor> s_reactors = new MemoryTransport(
        new MemorySettings { Reactors = 3 }
    ).Reactors;

    private long _servers;

    internal FakePool(PoolerSettings settings, int reactors = 1) =>
        State = new PoolScheduler(reactors, new PoolTime(1000), settings, this);

    internal PoolScheduler State { get; }

    internal long Now { get; set; } = 1_000_000;

    public bool IsPaused { get; set; }

    public int MinServers { get; set; }

    public bool IsLimitExceeded { get; set; }

    /// <summary>The limit shared with other pools; each kind of server counts.</summary>
    internal ConnectionLimit Budget { get; } = new(0);

    /// <summary>Not zero: servers are opened too fast.</summary>
    internal TimeSpan Pause { get; set; }

    public ConnectionLimit? TryYield(PooledServer server, bool isOnlyServer, bool hasWaiters, long now) => null;

    public SlotRejection? TryAcquire(ServerKind kind, SlotPriority priority) =>
        Pause > TimeSpan.Zero ? new SlotRejection(null, Pause)
        : Budget.TryAcquire() ? null
        : new SlotRejection(Budget, TimeSpan.Zero);

    public PooledServer CreateServer(int reactorIndex, Waiter? client) =>
        new FakeServer
        {
            Id = ++_servers,
            ReactorIndex = reactorIndex,
            ConnectedAt = Now,
            DedicatedStartup = client is null ? null : [],
            IsListening = client?.Kind == ServerKind.Listening,
        };

    internal static Waiter CreateWaiter(int home = 0, ServerKind kind = ServerKind.Shared, bool inLogin = false) =>
        new(new Signal(s_reactors[home])) { Kind = kind, IsInLogin = inLogin };

    internal PoolDecision Acquire(Waiter client) => State.Acquire(client, Now);

    internal PoolDecision Next(bool withMinimum = true) => State.DecideNext(Now, withMinimum);

    internal PoolDecision Release(PooledServer server, int home = 0) => State.Release(server, home, Now);

    internal IReadOnlyList<PoolDecision> OnHeartbeat() => State.OnHeartbeat(Now, hasClients: true);

    /// <summary>The decision was to close a server: that is done.</summary>
    internal void Close(PoolDecision decision)
    {
        Assert.Equal(PoolAction.Close, decision.Action);
        Close(decision.Server!);
    }

    internal void Close(PooledServer server)
    {
        Assert.True(State.TryMarkClosed(server));
        Budget.Release();
    }

    /// <summary>A client asks, a server is opened for it, and the client has it.</summary>
    internal PooledServer OpenServer()
    {
        var client = CreateWaiter();
        var opened = Acquire(client);
        Assert.Equal(PoolAction.Open, opened.Action);
        State.OnLoggedIn(opened.Server!);
        Assert.Same(client, Release(opened.Server!, client.ReactorIndex).Client);
        return opened.Server!;
    }

    /// <summary>Opens idle servers.</summary>
    internal PooledServer[] OpenIdleServers(int count)
    {
        PooledServer[] servers = [.. Enumerable.Range(0, count).Select(_ => OpenServer())];
        foreach (var server in servers)
            Assert.Equal(PoolAction.MakeIdle, Release(server).Action);
        return servers;
    }
}
