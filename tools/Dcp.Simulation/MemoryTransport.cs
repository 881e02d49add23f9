using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// An in-process network, for tests. It has no threads: a test drives it with <see cref="Run"/> and
/// <see cref="Advance"/>, everything happens on the calling thread, and the same calls give the same run. With
/// <see cref="StartThreads"/>, each reactor has a thread, to measure a data path without the kernel. <para>Addresses
/// are only names: any <see cref="EndPoint"/> can be listened on, and transports do not see each other.</para>
/// </summary>
public sealed class MemoryTransport : Transport
{
    private readonly MemorySettings _settings;
    private readonly MemoryReactor[] _reactors;
    private readonly MemoryReactor[] _allReactors;
    private readonly MemoryListenerTable _listeners = new();
    private readonly MemoryClock? _clock;
    private readonly ConcurrentDictionary<EndPoint, Func<ScriptedPeer>> _peerFactories = new();
    private int _lastConnectionId;
    private bool _isRunning;

    public MemoryTransport(MemorySettings? settings = null)
    {
        _settings = settings ?? MemorySettings.Default;
        _clock = _settings.Clock is null ? new MemoryClock() : null;
        Random = new SchedulingRandom(_settings.Seed, _settings.SplitSeed);
        _reactors = [.. Enumerable.Range(0, _settings.ReactorCount).Select(CreateReactor)];
        TestReactor = CreateReactor(_settings.ReactorCount);
        _allReactors = [.. _reactors, TestReactor];
    }

    public override string Name => "memory";

    public override IReadOnlyList<Reactor> Reactors => _reactors;

    /// <summary>The reactors' clock.</summary>
    public TimeProvider Clock => _clock ?? _settings.Clock!;

    /// <summary>A hash of all events so far, which is the same for identical runs.</summary>
    public ulong EventHash => Random.EventHash;

    /// <summary>The user and process id that the accepting side sees for new connections over Unix sockets.</summary>
    public (uint UserId, int ProcessId)? PeerCredentials { get; set; }

    /// <summary>
    /// An additional reactor, not in <see cref="Reactors"/>, for the test's side of connections.
    /// </summary>
    internal MemoryReactor TestReactor { get; }

    internal SchedulingRandom Random { get; }

    /// <summary>Lets connections be handed off as sockets are, if there are no threads. Null by default.</summary>
    internal MemoryDescriptors? Descriptors { get; set; }

    public override Listener Listen(EndPoint endPoint, ListenSettings settings, Action<Connection> onAccepted) =>
        _listeners.Bind(endPoint, settings, onAccepted, _reactors);

    /// <summary>
    /// Runs until all remaining work is waiting for a timer. Call it from outside the reactors.
    /// </summary>
    /// <exception cref="InvalidOperationException">There was still work to do after <paramref name="maxTurns"/>
    /// turns.</exception>
    public void Run(int maxTurns = 1_000_000)
    {
        if (_isRunning || _reactors[0].Loop.IsStarted)
            throw new InvalidOperationException("The transport is running already.");
        _isRunning = true;
        try
        {
            var nextReactorIndex = 0;
            for (var turns = 0; ; turns++)
            {
                if (turns == maxTurns)
                    throw new InvalidOperationException(DescribeBusyReactors(maxTurns));
                if (_clock is not null && _clock.TryFireTimer())
                    continue;
                if (ChooseRunnable(ref nextReactorIndex) is not { } reactor)
                    return;
                Random.RecordEvent(reactor.Index, turns);
                reactor.RunTurn();
            }
        }
        finally
        {
            _isRunning = false;
        }
    }

    /// <summary>Advances the clock from timer to timer, and runs the resulting work.</summary>
    public void Advance(TimeSpan time)
    {
        if (_clock is null)
            throw new InvalidOperationException("The clock is not the transport's.");
        var end = _clock.GetTimestamp() + time.Ticks;
        for (Run(); ; Run())
        {
            var nextTimerAt = Math.Min(_clock.NextTimerAt, _allReactors.Min(reactor => reactor.NextTimerDueAt));
            _clock.MoveTo(Math.Min(nextTimerAt, end));
            if (nextTimerAt <= end)
                continue;
            Run();
            return;
        }
    }

    /// <summary>
    /// Runs an action immediately in a reactor's context, so that it may use the reactor's connections.
    /// </summary>
    public static void RunInContext(Reactor reactor, Action action) => ((MemoryReactor)reactor).RunInContext(action);

    /// <summary>Gives each reactor a thread. Needs a real <see cref="MemorySettings.Clock"/> and no seed.</summary>
    public void StartThreads()
    {
        if (_clock is not null || _settings.Seed is not null)
            throw new InvalidOperationException("Threads need a real clock, and no seed.");
        foreach (var reactor in _allReactors)
            reactor.Loop.Start();
    }

    public override async ValueTask DisposeAsync()
    {
        if (_reactors[0].Loop.IsStarted)
        {
            foreach (var reactor in _allReactors)
                await reactor.Loop.StopAsync().ConfigureAwait(false);
            return;
        }

        foreach (var reactor in _allReactors)
            reactor.RunInContext(reactor.AbortAll);
        Run();
    }

    /// <summary>Silently drops connection attempts to an address.</summary>
    public void Blackhole(EndPoint endPoint) => _listeners.Blackhole(endPoint);

    /// <summary>Serves each connection to the address with a new scripted peer. Any thread.</summary>
    public void ServeScripted(EndPoint endPoint, Func<ScriptedPeer> createPeer) =>
        _peerFactories[endPoint] = createPeer;

    /// <summary>Connects a scripted peer to a listener. Any thread.</summary>
    /// <exception cref="SocketException">There is no listener.</exception>
    public void ConnectScripted(EndPoint endPoint, ScriptedPeer peer)
    {
        var listener = _listeners.Find(endPoint) ?? throw new SocketException((int)SocketError.ConnectionRefused);
        MemoryConnectionInfo address = new(endPoint, _listeners.AllocateClientAddress(endPoint), null, null);
        ScriptedConnection connection = new(listener.NextReactor(Random), peer, address);
        connection.Reactor.Post(() =>
        {
            connection.Register();
            listener.Accept(connection);
        });
    }

    /// <summary>Listens on behalf of a test's peer. All its connections run on <see cref="TestReactor"/>.</summary>
    internal Listener ListenOnTestReactor(EndPoint endPoint, Action<Connection> onAccepted) =>
        _listeners.Bind(endPoint, ListenSettings.Default, onAccepted, [TestReactor]);

    /// <summary>
    /// Opens a connection. Calls <paramref name="onConnected"/> on <paramref name="reactor"/> once the connection is
    /// receiving.
    /// </summary>
    internal void Open(
        MemoryReactor reactor,
        EndPoint endPoint,
        EndPoint? localEndPoint,
        TimeSpan timeout,
        Action<ConnectResult> onConnected
    )
    {
        if (_listeners.IsBlackholed(endPoint))
        {
            if (timeout > TimeSpan.Zero)
                reactor.Schedule(timeout, () => onConnected(ConnectResult.Failed(SocketError.TimedOut)));
            return;
        }

        if (_peerFactories.TryGetValue(endPoint, out var createPeer))
        {
            ScriptedConnection scriptedConnection = new(
                reactor,
                createPeer(),
                new(_listeners.AllocateClientAddress(endPoint), endPoint, null, null)
            );
            reactor.Post(() =>
            {
                scriptedConnection.Register();
                scriptedConnection.EnsureReceiving();
                onConnected(ConnectResult.Connected(scriptedConnection));
            });
            return;
        }

        if (_listeners.Find(endPoint) is not { } listener)
        {
            reactor.Post(() => onConnected(ConnectResult.Failed(SocketError.ConnectionRefused)));
            return;
        }

        var local = localEndPoint ?? _listeners.AllocateClientAddress(endPoint);
        var credentials = endPoint is UnixDomainSocketEndPoint ? PeerCredentials : null;
        var id = Interlocked.Add(ref _lastConnectionId, 2);
        MemoryPipe outbound = new(_settings.PipeCapacity);
        MemoryPipe inbound = new(_settings.PipeCapacity);
        MemoryConnection client = new(reactor, id, inbound, outbound, new(local, endPoint, null, null));
        MemoryConnection server = new(
            listener.NextReactor(reactor.Random),
            id + 1,
            outbound,
            inbound,
            new(listener.LocalEndPoint, local, credentials?.UserId, credentials?.ProcessId)
        )
        {
            MaySplitInput = _settings.SplitsRequests,
        };
        MemoryConnection.Pair(client, server);
        server.Reactor.Post(() =>
        {
            server.Register();
            listener.Accept(server);
        });
        reactor.Post(() =>
        {
            client.Register();
            client.EnsureReceiving();
            onConnected(ConnectResult.Connected(client));
        });
    }

    private MemoryReactor CreateReactor(int index) =>
        new(this, index, Clock, _clock is null ? new SchedulingRandom(null) : Random);

    private MemoryReactor? ChooseRunnable(ref int nextIndex)
    {
        var start = Random.IsShuffled ? Random.Pick(_allReactors.Length) : nextIndex;
        for (var i = 0; i < _allReactors.Length; i++)
        {
            var index = (start + i) % _allReactors.Length;
            if (!_allReactors[index].IsRunnable)
                continue;
            nextIndex = index + 1;
            return _allReactors[index];
        }

        return null;
    }

    private string DescribeBusyReactors(int maxTurns)
    {
        var busy = _allReactors.Where(reactor => reactor.IsRunnable).Select(reactor => reactor.Describe());
        var seed = _settings.Seed is { } value ? $" (seed {value})" : "";
        return $"The memory transport did not come to rest within {maxTurns} turns{seed}: {string.Join("; ", busy)}.";
    }
}
