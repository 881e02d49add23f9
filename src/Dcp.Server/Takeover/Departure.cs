using System.Collections.Concurrent;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Takeover;

/// <summary>
/// The old process's side of a takeover. The new process first gets the listening sockets, while nothing changes here.
/// When it is ready, it gets the free servers, and each client as soon as no data is in transit: idle and waiting
/// clients at once, others after their transaction. Clients that cannot move stay until they disconnect (TLS 1.2,
/// replication, session state that keeps the server). Two threads of its own transfer the data.
/// </summary>
internal sealed class Departure : IDeparture, IDisposable
{
    /// <summary>The version of the descriptions of servers and clients. The new process cannot read others.</summary>
    internal const int Version = 3;

    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_longLook = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(2);

    private readonly SessionHost _host;
    private readonly TransferLink _link;
    private readonly Action<Action> _begin;
    private readonly Action _abandoned;
    private readonly BlockingCollection<Parcel> _parcels = [];
    private readonly TaskCompletionSource _sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _began;
    private int _clients;
    private int _servers;
    private volatile bool _broken;

    /// <param name="channel">The descriptor of the console's connection, which now becomes the channel.</param>
    /// <param name="begin">Called when the new process is ready. From then on, no client may be accepted here. Once
    /// that is so, the given action has to be called on the first reactor. On a thread of the departure.</param>
    /// <param name="abandoned">Called if the new process has ended before it was ready. Nothing has changed here. On a
    /// thread of the departure.</param>
    internal Departure(SessionHost host, int channel, Action<Action> begin, Action abandoned)
    {
        _host = host;
        _link = new TransferLink(new DescriptorChannel(channel));
        _begin = begin;
        _abandoned = abandoned;
    }

    private PoolerLog Log => _host.Log;

    /// <summary>Offers the listening sockets, and waits for the new process on a thread of its own.</summary>
    /// <param name="activated">The names of sockets that the service manager has opened.</param>
    internal void Start(IReadOnlyList<(string Name, int Descriptor)> listeners, IReadOnlyList<string> activated) =>
        new Thread(() => Serve(listeners, activated)) { Name = "dcp-departure", IsBackground = true }.Start();

    /// <inheritdoc/>
    public async Task TakeAsync(ClientSession session)
    {
        session.ServerPool.Abandon(session.Waiter);
        (MovedConnection MovedConnection, ServerPassage Passage)? leased = null;
        if (session.Lease.Depart() is { } server)
        {
            leased = await LeaveAsync(server);
            if (leased is null)
            {
                session.Fail(Dcp.Wire.SqlState.ConnectionFailure, ServerConnection.Crashed);
                return;
            }
        }

        var client = ClientPassage.Of(session);
        var leaver = await MovedConnection.GiveAwayAsync(session.Connection);
        if (leaver.Descriptor < 0)
        {
            if (leased is { } lost)
                DescriptorChannel.Close(lost.MovedConnection.Descriptor);
            session.Finish("client connection lost");
            return;
        }

        TransferWriter body = new();
        new ClientPassage(client, leaver.Input, leased?.Passage).Write(body);
        MovedConnection.WriteTls(body, leaver.Tls, leased?.MovedConnection.Tls);
        ClientPassage.WriteMore(body, client);
        Post(
            new Parcel(
                TransferKind.Client,
                body,
                leased is { } with ? [leaver.Descriptor, with.MovedConnection.Descriptor] : [leaver.Descriptor]
            )
        );
        Interlocked.Increment(ref _clients);
        session.Finish("taken over by another process");
    }

    /// <inheritdoc/>
    public void Cancel(int processId, byte[] secret)
    {
        TransferWriter body = new();
        body.Number(processId);
        body.Bytes(secret);
        Post(new Parcel(TransferKind.Cancel, body, []));
    }

    /// <summary>Waits until the new process has received everything, then closes the channel. Only once.</summary>
    internal async Task FinishAsync()
    {
        _parcels.CompleteAdding();
        if (_began != 0)
            await _sent.Task;
        Log.Note($"handed over {Plural.Of(_clients, "client")} and {Plural.Of(_servers, "server")}");
        _link.Shutdown();
    }

    public void Dispose()
    {
        _link.Dispose();
        _parcels.Dispose();
    }

    private void Serve(IReadOnlyList<(string Name, int Descriptor)> listeners, IReadOnlyList<string> activated)
    {
        try
        {
            Offer(listeners, activated);
            while (_link.Receive() is { } message)
            {
                if (message.Kind == TransferKind.Go && _began == 0)
                    Begin(knowsTls: message.Body.Length > 0);
                else if (message.Kind == TransferKind.Cancel)
                    Cancel(message.Body);
            }
        }
        catch (Exception exception) when (exception is SocketException or InvalidDataException)
        {
            Log.Warn($"takeover: {exception.Message}");
        }
        catch (Exception exception)
        {
            Log.InternalError(exception, "takeover");
        }

        if (_began != 0)
        {
            Break();
            return;
        }

        Log.Note("the process that requested the takeover has disconnected; nothing has changed");
        _abandoned();
    }

    private void Offer(IReadOnlyList<(string Name, int Descriptor)> listeners, IReadOnlyList<string> activated)
    {
        TransferWriter hello = new();
        hello.Number(Version);
        hello.Number(Environment.ProcessId);
        _link.Send(TransferKind.Hello, hello.Written);
        foreach (var (name, descriptor) in listeners)
        {
            TransferWriter body = new();
            body.Text(name);
            _link.Send(TransferKind.Listener, body.Written, descriptor);
        }

        foreach (var name in activated)
        {
            TransferWriter body = new();
            body.Text(name);
            _link.Send(TransferKind.Activated, body.Written);
        }

        _link.Send(TransferKind.Ready, []);
    }

    private void Begin(bool knowsTls)
    {
        Log.Note("another process is taking over");
        _began = _host.Reactors[0].Clock.GetTimestamp();
        new Thread(SendAll) { Name = "dcp-departure-send", IsBackground = true }.Start();
        _host.Pools.DepartsWithTls = knowsTls;
        _host.Pools.IsDeparting = true;
        _begin(Left);
    }

    /// <summary>
    /// Reports that no new client will arrive here. The new process accepts clients before it has received the existing
    /// ones, so that new clients need not wait.
    /// </summary>
    private void Left()
    {
        Post(new Parcel(TransferKind.Left, new TransferWriter(), []));
        foreach (var pool in _host.Pools.All)
            PassIdle(pool);
        _host.Departure = this;
        // Either this thread sees the break, or Break removes the departure after this.
        Interlocked.MemoryBarrier();
        if (_broken)
            _host.Departure = null;
        Look();
    }

    /// <summary>Wakes the clients that can move now. Soon, only those that stay for a long time are left.</summary>
    private void Look()
    {
        if (_broken || _parcels.IsAddingCompleted)
            return;
        _host.CallForDeparture();
        foreach (var pool in _host.Pools.All)
        {
            // The clients that are still here need the servers.
            if (pool.Clients == 0)
                PassIdle(pool);
        }

        var reactor = _host.Reactors[0];
        reactor.Schedule(reactor.Elapsed(_began, reactor.Now) < s_soon ? s_look : s_longLook, Look);
    }

    private void PassIdle(Pool pool)
    {
        // The new process opens its own servers on standbys when it knows which of them it may use.
        if (pool.Database.Main is not null)
        {
            pool.CloseAll("another process is taking over");
            return;
        }

        foreach (var server in pool.RemoveAllIdle())
            server.Reactor.Post(() => _ = Log.WatchAsync(PassAsync(server), server.LogName));
    }

    private async Task PassAsync(ServerConnection server)
    {
        // The other process would take the server for clean.
        if (server is { Dirt: not Dirt.None, IsUsable: true } && await Cleaning.RunAsync(server) is { } error)
        {
            server.Pool.Discard(server, $"session could not be reset: {error.Message}");
            return;
        }

        if (!server.IsReadyToLeave)
        {
            server.Pool.Return(server);
            return;
        }

        if (await LeaveAsync(server) is not { } left)
            return;
        TransferWriter body = new();
        left.Passage.Write(body);
        MovedConnection.WriteTls(body, left.MovedConnection.Tls);
        Post(new Parcel(TransferKind.Server, body, [left.MovedConnection.Descriptor]));
        Interlocked.Increment(ref _servers);
    }

    /// <summary>Removes a server from its pool and from the process; null if it was lost meanwhile.</summary>
    private static async Task<(MovedConnection MovedConnection, ServerPassage Passage)?> LeaveAsync(
        ServerConnection server
    )
    {
        var leaver = await MovedConnection.GiveAwayAsync(server.Connection!);
        var passage = ServerPassage.Of(server, leaver.Input);
        if (leaver.Descriptor >= 0)
            server.Pool.Departed(server);
        else
            server.Pool.Discard(server, ServerConnection.Crashed);
        return leaver.Descriptor >= 0 ? (leaver, passage) : null;
    }

    private void Post(Parcel parcel)
    {
        try
        {
            _parcels.Add(parcel);
        }
        catch (InvalidOperationException)
        {
            // The process has ended meanwhile.
            parcel.Close();
        }
    }

    private void SendAll()
    {
        foreach (var parcel in _parcels.GetConsumingEnumerable())
        {
            try
            {
                if (!_broken)
                    _link.Send(parcel.Kind, parcel.Body.Written, parcel.Descriptors);
            }
            catch (Exception exception)
            {
                Log.Error($"takeover: {exception.Message}");
                Break();
            }

            parcel.Body.Wipe();
            parcel.Close();
        }

        _sent.SetResult();
    }

    /// <summary>Ends the departure, because the new process is gone. The remaining clients stay.</summary>
    private void Break()
    {
        if (_broken)
            return;
        _broken = true;
        _host.Departure = null;
        _host.Pools.IsDeparting = false;
    }

    private void Cancel(byte[] body)
    {
        TransferReader reader = new(body);
        var processId = (int)reader.Number();
        var secret = reader.Bytes().ToArray();
        if (_host.CancelKeys.Find(processId, secret) is { } target)
        {
            _ = Log.WatchAsync(CancelRequest.CancelAsync(_host, target), target.LogName);
            return;
        }

        // The client moved meanwhile and arrives before this message, or it was never here.
        _host.CancelAtPredecessor?.Invoke(processId, secret);
        Cancel(processId, secret);
    }

    /// <summary>The content of one message to the new process.</summary>
    private sealed record Parcel(TransferKind Kind, TransferWriter Body, int[] Descriptors)
    {
        /// <summary>Closes the sockets that the other process has received.</summary>
        internal void Close()
        {
            foreach (var descriptor in Descriptors)
                DescriptorChannel.Close(descriptor);
        }
    }
}
