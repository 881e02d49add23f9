using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Pools;

/// <summary>
/// Applies random events to a pool. Decisions are carried out as <see cref="Server.Pools.Pool"/> does it, and
/// after each event the invariants are checked.
/// </summary>
internal sealed class PoolRandomRun
{
    private const int ReactorCount = 3;
    private const int SharedLimitMax = 4;

    private readonly FakePool _pool;
    private readonly bool _isAutoSized;
    private readonly HashSet<Waiter> _waitingClients = [];
    private readonly Dictionary<PooledServer, Waiter> _clientsByServer = [];
    private readonly List<(PooledServer Server, Waiter? Client)> _openingServers = [];
    private readonly List<PooledServer> _serversInCheck = [];
    private readonly List<PooledServer> _closingServers = [];
    private int _autoSize;

    /// <param name="settingsSeed">A number from which the pool's settings are derived.</param>
    internal PoolRandomRun(int settingsSeed)
    {
        _isAutoSized = settingsSeed % 3 == 0;
        _autoSize = _isAutoSized ? 2 : 0;
        var settings = PoolerSettings.Default with
        {
            PoolMode = PoolMode.Transaction,
            DefaultPoolSize = _isAutoSized ? PoolerSettings.Auto : 1 + (settingsSeed % 5),
            AutoPoolSizeMin = 1,
            AutoPoolSizeMax = 5,
            ReservePoolSize = settingsSeed % 2,
            ReservePoolTimeout = TimeSpan.FromSeconds(1),
            ServerRoundRobin = settingsSeed % 7 == 0,
            ServerCheckQuery = settingsSeed % 4 == 0 ? "<empty>" : "",
            ServerCheckDelay = TimeSpan.FromSeconds(2),
            ServerLifetime = TimeSpan.FromSeconds(settingsSeed % 11 == 0 ? 0 : 20),
            ServerIdleTimeout = TimeSpan.FromSeconds(5),
        };
        _pool = new FakePool(settings, ReactorCount) { MinServers = settingsSeed % 2 };
        _pool.SharedLimit.Max = settingsSeed % 6 == 0 ? SharedLimitMax : 0;
        if (_isAutoSized)
            _pool.Scheduler.SetAutoSize(_autoSize, 5);
    }

    private PoolScheduler Scheduler => _pool.Scheduler;

    internal void Run(int[] events)
    {
        foreach (var encodedEvent in events)
        {
            ApplyEvent(encodedEvent % 20, encodedEvent / 20);
            AssertInvariants();
        }
    }

    private void ApplyEvent(int eventKind, int selector)
    {
        switch (eventKind)
        {
            case < 5:
                Acquire(FakePool.CreateWaiter(selector % ReactorCount, PickKind(selector)));
                break;
            case < 10 when Pick(_clientsByServer.Keys, selector) is { } server:
                Release(server, selector);
                break;
            case < 13 when _openingServers.Count > 0:
                CompleteLogin(_openingServers[selector % _openingServers.Count], selector % 5 == 0);
                break;
            case 13 when Pick(_serversInCheck, selector) is { } server:
                _serversInCheck.Remove(server);
                if (selector % 4 == 0)
                    Close(server);
                else
                    ReturnToPool(server, server.ReactorIndex);
                break;
            case 14 when Pick(_closingServers, selector) is { } server:
                _closingServers.Remove(server);
                Close(server);
                break;
            case 15 when Pick(_waitingClients, selector) is { } client:
                Assert.True(Scheduler.RemoveWaiter(client));
                _waitingClients.Remove(client);
                break;
            case 16:
                _pool.Now += 10 * selector;
                foreach (var decision in Scheduler.OnHeartbeat(_pool.Now, hasClients: true))
                    Apply(decision);
                ApplyPendingDecisions();
                break;
            case 17:
                _pool.IsPaused = !_pool.IsPaused;
                if (_pool.IsPaused)
                    _closingServers.AddRange(Scheduler.MarkForClose(null, CloseReason.Paused));
                ApplyPendingDecisions();
                break;
            case 18:
                ResizeOrEvict(selector);
                ApplyPendingDecisions();
                break;
            case 19 when Pick(IdleServers, selector) is { } server:
                Apply(Scheduler.OnIdleServerLost(server, CloseReason.ServerLost, _pool.Now));
                break;
            default:
                break;
        }
    }

    private IEnumerable<PooledServer> IdleServers =>
        Scheduler.Servers.Where(server => server.State == ServerState.Idle);

    private static ServerKind PickKind(int selector) =>
        (selector % 16) switch
        {
            0 => ServerKind.Dedicated,
            1 => ServerKind.Listening,
            _ => ServerKind.Shared,
        };

    private static T? Pick<T>(IEnumerable<T> candidates, int selector)
        where T : class
    {
        T[] items = [.. candidates];
        return items.Length == 0 ? null : items[selector % items.Length];
    }

    /// <summary>
    /// Changes the pool size, as a reload or automatic sizing does, or evicts a server for another pool.
    /// </summary>
    private void ResizeOrEvict(int selector)
    {
        if (selector % 3 == 0 && Scheduler.EvictOldestIdle(CloseReason.EvictedForPoolSize) is { } evicted)
            _closingServers.Add(evicted);
        else if (_isAutoSized)
            Scheduler.SetAutoSize(_autoSize = 1 + (selector % 5), 5);
        else
            Scheduler.Settings = Scheduler.Settings with { DefaultPoolSize = 1 + (selector % 5) };
    }

    private void Acquire(Waiter client)
    {
        _waitingClients.Add(client);
        var decision = _pool.Acquire(client);
        if (Apply(decision) && !ReferenceEquals(decision.Client, client))
            ApplyPendingDecisions();
    }

    private void Release(PooledServer server, int selector)
    {
        var client = _clientsByServer[server];
        _clientsByServer.Remove(server);
        server.MarkServed();
        if (selector % 10 == 0)
            server.BeginCancel();
        ((FakeServer)server).IsAlive = selector % 10 != 1;
        ReturnToPool(server, client.ReactorIndex);
        if (server.PendingCancelCount == 0)
            return;
        server.EndCancel();
        ReturnToPool(server, client.ReactorIndex);
    }

    /// <summary>A server comes back on its own reactor, where one that is not wanted is closed at once.</summary>
    private void ReturnToPool(PooledServer server, int reactorIndex)
    {
        var decision = _pool.Release(server, reactorIndex);
        if (decision.Action == PoolAction.Close)
            Close(server);
        else
            Apply(decision);
    }

    private void CompleteLogin((PooledServer Server, Waiter? Client) login, bool fails)
    {
        _openingServers.Remove(login);
        if (fails)
        {
            if (login.Client is null)
            {
                ServerLoginFailure failure = new(
                    new PoolError("08006", "connection refused"),
                    IsRejected: false,
                    IsUnreachable: true
                );
                Scheduler.OnLoginFailed(failure, TimeSpan.FromSeconds(1), _pool.Now);
            }

            Close(login.Server);
            return;
        }

        Scheduler.OnLoggedIn(login.Server);
        if (login.Client is not null)
        {
            _clientsByServer.Add(login.Server, login.Client);
            return;
        }

        ReturnToPool(login.Server, login.Server.ReactorIndex);
        ApplyPendingDecisions();
    }

    private void Close(PooledServer server)
    {
        _pool.Close(server);
        ApplyPendingDecisions();
    }

    private void ApplyPendingDecisions()
    {
        for (var steps = 0; Apply(_pool.DecideNext()); steps++)
            Assert.InRange(steps, 0, 100);
    }

    /// <summary>Carries out a decision. Returns true if there may be more to do.</summary>
    private bool Apply(PoolDecision decision)
    {
        var server = decision.Server!;
        switch (decision.Action)
        {
            case PoolAction.Assign:
                Assert.True(_waitingClients.Remove(decision.Client!), "it did not wait");
                Assert.True(_clientsByServer.TryAdd(server, decision.Client!), "another client has this server");
                Assert.False(_pool.IsPaused);
                Assert.False(
                    _isAutoSized
                        && InUseCount > Math.Max(_autoSize, _clientsByServer.Count - 1 + _openingServers.Count),
                    "too many in use"
                );
                return true;
            case PoolAction.Check:
                _serversInCheck.Add(server);
                return true;
            case PoolAction.Open:
                if (decision.Client is { } client)
                    Assert.True(_waitingClients.Remove(client));
                _openingServers.Add((server, decision.Client));
                AssertWithinLimits(server.Kind);
                return true;
            case PoolAction.Close:
                _closingServers.Add(server);
                return false;
            default:
                return false;
        }
    }

    private int InUseCount => Scheduler.Servers.Count() - Scheduler.CountInState(ServerState.Idle);

    private void AssertWithinLimits(ServerKind kind)
    {
        var max = _isAutoSized ? 5 : Scheduler.Settings.PoolSize + Scheduler.Settings.ReserveServers;
        if (kind != ServerKind.Listening)
            Assert.InRange(Scheduler.Servers.Count(), 1, max);
        if (_pool.SharedLimit.Max > 0)
            Assert.InRange(_pool.SharedLimit.Count, 1, SharedLimitMax);
    }

    private void AssertInvariants()
    {
        PooledServer[] servers = [.. Scheduler.Servers.Concat(Scheduler.ListeningServers)];
        var trackedServers = _clientsByServer
            .Keys.Concat(_openingServers.Select(opening => opening.Server))
            .Concat(_serversInCheck)
            .Concat(_closingServers);
        Assert.Equal(
            trackedServers.Concat(IdleServers).OrderBy(server => server.Id),
            servers.OrderBy(server => server.Id)
        );
        for (var state = ServerState.New; state < ServerState.Closed; state++)
            Assert.Equal(Scheduler.Servers.Count(server => server.State == state), Scheduler.CountInState(state));
        Assert.Equal(servers.Length, _pool.SharedLimit.Count);
        Assert.Equal(_waitingClients.Count(client => client.Kind != ServerKind.Listening), Scheduler.WaitingCount);

        var mayServe = !_pool.IsPaused && !(_isAutoSized && InUseCount >= _autoSize);
        if (mayServe && Scheduler.HasWaiters && IdleServers.Any())
            Assert.True(
                _serversInCheck.Count >= _waitingClients.Count(client => client.Kind == ServerKind.Shared),
                "it waits in vain"
            );
    }
}
