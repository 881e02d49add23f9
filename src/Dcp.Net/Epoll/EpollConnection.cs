using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>
/// A socket that does not block. The reactor calls <see cref="Process"/> when an operation is possible or a result has
/// to be reported. Before that, it may send the output of several connections in a <see cref="SendBatch"/>.
/// </summary>
internal sealed unsafe class EpollConnection : KernelConnection, IReadyHandler
{
    private const uint WatchedEvents = Poller.Readable | Poller.PeerClosed | Poller.EdgeTriggered;
    private const uint CloseEvents = Poller.PeerClosed | Poller.HungUp | Poller.Error;

    private const int SendFlags = Libc.MessageDontWait | Libc.MessageNoSignal;

    private EpollReactor _reactor;
    private ulong _handlerToken;

    private bool _isReceiving;
    private bool _isStoppingReceive;
    private bool _isReadable;
    private bool _hasPeerClosed;

    /// <summary>The last receive was full, and the owner has consumed it at once.</summary>
    private bool _isStreaming;

    /// <summary>The last turn in which a receive was full.</summary>
    private long _fullTurn = -1;

    private Block? _sendBlock;
    private int _sendLength;

    /// <summary>The number of bytes that the kernel has taken; -1 before that.</summary>
    private int _sentCount;
    private SocketError _sendError;
    private bool _isWritable;
    private bool _watchesWritable;

    /// <summary>
    /// The error from adding the socket to epoll, if any. The connection then fails at once.
    /// </summary>
    private SocketError _watchError;

    private bool _isDeferred;
    private bool _isReleased;

    internal EpollConnection(EpollReactor reactor, int fd, AddressFamily family)
        : base(reactor, fd, family)
    {
        _reactor = reactor;
        Attach();
    }

    public override bool IsPlainSocket => !_isReleased;

    private bool CanReceive => _isReceiving && _isReadable && !_isStoppingReceive && !_isReleased;

    private bool IsSendComplete => _sendBlock is not null && (_sentCount >= 0 || _sendError != SocketError.Success);

    private bool CanSendNow => _sendBlock is not null && !IsSendComplete && _isWritable && !_isReleased;

    /// <summary>Only a stream gets the whole buffer, so that a request that has to wait holds little memory.</summary>
    private int ReceiveSize =>
        _isStreaming ? EpollReactor.ReceiveBufferSize : MaxUnreadBytes - (Input.Length % MaxUnreadBytes);

    void IReadyHandler.OnReady(uint events)
    {
        if ((events & (Poller.Readable | CloseEvents)) != 0)
            _isReadable = true;
        if ((events & CloseEvents) != 0)
            _hasPeerClosed = true;
        if ((events & (Poller.Writable | CloseEvents)) != 0)
            _isWritable = true;
        if (CanReceive || (_sendBlock is not null && _isWritable))
            DeferProcessing();
    }

    void IReadyHandler.Abandon()
    {
        if (!_isReleased)
            Abort();
    }

    /// <summary>
    /// Sends and receives what it can. Results are reported last, because a callback may move the connection to another
    /// reactor.
    /// </summary>
    internal void Process()
    {
        _isDeferred = false;
        if (CanSendNow)
            Send();
        if (IsSendComplete || (_isReleased && _sendBlock is not null))
        {
            if (_isStoppingReceive || CanReceive)
                DeferProcessing();
            ReportSent();
        }
        else if (_isReleased)
        {
            return;
        }
        else if (_watchError != SocketError.Success)
        {
            _isReceiving = _isStoppingReceive = false;
            OnFailed(_watchError, isSendFailure: false);
        }
        else if (_isStoppingReceive)
        {
            _isReceiving = _isStoppingReceive = false;
            OnReceiveStopped();
        }
        else if (CanReceive)
        {
            ReceiveAvailable();
        }
    }

    /// <summary>Gets the unsent bytes. False if nothing can be sent now, or if they span several blocks.</summary>
    internal bool TryGetUnsent(out byte* data, out int length)
    {
        var hasUnsent = CanSendNow && _sendLength <= _sendBlock!.Length;
        data = hasUnsent ? _sendBlock!.Address + _sendBlock.Start : null;
        length = _sendLength;
        return hasUnsent;
    }

    /// <summary>Records the result of a send: a number of bytes, or a negative errno.</summary>
    internal void RecordSendResult(int result)
    {
        if (result >= 0)
            _sentCount = result;
        else if (result == -Errno.TryAgain)
            AwaitWritable();
        else
            _sendError = Errno.ToSocketError(-result);
    }

    private protected override void StartReceive()
    {
        _isReceiving = true;
        if (_isReadable)
            DeferProcessing();
    }

    private protected override void StopReceive()
    {
        _isStoppingReceive = true;
        DeferProcessing();
    }

    private protected override void StartSend(Block block)
    {
        _sendBlock = block;
        _sendLength = GatherList.Measure(block);
        _sentCount = -1;
        _sendError = SocketError.Success;
        if (_isWritable)
            DeferProcessing();
    }

    private protected override void ShutdownSend() => _ = Libc.Shutdown(Handle, Libc.ShutdownWrite);

    private protected override void ReleaseHandle()
    {
        if (Error == SocketError.OperationAborted && Family != AddressFamily.Unix)
            SocketDescriptor.ResetOnClose(Handle);
        _reactor.Unwatch(Handle, _handlerToken);
        _ = Libc.Close(Handle);
        Handle = -1;
        _isReleased = true;
        if (_sendBlock is not null)
            DeferProcessing();
        else
            _reactor.AddConnectionCount(-1);
    }

    private protected override void Detach()
    {
        Debug.Assert(_sendBlock is null && !_isReceiving && !_isDeferred, "operations are under way");
        _reactor.Unwatch(Handle, _handlerToken);
        _reactor.AddConnectionCount(-1);
    }

    private protected override int DetachDescriptor()
    {
        // Cache the peer's details now: the log may need them after the descriptor number is reused.
        _ = (RemoteEndPoint, LocalEndPoint, PeerUserId);
        Detach();
        var descriptor = Handle;
        (Handle, _isReleased) = (-1, true);
        return descriptor;
    }

    private protected override void Attach()
    {
        _reactor = (EpollReactor)Reactor;
        _isReadable = _watchesWritable = false;
        _isWritable = true;
        _watchError = _reactor.Watch(Handle, WatchedEvents, this, out _handlerToken);
        _reactor.AddConnectionCount(1);
        if (_watchError != SocketError.Success)
            DeferProcessing();
    }

    private void DeferProcessing()
    {
        if (_isDeferred)
            return;
        _isDeferred = true;
        _reactor.Defer(this);
    }

    private void Send()
    {
        var count = TryGetUnsent(out var data, out var length)
            ? Libc.Send(Handle, data, (nuint)length, SendFlags)
            : SendBlocks();
        RecordSendResult(count < 0 ? -Marshal.GetLastPInvokeError() : (int)count);
    }

    private nint SendBlocks()
    {
        var memory = stackalloc byte[GatherList.Size];
        return Libc.SendMessage(Handle, GatherList.Write(_sendBlock!, _sendLength, memory), SendFlags);
    }

    /// <summary>
    /// Asks for this event only once it is needed, because a Unix socket raises it whenever its peer has read.
    /// </summary>
    private void AwaitWritable()
    {
        if (!_watchesWritable)
            _sendError = _reactor.ChangeWatch(Handle, WatchedEvents | Poller.Writable, _handlerToken);
        (_isWritable, _watchesWritable) = (false, true);
    }

    /// <summary>
    /// Receives one buffer in each turn. A relay sends it at the end of the turn, and would have to copy a second one.
    /// </summary>
    private void ReceiveAvailable()
    {
        while (CanReceive && _fullTurn != _reactor.TurnCount)
        {
            var size = ReceiveSize;
            var count = (int)Libc.Receive(Handle, _reactor.ReceiveBuffer, (nuint)size, Libc.MessageDontWait);
            if (count <= 0)
            {
                OnNothingReceived(count == 0 ? 0 : Marshal.GetLastPInvokeError());
                return;
            }

            // If the buffer was not filled, there is no more data, and new data is a new event. But if epoll has
            // already reported the peer's close, read on to reach the end of the input.
            if (count == size)
                _fullTurn = _reactor.TurnCount;
            else if (!_hasPeerClosed)
                _isReadable = false;
            OnReceived(_reactor.ReceiveBuffer, count);
            _isStreaming = count == size && Input.IsEmpty;
        }

        if (CanReceive)
            DeferProcessing();
    }

    private void OnNothingReceived(int errno)
    {
        if (errno == Errno.TryAgain)
        {
            _isReadable = _isStreaming = false;
            return;
        }

        _isReceiving = false;
        if (errno == 0)
            OnInputEnded();
        else
            OnFailed(Errno.ToSocketError(errno), isSendFailure: false);
    }

    private void ReportSent()
    {
        var wasReleased = _isReleased;
        var (count, error) = (_sentCount, _sendError);
        if (wasReleased && count < _sendLength)
            error = SocketError.OperationAborted;
        _sendBlock = null;
        if (wasReleased)
            _reactor.AddConnectionCount(-1);
        if (error == SocketError.Success)
            OnSent(count);
        else
            OnFailed(error, isSendFailure: true);
    }
}
