using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Simulation;

namespace Dcp.Tests.Pools;

/// <summary>A server without a connection.</summary>
internal sealed class FakeServer : PooledServer
{
    internal FakeServer(int reactorIndex = 0, long now = 0) => (ReactorIndex, ConnectedAt) = (reactorIndex, now);

    internal bool IsAlive { get; set; } = true;

    internal override bool IsUsable => IsAlive;
}

/// <summary>
/// A pool's scheduler, with everything around it supplied by the test: time, shared limits, and the results of
/// logins. Times are milliseconds.
/// </summary>
internal sealed class FakePool : IPoolConstraints
{
    /// <summary>Reactors that are used only for their indexes.</summary>
    private static readonly IReadOnlyList<Reactor> s_reactors = new MemoryTransport(
        new MemorySettings { ReactorCount = 3 }
    ).Reactors;

    private long _lastServerId;

    internal FakePool(PoolerSettings settings, int reactorCount = 1) =>
        Scheduler = new PoolScheduler(reactorCount, new PoolTime(1000), settings, this);

    internal PoolScheduler Scheduler { get; }

    internal long Now { get; set; } = 1_000_000;

    public bool IsPaused { get; set; }

    public bool IsContended => false;

    public int MinServers { get; set; }

    public bool IsClusterShareExceeded { get; set; }

    /// <summary>The limit shared with other pools; each kind of server counts.</summary>
    internal ConnectionLimit SharedLimit { get; } = new(0);

    /// <summary>The delay that the rate limit imposes on opening a server, or zero for none.</summary>
    internal TimeSpan RateLimitDelay { get; set; }

    public CloseReason? TryYield(PooledServer server, bool hasWaiters, long now) => null;

    public SlotRejection? TryAcquire(ServerKind kind, bool isSpare) =>
        RateLimitDelay > TimeSpan.Zero ? new SlotRejection(SlotObstacle.ConnectRate, RateLimitDelay)
        : SharedLimit.TryAcquire() ? null
        : SlotRejection.SharedLimit;

    public PooledServer CreateServer(int reactorIndex, Waiter? client) =>
        new FakeServer(reactorIndex, Now)
        {
            Id = ++_lastServerId,
            DedicatedStartupParameters = client is null ? null : [],
            Kind = client?.Kind ?? ServerKind.Shared,
        };

    internal static Waiter CreateWaiter(
        int reactorIndex = 0,
        ServerKind kind = ServerKind.Shared,
        bool inLogin = false
    ) => new(new Signal(s_reactors[reactorIndex])) { Kind = kind, IsInLogin = inLogin };

    internal PoolDecision Acquire(Waiter client) => Scheduler.Acquire(client, Now);

    internal PoolDecision DecideNext(bool withMinimum = true) => Scheduler.DecideNext(Now, withMinimum);

    internal PoolDecision Release(PooledServer server, int reactorIndex = 0) =>
        Scheduler.Release(server, reactorIndex, Now);

    internal IReadOnlyList<PoolDecision> OnHeartbeat() => Scheduler.OnHeartbeat(Now, hasClients: true);

    /// <summary>Asserts that the decision is to close a server, and closes it.</summary>
    internal void Close(PoolDecision decision)
    {
        Assert.Equal(PoolAction.Close, decision.Action);
        Close(decision.Server!);
    }

    internal void Close(PooledServer server)
    {
        Assert.True(Scheduler.TryMarkClosed(server));
        SharedLimit.Release();
    }

    /// <summary>Opens a server for a new client and assigns it to that client.</summary>
    internal PooledServer OpenServer()
    {
        var client = CreateWaiter();
        var openDecision = Acquire(client);
        Assert.Equal(PoolAction.Open, openDecision.Action);
        Scheduler.OnLoggedIn(openDecision.Server!);
        Assert.Same(client, Release(openDecision.Server!, client.ReactorIndex).Client);
        return openDecision.Server!;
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
