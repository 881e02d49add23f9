using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>One node: a SQL port and an HTTP port on an address of its own, and what happens to it.</summary>
internal sealed class FakeNode(FakeCluster cluster, int id, IPAddress address, string locality)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<FakeSession, Task> _sessions = new();
    private Socket? _sql;
    private Socket? _http;
    private volatile FakeNodePhase _phase = FakeNodePhase.Down;

    internal FakeCluster Cluster => cluster;

    internal int Id => id;

    internal IPAddress Address => address;

    internal string Locality => locality;

    internal FakeNodeMetrics Metrics { get; private set; } = new();

    internal FakeNodePhase Phase => _phase;

    /// <summary>
    /// The node cannot reach the others, as after a network partition: it runs, but cannot execute anything.
    /// </summary>
    internal bool IsPartitioned { get; set; }

    /// <summary>The node does not accept clients yet.</summary>
    internal bool IsStarting { get; set; }

    /// <summary>Reason for a failure of <c>/health?ready=1</c> (admin.go); null if it succeeds.</summary>
    internal string? NotReadyReason =>
        _phase != FakeNodePhase.Up ? "node is shutting down"
        : IsPartitioned ? "node is not healthy"
        : IsStarting ? "node is not accepting SQL clients"
        : null;

    internal IReadOnlyCollection<FakeSession> Sessions => [.. _sessions.Keys.Where(session => session.IsServing)];

    internal int Connections => Sessions.Count;

    internal string FormatMetrics() =>
        Metrics.FormatPage(
            id,
            cluster.Version,
            Connections,
            Sessions.Count(session => session.IsInTransaction),
            Sessions.Count(session => session.IsActive)
        );

    /// <summary>The process starts; counters begin at 0.</summary>
    internal void Start()
    {
        Metrics = new FakeNodeMetrics();
        _sql = Listen(cluster.Port);
        _http = Listen(cluster.HttpPort);
        _phase = FakeNodePhase.Up;
        _ = AcceptAsync(_sql, socket =>
        {
            FakeSession session = new(this, socket);
            _sessions[session] = ServeAsync(session);
        });
        _ = AcceptAsync(_http, socket => _ = ServeHttpAsync(socket));
    }

    /// <summary>SIGTERM: the phases of a drain, and the end of the process.</summary>
    /// <param name="drainNoticed">The initial wait lasts at least until then.</param>
    internal async Task StopAsync(Task? drainNoticed = null)
    {
        _phase = FakeNodePhase.Waiting;
        await Task.Delay(cluster.Options.InitialWait);
        if (drainNoticed is not null)
            await drainNoticed;
        _phase = FakeNodePhase.Rejecting;
        await WaitUntilAsync(cluster.Options.ConnectionsTimeout, () => Task.FromResult(_sessions.IsEmpty));
        _phase = FakeNodePhase.Closing;
        await WaitUntilAsync(cluster.Options.TransactionsTimeout, CloseIdleAsync);
        Kill();
    }

    /// <summary>SIGKILL. How many connections were in a transaction, or had a statement on its way.</summary>
    internal int Kill()
    {
        _phase = FakeNodePhase.Down;
        _sql?.Dispose();
        _http?.Dispose();
        return _sessions.Keys.Count(session => session.Abort());
    }

    private async Task<bool> CloseIdleAsync()
    {
        await Task.WhenAll(Sessions.Select(session => session.CloseIfIdleAsync()));
        return _sessions.IsEmpty;
    }

    private static async Task WaitUntilAsync(TimeSpan limit, Func<Task<bool>> isDone)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (limit > TimeSpan.Zero && !await isDone() && TimeProvider.System.GetElapsedTime(startedAt) < limit)
            await Task.Delay(s_tick);
    }

    private Socket Listen(int port)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen(512);
        return socket;
    }

    private static async Task AcceptAsync(Socket listener, Action<Socket> accepted)
    {
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync();
                socket.NoDelay = true;
                accepted(socket);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(FakeSession session)
    {
        // The session is in the table before it can end.
        await Task.Yield();
        await session.RunAsync();
        cluster.Unregister(session);
        _sessions.TryRemove(session, out _);
    }

    private async Task ServeHttpAsync(Socket socket)
    {
        try
        {
            await FakeHttpServer.ServeAsync(this, socket);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The client that requested it has disconnected.
        }
    }
}
