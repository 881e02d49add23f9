using System.Collections.Concurrent;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Takeover;

/// <summary>
/// Turns the old process's connections into messages for a <see cref="ConnectionImporter"/>: the free servers, and each
/// client between two transactions, in the order of its <see cref="TransferQueue"/>. Clients that cannot move stay
/// until they disconnect (TLS 1.2, replication, session state that keeps the server).
/// </summary>
/// <param name="send">Queues a message, and later calls <see cref="OnSent"/>. Any thread.</param>
internal sealed class ConnectionExporter(SessionHost host, Action<OutgoingMessage> send) : ITakeoverSender
{
    /// <summary>A process without clients would otherwise end before its idle servers have moved.</summary>
    private static readonly TimeSpan s_serverTransferTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_fastPollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_slowPollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_fastPollPeriod = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<Task> _serverTransfers = [];
    private long _startedAt;
    private int _clientCount;
    private int _unsentClientCount;
    private int _serverCount;
    private volatile bool _isAborted;
    private volatile bool _isFinished;

    /// <inheritdoc/>
    public int UnsentClientCount => Volatile.Read(ref _unsentClientCount);

    internal bool IsAborted => _isAborted;

    private PoolerLog Log => host.Log;

    /// <summary>Records that the new process is ready. <see cref="OnStoppedAccepting"/> has to follow.</summary>
    internal void Begin(bool supportsTls)
    {
        _startedAt = host.Reactors[0].Clock.GetTimestamp();
        host.Pools.CanTransferTls = supportsTls;
        host.Pools.IsHandingOver = true;
    }

    /// <inheritdoc/>
    public async Task TransferAsync(ClientSession session)
    {
        session.ServerPool.AbandonWait(session.Waiter);
        (MovedConnection MovedConnection, ServerTransfer Transfer)? detachedServer = null;
        if (session.Lease.Detach() is { } server)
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
        send(
            new OutgoingMessage(
                TransferKind.Client,
                body =>
                {
                    transfer.Write(body);
                    MovedConnection.WriteTls(body, movedClient.Tls, detachedServer?.MovedConnection.Tls);
                    transfer.WriteExtensions(body);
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

    internal void OnSent(OutgoingMessage message)
    {
        if (message.Kind != TransferKind.Client)
            return;
        Interlocked.Decrement(ref _unsentClientCount);
        host.ContinueTransfers();
    }

    /// <summary>Keeps the remaining connections here, because the new process is gone.</summary>
    internal void Abort()
    {
        _isAborted = true;
        host.TakeoverSender = null;
        host.Pools.IsHandingOver = false;
        host.ContinueTransfers();
    }

    /// <summary>Waits for the idle servers that are on their way, and looks for no further ones.</summary>
    internal async Task FinishAsync()
    {
        await Task.WhenAll(_serverTransfers)
            .WaitAsync(s_serverTransferTimeout, host.Reactors[0].Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isFinished = true;
    }

    internal string DescribeCounts() =>
        $"{Plural.Format(_clientCount, "client")} and {Plural.Format(_serverCount, "server")}";

    /// <summary>
    /// Reports that no new client will arrive here. The new process accepts clients before it has received the existing
    /// ones, so that new clients need not wait.
    /// </summary>
    internal void OnStoppedAccepting()
    {
        foreach (var name in host.Pools.VerifiedPasswords.Names)
            TransferPassword(name);
        foreach (var pool in host.Pools.All)
        {
            TransferScramKeys(pool);
            TransferSequenceCalls(pool);
        }

        Enqueue(TransferKind.StoppedAccepting, _ => { });
        foreach (var pool in host.Pools.All)
            TransferIdleServers(pool);
        host.TakeoverSender = this;
        // Either this thread sees the abort, or Abort clears the sender after this.
        Interlocked.MemoryBarrier();
        if (_isAborted)
            host.TakeoverSender = null;
        Poll();
    }

    /// <summary>
    /// Queues the clients that can be transferred now. Polling slows down later, when only long-lived clients are left.
    /// </summary>
    private void Poll()
    {
        if (_isAborted || _isFinished)
            return;
        host.QueueTransfers();
        foreach (var pool in host.Pools.All)
        {
            // The clients that are still here need the servers.
            if (pool.ClientCount == 0)
                TransferIdleServers(pool);
        }

        var reactor = host.Reactors[0];
        reactor.Schedule(
            reactor.Elapsed(_startedAt, reactor.Now) < s_fastPollPeriod ? s_fastPollInterval : s_slowPollInterval,
            Poll
        );
    }

    private void TransferPassword(LoginName name)
    {
        if (PasswordTransfer.Capture(host.Pools, name) is { } writeBody)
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
        send(
            new OutgoingMessage(
                TransferKind.Server,
                body =>
                {
                    detached.Transfer.Write(body);
                    MovedConnection.WriteTls(body, detached.MovedConnection.Tls);
                    body.WriteText(detached.Transfer.TlsKey);
                    body.WriteNumber(detached.Transfer.StandbyStartTime);
                    detached.Transfer.WriteLogin(body);
                    detached.Transfer.WriteOrigin(body);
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

    private void Enqueue(TransferKind kind, Action<TransferWriter> writeBody) => send(new(kind, writeBody, []));
}

/// <summary>One message to the new process.</summary>
/// <param name="WriteBody">Runs on the sending thread. Until then, clients share the texts of statements.</param>
internal sealed record OutgoingMessage(TransferKind Kind, Action<TransferWriter> WriteBody, int[] Descriptors)
{
    /// <summary>Closes the sockets that the other process has received.</summary>
    internal void CloseDescriptors()
    {
        foreach (var descriptor in Descriptors)
            DescriptorChannel.Close(descriptor);
    }
}
