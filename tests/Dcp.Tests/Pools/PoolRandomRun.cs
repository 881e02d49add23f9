using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Pools;

/// <summary>
/// A pool to which things happen by chance. Decisions are carried out as <see cref="Server.Pools.Pool"/> does it, and
/// after each event the promises are checked.
/// </summary>
internal sealed class PoolRandomRun
{
    private const int Reactors = 3;
    private const int Limit = 4;

    private readonly FakePool _pool;
    private readonly bool _isAutoSized;
    private readonly HashSet<Waiter> _waiting = [];
    private readonly Dictionary<PooledServer, Waiter> _held = [];
    private readonly List<(PooledServer Server, Waiter? Client)> _opening = [];
    private readonly List<PooledServer> _checked = [];
    private readonly List<PooledServer> _closing = [];
    private int _autoSize;

    /// <param name="plan">Stands for the pool's settings.</param>
    internal PoolRandomRun(int plan)
    {
        _isAutoSized = plan % 3 == 0;
        _autoSize = _isAutoSized ? 2 : 0;
        var settings = PoolerSettings.Default with
        {
            PoolMode = PoolMode.Transaction,
            DefaultPoolSize = _isAutoSized ? PoolerSettings.Auto : 1 + (plan % 5),
            AutoPoolSizeMin = 1,
            AutoPoolSizeMax = 5,
            ReservePoolSize = plan % 2,
            ReservePoolTimeout = TimeSpan.FromSeconds(1),
            ServerRoundRobin = plan % 7 == 0,
            ServerCheckQuery = plan % 4 == 0 ? "<empty>" : "",
            ServerCheckDelay = TimeSpan.FromSeconds(2),
            ServerLifetime = TimeSpan.FromSeconds(plan % 11 == 0 ? 0 : 20),
            ServerIdleTimeout = TimeSpan.FromSeconds(5),
        };
        _pool = new FakePool(settings, Reactors) { MinServers = plan % 2 };
        _pool.Budget.Max = plan % 6 == 0 ? Limit : 0;
        if (_isAutoSized)
            _pool.State.SetAutoSize(_autoSize, 5);
    }

    private PoolScheduler State => _pool.State;

    internal void Run(int[] events)
    {
        foreach (var number in events)
        {
            ApplyEvent(number % 20, number / 20);
            AssertInvariants();
        }
    }

    private void ApplyEvent(int eventKind, int selector)
    {
        switch (eventKind)
        {
            case < 5:
                Acquire(FakePool.CreateWaiter(selector % Reactors, Kind(selector)));
                break;
            case < 10 when Pick(_held.Keys, selector) is { } server:
                Release(server, selector);
                break;
            case < 13 when _opening.Count > 0:
                LogIn(_opening[selector % _opening.Count], selector % 5 == 0);
                break;
            case 13 when Pick(_checked, selector) is { } server:
                _checked.Remove(server);
                if (selector % 4 == 0)
                    Close(server);
                else
                    Return(server, server.ReactorIndex);
                break;
            case 14 when Pick(_closing, selector) is { } server:
                _closing.Remove(server);
                Close(server);
                break;
            case 15 when Pick(_waiting, selector) is { } client:
                Assert.True(State.RemoveWaiter(client));
                _waiting.Remove(client);
                break;
            case 16:
                _pool.Now += 10 * selector;
                foreach (var decision in State.OnHeartbeat(_pool.Now, hasClients: true))
                    Apply(decision);
                Grow();
                break;
            case 17:
                _pool.IsPaused = !_pool.IsPaused;
                if (_pool.IsPaused)
                    _closing.AddRange(State.MarkForClose(null, CloseReason.Paused));
                Grow();
                break;
            case 18:
                Change(selector);
                Grow();
                break;
            case 19 when Pick(Idle, selector) is { } server:
                Apply(State.OnIdleServerLost(server, CloseReason.ServerLost, _pool.Now));
                break;
            default:
                break;
        }
    }

    private IEnumerable<PooledServer> Idle => State.Servers.Where(server => server.State == ServerState.Idle);

    private static ServerKind Kind(int selector) =>
        (selector % 16) switch
        {
            0 => ServerKind.Dedicated,
            1 => ServerKind.Listening,
            _ => ServerKind.Shared,
        };

    private static T? Pick<T>(IEnumerable<T> from, int selector)
        where T : class
    {
        T[] all = [.. from];
        return all.Length == 0 ? null : all[selector % all.Length];
    }

    /// <summary>Another size by a reload or by automatic sizing, or a server that another pool needs closed.</summary>
    private void Change(int selector)
    {
        if (selector % 3 == 0 && State.EvictOldestIdle(CloseReason.EvictedForSize) is { } evicted)
            _closing.Add(evicted);
        else if (_isAutoSized)
            State.SetAutoSize(_autoSize = 1 + (selector % 5), 5);
        else
            State.Settings = State.Settings with { DefaultPoolSize = 1 + (selector % 5) };
    }

    private void Acquire(Waiter client)
    {
        _waiting.Add(client);
        var decision = _pool.Acquire(client);
        if (Apply(decision) && !ReferenceEquals(decision.Client, client))
            Grow();
    }

    private void Release(PooledServer server, int selector)
    {
        var client = _held[server];
        _held.Remove(server);
        server.HasServed = true;
        server.PendingCancels = selector % 10 == 0 ? 1 : 0;
        ((FakeServer)server).IsAlive = selector % 10 != 1;
        Return(server, client.ReactorIndex);
        if (server.PendingCancels == 0)
            return;
        server.PendingCancels = 0;
        Return(server, client.ReactorIndex);
    }

    /// <summary>A server comes back on its own reactor, where one that is not wanted is closed at once.</summary>
    private void Return(PooledServer server, int home)
    {
        var decision = _pool.Release(server, home);
        if (decision.Action == PoolAction.Close)
            Close(server);
        else
            Apply(decision);
    }

    private void LogIn((PooledServer Server, Waiter? Client) opened, bool fails)
    {
        _opening.Remove(opened);
        if (fails)
        {
            if (opened.Client is null)
            {
                ServerLoginFailure failure = new(
                    new PoolError("08006", "nobody there"),
                    IsRejected: false,
                    IsUnreachable: true
                );
                State.OnLoginFailed(failure, TimeSpan.FromSeconds(1), _pool.Now);
            }

            Close(opened.Server);
            return;
        }

        State.OnLoggedIn(opened.Server);
        if (opened.Client is not null)
        {
            _held.Add(opened.Server, opened.Client);
            return;
        }

        Return(opened.Server, opened.Server.ReactorIndex);
        Grow();
    }

    private void Close(PooledServer server)
    {
        _pool.Close(server);
        Grow();
    }

    private void Grow()
    {
        for (var steps = 0; Apply(_pool.Next()); steps++)
            Assert.InRange(steps, 0, 100);
    }

    /// <summary>True: there may be more to do.</summary>
    private bool Apply(PoolDecision decision)
    {
        var server = decision.Server!;
        switch (decision.Action)
        {
            case PoolAction.Assign:
                Assert.True(_waiting.Remove(decision.Client!), "it did not wait");
                Assert.True(_held.TryAdd(server, decision.Client!), "somebody has it already");
                Assert.False(_pool.IsPaused);
                Assert.False(
                    _isAutoSized && InUse > Math.Max(_autoSize, _held.Count - 1 + _opening.Count),
                    "too many in use"
                );
                return true;
            case PoolAction.Check:
                _checked.Add(server);
                return true;
            case PoolAction.Open:
                if (decision.Client is { } client)
                    Assert.True(_waiting.Remove(client));
                _opening.Add((server, decision.Client));
                AssertWithinLimits(server.Kind);
                return true;
            case PoolAction.Close:
                _closing.Add(server);
                return false;
            default:
                return false;
        }
    }

    private int InUse => State.Servers.Count() - State.CountInState(ServerState.Idle);

    private void AssertWithinLimits(ServerKind kind)
    {
        var max = _isAutoSized ? 5 : State.Settings.PoolSize + State.Settings.ReserveServers;
        if (kind != ServerKind.Listening)
            Assert.InRange(State.Servers.Count(), 1, max);
        if (_pool.Budget.Max > 0)
            Assert.InRange(_pool.Budget.Count, 1, Limit);
    }

    private void AssertInvariants()
    {
        PooledServer[] servers = [.. State.Servers.Concat(State.Listening)];
        var known = _held.Keys.Concat(_opening.Select(opening => opening.Server)).Concat(_checked).Concat(_closing);
        Assert.Equal(known.Concat(Idle).OrderBy(server => server.Id), servers.OrderBy(server => server.Id));
        for (var state = ServerState.New; state < ServerState.Closed; state++)
            Assert.Equal(State.Servers.Count(server => server.State == state), State.CountInState(state));
        Assert.Equal(servers.Length, _pool.Budget.Count);
        Assert.Equal(_waiting.Count(client => client.Kind != ServerKind.Listening), State.WaitingCount);

        var mayServe = !_pool.IsPaused && !(_isAutoSized && InUse >= _autoSize);
        if (mayServe && State.HasWaiters && Idle.Any())
            Assert.True(
                _checked.Count >= _waiting.Count(client => client.Kind == ServerKind.Shared),
                "it waits in vain"
            );
    }
}
