using System.Collections.Concurrent;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Takeover;

/// <summary>
/// The old process's side of a takeover. The new process first gets the listening sockets, while nothing changes here.
/// When it is ready, it gets the free servers, and each client between two transactions, in the order of its
/// <see cref="TransferQueue"/>. Clients that cannot move stay until they disconnect (TLS 1.2, replication, session
/// state that keeps the server). Two threads of its own transfer the data.
/// </summary>
internal sealed class TakeoverSender : ITakeoverSender, IDisposable
{
    /// <summary>The version of the transfer format. Both processes must use the same one.</summary>
    internal const int FormatVersion = 3;

    /// <summary>The time that the new process has to start, during which this one serves no web pages.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A process without clients would otherwise end before its idle servers have moved.</summary>
    private static readonly TimeSpan s_serverTransferTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_fastPollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_slowPollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_fastPollPeriod = TimeSpan.FromSeconds(2);

    private readonly SessionHost _host;
    private readonly TransferLink _link;
    private readonly Action<Action> _onBegin;
    private readonly Action _onAborted;
    private readonly BlockingCollection<OutgoingMessage> _outbox = [];
    private readonly TaskCompletionSource _allSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<Task> _serverTransfers = [];
    private long _startedAt;
    private int _clientCount;
    private int _unsentClientCount;
    private int _serverCount;
    private bool _writesSettingsReferences;
    private volatile bool _isAborted;

    /// <param name="channelDescriptor">The descriptor of the console's connection, which now becomes the
    /// channel.</param>
    /// <param name="onBegin">Called when the new process is ready. From then on, no client may be accepted here. When
    /// accepting has stopped, the given action has to be called on the first reactor. On a thread of the
    /// takeover.</param>
    /// <param name="onAborted">Called if the new process has ended before it was ready. Nothing has changed here. On a
    /// thread of the takeover.</param>
    internal TakeoverSender(SessionHost host, int channelDescriptor, Action<Action> onBegin, Action onAborted)
    {
        _host = host;
        _link = new TransferLink(new DescriptorChannel(channelDescriptor));
        _onBegin = onBegin;
        _onAborted = onAborted;
    }

    /// <summary>Called if the new process ends after the handover has begun. On a thread of the takeover.</summary>
    internal required Action OnOrphaned { private get; init; }

    /// <inheritdoc/>
    public int UnsentClientCount => Volatile.Read(ref _unsentClientCount);

    private PoolerLog Log => _host.Log;

    /// <summary>Offers the listening sockets, and waits for the new process on a thread of its own.</summary>
    /// <param name="activatedSocketNames">The names of sockets that the service manager has opened.</param>
    internal void Start(
        IReadOnlyList<(string Name, int Descriptor)> listeners,
        IReadOnlyList<string> activatedSocketNames
    )
    {
        // If it started with the handover, a shutdown at that moment could dispose of its queue first.
        new Thread(SendLoop) { Name = "dcp-departure-send", IsBackground = true }.Start();
        new Thread(() => ReceiveLoop(listeners, activatedSocketNames))
        {
            Name = "dcp-departure",
            IsBackground = true,
        }.Start();
    }

    /// <inheritdoc/>
    public async Task TransferAsync(ClientSession session)
    {
        session.ServerPool.AbandonWait(session.Waiter);
        (MovedConnection MovedConnection, ServerTransfer Transfer)? detachedServer = null;
        if (session.Lease.DetachForTransfer() is { } server)
        {
            detachedServer = await DetachServerAsync(server);
            if (detachedServer is null)
            {
                session.Fail(Dcp.Wire.SqlState.ConnectionFailure, CloseReason.ServerLost);
                return;
            }
        }

        var clientState = ClientTransfer.Capture(session);
        var movedClient = await MovedConnection.DetachAsync(session.Connection);
        if (movedClient.Descriptor < 0)
        {
            if (detachedServer is { } orphanedServer)
                DescriptorChannel.Close(orphanedServer.MovedConnection.Descriptor);
            session.Finish(CloseReason.ClientLost);
            return;
        }

        // The client may have logged in after the takeover began.
        TransferPassword(new(session.DatabaseName, session.UserName));
        TransferSequenceCalls(session.Pool!);
        ClientTransfer transfer = new(clientState, movedClient.UnreadInput, detachedServer?.Transfer);
        Interlocked.Increment(ref _unsentClientCount);
        Enqueue(
            new OutgoingMessage(
                TransferKind.Client,
                body =>
                {
                    transfer.Write(body);
                    MovedConnection.WriteTls(body, movedClient.Tls, detachedServer?.MovedConnection.Tls);
                    transfer.WriteExtensions(body, new ParseSettingsTable(_writesSettingsReferences));
                },
                detachedServer is { } leasedServer
                    ? [movedClient.Descriptor, leasedServer.MovedConnection.Descriptor]
                    : [movedClient.Descriptor]
            )
        );
        Interlocked.Increment(ref _clientCount);
        session.Finish(CloseReason.TakenOver);
    }

    /// <inheritdoc/>
    public void ForwardCancel(int processId, byte[] secret) => Enqueue(TransferKind.Cancel, body =>
        {
            body.WriteNumber(processId);
            body.WriteBytes(secret);
        });

    internal void TransferClusterShares(IReadOnlyDictionary<string, int> shares)
    {
        foreach (var (name, share) in shares)
        {
            Enqueue(TransferKind.ClusterShare, body =>
            {
                body.WriteText(name);
                body.WriteNumber(share);
            });
        }
    }

    /// <summary>Waits until the new process has received everything, then closes the channel. Only once.</summary>
    internal async Task FinishAsync()
    {
        await Task.WhenAll(_serverTransfers)
            .WaitAsync(s_serverTransferTimeout, _host.Reactors[0].Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _outbox.CompleteAdding();
        await _allSent.Task;
        Log.Note($"handed over {Plural.Format(_clientCount, "client")} and {Plural.Format(_serverCount, "server")}");
        _link.Shutdown();
    }

    public void Dispose()
    {
        _link.Dispose();
        _outbox.Dispose();
    }

    private void ReceiveLoop(
        IReadOnlyList<(string Name, int Descriptor)> listeners,
        IReadOnlyList<string> activatedSocketNames
    )
    {
        try
        {
            _link.SetReceiveTimeout(s_startTimeout);
            OfferListeners(listeners, activatedSocketNames);
            while (_link.Receive() is { } message)
            {
                if (message.Kind == TransferKind.Go && _startedAt == 0)
                    Begin(supportsTls: message.Body.Length > 0);
                else if (message.Kind == TransferKind.ReadsSettingsReferences)
                    _writesSettingsReferences = true;
                else if (message.Kind == TransferKind.Shares)
                    ShareTransfer.Apply(_host.Pools, message.Body);
                else if (message.Kind == TransferKind.Cancel)
                    HandleCancel(message.Body);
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

        if (_startedAt != 0)
        {
            Abort();
            return;
        }

        Log.Note("the process that requested the takeover has disconnected; nothing has changed");
        _onAborted();
    }

    private void OfferListeners(
        IReadOnlyList<(string Name, int Descriptor)> listeners,
        IReadOnlyList<string> activatedSocketNames
    )
    {
        TransferWriter hello = new();
        hello.WriteNumber(FormatVersion);
        hello.WriteNumber(Environment.ProcessId);
        hello.WriteNumber((long)TransferKind.Shares);
        _link.Send(TransferKind.Hello, hello.Written);
        foreach (var (name, descriptor) in listeners)
        {
            TransferWriter body = new();
            body.WriteText(name);
            _link.Send(TransferKind.Listener, body.Written, descriptor);
        }

        foreach (var name in activatedSocketNames)
        {
            TransferWriter body = new();
            body.WriteText(name);
            _link.Send(TransferKind.ActivatedSocket, body.Written);
        }

        _link.Send(TransferKind.Ready, []);
    }

    private void Begin(bool supportsTls)
    {
        Log.Note("another process is taking over");
        _link.SetReceiveTimeout(TimeSpan.Zero);
        _startedAt = _host.Reactors[0].Clock.GetTimestamp();
        _host.Pools.CanTransferTls = supportsTls;
        _host.Pools.IsHandingOver = true;
        _onBegin(OnStoppedAccepting);
    }

    /// <summary>
    /// Reports that no new client will arrive here. The new process accepts clients before it has received the existing
    /// ones, so that new clients need not wait.
    /// </summary>
    private void OnStoppedAccepting()
    {
        foreach (var name in _host.Pools.VerifiedPasswords.Names)
            TransferPassword(name);
        foreach (var pool in _host.Pools.All)
        {
            TransferScramKeys(pool);
            TransferSequenceCalls(pool);
        }

        Enqueue(TransferKind.StoppedAccepting, _ => { });
        foreach (var pool in _host.Pools.All)
            TransferIdleServers(pool);
        _host.TakeoverSender = this;
        // Either this thread sees the abort, or Abort clears the sender after this.
        Interlocked.MemoryBarrier();
        if (_isAborted)
            _host.TakeoverSender = null;
        Poll();
    }

    /// <summary>
    /// Queues the clients that can be transferred now. Polling slows down later, when only long-lived clients are left.
    /// </summary>
    private void Poll()
    {
        if (_isAborted || _outbox.IsAddingCompleted)
            return;
        _host.QueueTransfers();
        foreach (var pool in _host.Pools.All)
        {
            // The clients that are still here need the servers.
            if (pool.ClientCount == 0)
                TransferIdleServers(pool);
        }

        var reactor = _host.Reactors[0];
        reactor.Schedule(
            reactor.Elapsed(_startedAt, reactor.Now) < s_fastPollPeriod ? s_fastPollInterval : s_slowPollInterval,
            Poll
        );
    }

    private void TransferPassword(LoginName name)
    {
        if (PasswordTransfer.Capture(_host.Pools, name) is { } writeBody)
            Enqueue(TransferKind.Password, writeBody);
    }

    private void TransferScramKeys(Pool pool)
    {
        if (pool is not { ScramKeys: { } keys, Database.Parent: null })
            return;

        Enqueue(TransferKind.ScramKeys, body =>
        {
            body.WriteText(pool.Database.Name);
            body.WriteText(pool.User.Name);
            body.WriteBytes(keys.ClientKey);
            body.WriteBytes(keys.ServerKey);
        });
    }

    private void TransferSequenceCalls(Pool pool)
    {
        var calls = pool.Sequences.Calls;
        if (calls == SequenceCalls.None)
            return;

        Enqueue(TransferKind.SequenceCalls, body =>
        {
            body.WriteText(pool.Database.Name);
            body.WriteText(pool.User.Name);
            body.WriteNumber((long)calls);
        });
    }

    private void TransferIdleServers(Pool pool)
    {
        // The new process opens its own servers on standbys when it knows which of them it may use.
        if (pool.Database.Parent is not null)
        {
            pool.CloseAll(CloseReason.HandingOver);
            return;
        }

        foreach (var server in pool.RemoveAllIdle())
        {
            TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _serverTransfers.Enqueue(done.Task);
            server.Reactor.Post(() => _ = RunAsync(server, done));
        }

        async Task RunAsync(ServerConnection server, TaskCompletionSource done)
        {
            await Log.WatchAsync(TransferServerAsync(server), server.LogName);
            done.SetResult();
        }
    }

    private async Task TransferServerAsync(ServerConnection server)
    {
        // The new process would assume that the server has no session state.
        if (server.Residue.PlanSettings is not null)
            server.Residue.OnSessionInPlans();

        if (
            server is { Residue: { Dirty: not DirtyState.None } or { HasSessionInPlans: true }, IsUsable: true }
            && await ServerReset.RunAsync(server) is { } error
        )
        {
            server.Pool.Discard(server, CloseReason.ResetFailed.WithDetail(error.Message));
            return;
        }

        if (!server.IsReadyForTransfer)
        {
            server.Pool.Return(server);
            return;
        }

        if (await DetachServerAsync(server) is not { } detached)
            return;
        Enqueue(
            new OutgoingMessage(
                TransferKind.Server,
                body =>
                {
                    detached.Transfer.Write(body);
                    MovedConnection.WriteTls(body, detached.MovedConnection.Tls);
                    body.WriteText(detached.Transfer.TlsKey);
                    body.WriteNumber(detached.Transfer.StandbyStartTime);
                    detached.Transfer.WriteLogin(body);
                },
                [detached.MovedConnection.Descriptor]
            )
        );
        Interlocked.Increment(ref _serverCount);
    }

    /// <summary>Removes a server from its pool and from the process; null if it was lost meanwhile.</summary>
    private static async Task<(MovedConnection MovedConnection, ServerTransfer Transfer)?> DetachServerAsync(
        ServerConnection server
    )
    {
        var movedServer = await MovedConnection.DetachAsync(server.Connection!);
        var transfer = ServerTransfer.Capture(server, movedServer.UnreadInput);
        if (movedServer.Descriptor >= 0)
            server.Pool.OnTransferred(server);
        else
            server.Pool.Discard(server, CloseReason.ServerLost);
        return movedServer.Descriptor >= 0 ? (movedServer, transfer) : null;
    }

    private void Enqueue(TransferKind kind, Action<TransferWriter> writeBody) => Enqueue(new(kind, writeBody, []));

    private void Enqueue(OutgoingMessage message)
    {
        try
        {
            _outbox.Add(message);
        }
        catch (InvalidOperationException)
        {
            // The process has ended meanwhile.
            message.CloseDescriptors();
        }
    }

    private void SendLoop()
    {
        TransferWriter body = new();
        foreach (var message in _outbox.GetConsumingEnumerable())
        {
            try
            {
                // Writing also erases the keys of TLS.
                message.WriteBody(body);
                if (!_isAborted)
                    _link.Send(message.Kind, body.Written, message.Descriptors);
            }
            catch (Exception exception)
            {
                Log.Error($"takeover: {exception.Message}");
                Abort();
            }

            body.Clear();
            message.CloseDescriptors();
            if (message.Kind == TransferKind.Client)
            {
                Interlocked.Decrement(ref _unsentClientCount);
                _host.ContinueTransfers();
            }
        }

        _allSent.SetResult();
    }

    /// <summary>Ends the takeover, because the new process is gone.</summary>
    private void Abort()
    {
        if (_isAborted)
            return;
        _isAborted = true;
        _host.TakeoverSender = null;
        _host.Pools.IsHandingOver = false;
        _host.ContinueTransfers();
        if (!_allSent.Task.IsCompleted)
            OnOrphaned();
    }

    private void HandleCancel(ReadOnlySpan<byte> body)
    {
        TransferReader reader = new(body);
        var processId = (int)reader.ReadNumber();
        var secret = reader.ReadBytes().ToArray();
        if (_host.CancelKeys.Find(processId, secret) is { } session)
        {
            _ = Log.WatchAsync(CancelRequest.CancelAsync(_host, session), session.LogName);
            return;
        }

        // The client moved meanwhile and arrives before this message, or it was never here.
        _host.CancelInOldProcess?.Invoke(processId, secret);
        ForwardCancel(processId, secret);
    }

    /// <summary>One message to the new process.</summary>
    /// <param name="WriteBody">Runs on the sending thread. Until then, clients share the texts of statements.</param>
    private sealed record OutgoingMessage(TransferKind Kind, Action<TransferWriter> WriteBody, int[] Descriptors)
    {
        /// <summary>Closes the sockets that the other process has received.</summary>
        internal void CloseDescriptors()
        {
            foreach (var descriptor in Descriptors)
                DescriptorChannel.Close(descriptor);
        }
    }
}
