using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// One node, with a SQL port and an HTTP port on its own address. It can be drained, killed and restarted.
/// </summary>
internal sealed class FakeNode(FakeCluster cluster, int id, IPAddress address, string locality)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<FakeSession, Task> _sessions = new();
    private int _loginCount;
    private Socket? _sqlListener;
    private Socket? _httpListener;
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

    /// <summary>The SQLSTATE with which the node fails to look up any user; null if it can.</summary>
    internal string? LoginError { get; set; }

    /// <summary>The startup packets that the node has received.</summary>
    internal int LoginCount => Volatile.Read(ref _loginCount);

    internal void CountLogin() => Interlocked.Increment(ref _loginCount);

    /// <summary>Reason for a failure of <c>/health?ready=1</c> (admin.go); null if it succeeds.</summary>
    internal string? NotReadyReason =>
        _phase != FakeNodePhase.Up ? "node is shutting down"
        : IsPartitioned ? "node is not healthy"
        : IsStarting ? "node is not accepting SQL clients"
        : null;

    internal IReadOnlyCollection<FakeSession> Sessions => [.. _sessions.Keys.Where(session => session.IsLoggedIn)];

    internal int ConnectionCount => Sessions.Count;

    internal string FormatMetrics() =>
        Metrics.FormatPage(
            id,
            cluster.Version,
            ConnectionCount,
            Sessions.Count(session => session.IsInTransaction),
            Sessions.Count(session => session.HasPendingRequest)
        );

    /// <summary>The process starts; counters begin at 0.</summary>
    internal void Start()
    {
        Metrics = new FakeNodeMetrics();
        _sqlListener = Listen(cluster.Port);
        _httpListener = Listen(cluster.HttpPort);
        _phase = FakeNodePhase.Up;
        _ = AcceptAsync(_sqlListener, socket =>
        {
            FakeSession session = new(this, socket);
            _sessions[session] = ServeAsync(session);
        });
        _ = AcceptAsync(_httpListener, socket => _ = ServeHttpAsync(socket));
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

    /// <summary>Imitates SIGKILL. Returns the number of connections that had an open transaction or request.</summary>
    internal int Kill()
    {
        _phase = FakeNodePhase.Down;
        Ports.StopListening(Interlocked.Exchange(ref _sqlListener, null));
        Ports.StopListening(Interlocked.Exchange(ref _httpListener, null));
        return _sessions.Keys.Count(session => session.Abort());
    }

    private async Task<bool> CloseIdleAsync()
    {
        await Task.WhenAll(Sessions.Select(session => session.CloseIfIdleAsync()));
        return _sessions.IsEmpty;
    }

    private static async Task WaitUntilAsync(TimeSpan timeout, Func<Task<bool>> isDone)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (timeout > TimeSpan.Zero && !await isDone() && TimeProvider.System.GetElapsedTime(startedAt) < timeout)
            await Task.Delay(s_pollInterval);
    }

    private Socket Listen(int port)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen(512);
        return socket;
    }

    private static async Task AcceptAsync(Socket listener, Action<Socket> onAccepted)
    {
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync();
                socket.NoDelay = true;
                onAccepted(socket);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(FakeSession session)
    {
        // Yields so that the session is added to _sessions before it can end.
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
            // The HTTP client has disconnected.
        }
    }
}
