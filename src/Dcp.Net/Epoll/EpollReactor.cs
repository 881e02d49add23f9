using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>An event loop on epoll, with sockets that do not block.</summary>
internal sealed unsafe class EpollReactor : KernelReactor
{
    /// <summary>
    /// Limit of bytes for one receive. All connections share this memory, because a delivery ends before the next
    /// begins.
    /// </summary>
    internal const int ReceiveBufferSize = StreamBufferSize;

    private readonly Poller _epoll = new();
    private readonly SendBatch _sendBatch = new();
    private readonly SlotTable<IReadyHandler> _handlers = new();
    private List<EpollConnection> _deferredConnections = new(64);
    private List<EpollConnection> _deferredInProgress = new(64);

    internal EpollReactor(int index, TimeProvider clock)
        : base(index, clock) { }

    internal byte* ReceiveBuffer { get; } = (byte*)NativeMemory.Alloc(ReceiveBufferSize);

    private protected override int OpenHandleCount => _handlers.Count;

    private protected override bool HasWork => _deferredConnections.Count > 0;

    internal override ValueTask<ConnectResult> OpenAsync(
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    ) => EpollConnectAttempt.Start(this, endPoint, settings, timeout);

    internal override Connection OpenDescriptor(int descriptor)
    {
        SocketDescriptor.SetBlocking(descriptor, false);
        return new EpollConnection(this, descriptor, SocketDescriptor.GetFamily(descriptor));
    }

    /// <summary>
    /// Reports the descriptor's events to the handler, until it is removed. If this returns an error, there will be no
    /// events, but the caller must still call Unwatch.
    /// </summary>
    internal SocketError Watch(int fd, uint events, IReadyHandler handler, out ulong token)
    {
        token = _handlers.Add(handler);
        return _epoll.Add(fd, events, token);
    }

    internal SocketError ChangeWatch(int fd, uint events, ulong token) => _epoll.Modify(fd, events, token);

    internal void Unwatch(int fd, ulong token)
    {
        _epoll.Remove(fd);
        _handlers.Remove(token);
    }

    /// <summary>
    /// Calls <see cref="EpollConnection.Process"/> later, when no other code of the connection is running.
    /// </summary>
    internal void Defer(EpollConnection connection) => _deferredConnections.Add(connection);

    public override void Dispose()
    {
        _epoll.Dispose();
        _sendBatch.Dispose();
        NativeMemory.Free(ReceiveBuffer);
        base.Dispose();
    }

    private protected override void Initialize()
    {
        if (_epoll.Add(WakeFd, Poller.Readable, 0) is not SocketError.Success and var error)
            throw new SocketException((int)error);
    }

    private protected override void CompleteSends() => RunDeferred();

    private protected override void Wait(long timeoutNs)
    {
        // Rounded up, because a timer may be late, but a loop that wakes too early would spin until the timer is due.
        var eventCount = _epoll.Wait(
            timeoutNs < 0 ? -1 : (int)Math.Min((timeoutNs + 999_999) / 1_000_000, int.MaxValue)
        );
        SyscallCount = _epoll.WaitCount;
        OnWoken();
        for (var i = 0; i < eventCount; i++)
        {
            var (events, userData) = _epoll.GetEvent(i);
            if (userData == 0)
                ClearWake();
            else
                _handlers.Find(userData)?.OnReady(events);
        }

        RunDeferred();
    }

    private protected override void AbandonAll()
    {
        foreach (var handler in _handlers.Snapshot())
            handler.Abandon();
    }

    /// <summary>
    /// Runs the deferred work. Work deferred meanwhile waits for the next call, so that a busy connection does not
    /// delay the others.
    /// </summary>
    private void RunDeferred()
    {
        (_deferredInProgress, _deferredConnections) = (_deferredConnections, _deferredInProgress);
        _sendBatch.Send(_deferredInProgress);
        foreach (var connection in _deferredInProgress)
            connection.Process();
        _deferredInProgress.Clear();
    }

    private void ClearWake()
    {
        ulong count;
        _ = Libc.Read(WakeFd, &count, sizeof(ulong));
    }
}
