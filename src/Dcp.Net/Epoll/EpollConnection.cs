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
    private const uint WatchedEvents = Poller.Readable | Poller.Writable | Poller.PeerClosed | Poller.EdgeTriggered;
    private const uint CloseEvents = Poller.PeerClosed | Poller.HungUp | Poller.Error;

    private const int SendFlags = Libc.MessageDontWait | Libc.MessageNoSignal;

    /// <summary>Limit of receives in a row before other connections have their turn.</summary>
    private const int MaxReceivesPerTurn = 4;

    private EpollReactor _reactor;
    private ulong _handlerToken;

    private bool _isReceiving;
    private bool _isStoppingReceive;
    private bool _isReadable;
    private bool _hasPeerClosed;

    private Block? _sendBlock;
    private int _sendOffset;
    private int _sendEnd;
    private SocketError _sendError;
    private bool _isWritable;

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

    private bool IsSendComplete =>
        _sendBlock is not null && (_sendOffset == _sendEnd || _sendError != SocketError.Success);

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
        while (TryGetUnsent(out var data, out var length))
        {
            var count = (int)Libc.Send(Handle, data, (nuint)length, SendFlags);
            RecordSendResult(count < 0 ? -Marshal.GetLastPInvokeError() : count);
        }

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

    /// <summary>Gets the unsent bytes. False if nothing can be sent now.</summary>
    internal bool TryGetUnsent(out byte* data, out int length)
    {
        var hasUnsent = _sendBlock is not null && !IsSendComplete && _isWritable && !_isReleased;
        data = hasUnsent ? _sendBlock!.Address + _sendOffset : null;
        length = _sendEnd - _sendOffset;
        return hasUnsent;
    }

    /// <summary>Records the result of a send: a number of bytes, or a negative errno.</summary>
    internal void RecordSendResult(int result)
    {
        if (result >= 0)
            _sendOffset += result;
        else if (result == -Errno.TryAgain)
            _isWritable = false;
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
        _sendOffset = block.Start;
        _sendEnd = block.End;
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
        _isReadable = false;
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

    private void ReceiveAvailable()
    {
        for (var i = 0; i < MaxReceivesPerTurn && CanReceive; i++)
        {
            var count = (int)
                Libc.Receive(Handle, _reactor.ReceiveBuffer, EpollReactor.ReceiveBufferSize, Libc.MessageDontWait);
            var error = count < 0 ? Errno.ToSocketError(Marshal.GetLastPInvokeError()) : SocketError.Success;
            if (error == SocketError.WouldBlock)
            {
                _isReadable = false;
                return;
            }

            if (error != SocketError.Success || count == 0)
            {
                _isReceiving = false;
                if (count == 0 && error == SocketError.Success)
                    OnInputEnded();
                else
                    OnFailed(error, isSendFailure: false);
                return;
            }

            // If the buffer was not filled, there is no more data, and new data is a new event. But if epoll has
            // already reported the peer's close, read on to reach the end of the input.
            if (count < EpollReactor.ReceiveBufferSize && !_hasPeerClosed)
                _isReadable = false;
            OnReceived(_reactor.ReceiveBuffer, count);
        }

        if (CanReceive)
            DeferProcessing();
    }

    private void ReportSent()
    {
        var wasReleased = _isReleased;
        var block = _sendBlock!;
        var (count, error) = (_sendOffset - block.Start, _sendError);
        if (wasReleased && _sendOffset < _sendEnd)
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
