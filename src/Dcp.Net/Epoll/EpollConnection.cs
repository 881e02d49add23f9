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
    private ulong _token;

    private bool _receiving;
    private bool _stopping;
    private bool _readable;
    private bool _peerClosed;

    private Block? _sending;
    private int _sendStart;
    private int _sendEnd;
    private SocketError _sendError;
    private bool _writable;

    /// <summary>
    /// The kernel has refused to report the socket's events, for this reason. The connection then fails at once.
    /// </summary>
    private SocketError _watchError;

    private bool _isDeferred;
    private bool _released;

    internal EpollConnection(EpollReactor reactor, int fd, AddressFamily family)
        : base(reactor, fd, family)
    {
        _reactor = reactor;
        Attach();
    }

    public override bool CanHandOff => !_released;

    private bool CanReceive => _receiving && _readable && !_stopping && !_released;

    private bool IsSendComplete =>
        _sending is not null && (_sendStart == _sendEnd || _sendError != SocketError.Success);

    void IReadyHandler.OnReady(uint events)
    {
        if ((events & (Poller.Readable | CloseEvents)) != 0)
            _readable = true;
        if ((events & CloseEvents) != 0)
            _peerClosed = true;
        if ((events & (Poller.Writable | CloseEvents)) != 0)
            _writable = true;
        if (CanReceive || (_sending is not null && _writable))
            Defer();
    }

    void IReadyHandler.Abandon()
    {
        if (!_released)
            Abort();
    }

    /// <summary>
    /// Does the possible work, and reports results. A report may move the connection away, so it comes last.
    /// </summary>
    internal void Process()
    {
        _isDeferred = false;
        while (TryGetUnsent(out var data, out var length))
        {
            var count = (int)Libc.Send(Handle, data, (nuint)length, SendFlags);
            RecordSendResult(count < 0 ? -Marshal.GetLastPInvokeError() : count);
        }

        if (IsSendComplete || (_released && _sending is not null))
        {
            if (_stopping || CanReceive)
                Defer();
            ReportSent();
        }
        else if (_released)
        {
            return;
        }
        else if (_watchError != SocketError.Success)
        {
            _receiving = _stopping = false;
            OnFailed(_watchError, sending: false);
        }
        else if (_stopping)
        {
            _receiving = _stopping = false;
            OnReceiveStopped();
        }
        else if (CanReceive)
        {
            ReceiveAvailable();
        }
    }

    /// <summary>True if these bytes can be sent now.</summary>
    internal bool TryGetUnsent(out byte* data, out int length)
    {
        var hasUnsent = _sending is not null && !IsSendComplete && _writable && !_released;
        data = hasUnsent ? _sending!.Address + _sendStart : null;
        length = _sendEnd - _sendStart;
        return hasUnsent;
    }

    /// <summary>Notes the result of sending them: a number of bytes, or a negative errno.</summary>
    internal void RecordSendResult(int result)
    {
        if (result >= 0)
            _sendStart += result;
        else if (result == -Errno.Again)
            _writable = false;
        else
            _sendError = Errno.ToSocketError(-result);
    }

    private protected override void StartReceive()
    {
        _receiving = true;
        if (_readable)
            Defer();
    }

    private protected override void StopReceive()
    {
        _stopping = true;
        Defer();
    }

    private protected override void StartSend(Block block)
    {
        _sending = block;
        _sendStart = block.Start;
        _sendEnd = block.End;
        _sendError = SocketError.Success;
        if (_writable)
            Defer();
    }

    private protected override void ShutdownSend() => _ = Libc.Shutdown(Handle, Libc.ShutdownWrite);

    private protected override void Release()
    {
        if (Error == SocketError.OperationAborted && Family != AddressFamily.Unix)
            SocketDescriptor.ResetOnClose(Handle);
        _reactor.Unwatch(Handle, _token);
        _ = Libc.Close(Handle);
        Handle = -1;
        _released = true;
        if (_sending is not null)
            Defer();
        else
            _reactor.AddConnectionCount(-1);
    }

    private protected override void Detach()
    {
        Debug.Assert(_sending is null && !_receiving && !_isDeferred, "operations are under way");
        _reactor.Unwatch(Handle, _token);
        _reactor.AddConnectionCount(-1);
    }

    private protected override int DetachDescriptor()
    {
        // The log may ask for the names later, when another socket may have the same number.
        _ = (RemoteEndPoint, LocalEndPoint, PeerUserId);
        Detach();
        var descriptor = Handle;
        (Handle, _released) = (-1, true);
        return descriptor;
    }

    private protected override void Attach()
    {
        _reactor = (EpollReactor)Reactor;
        _readable = false;
        _writable = true;
        _watchError = _reactor.Watch(Handle, WatchedEvents, this, out _token);
        _reactor.AddConnectionCount(1);
        if (_watchError != SocketError.Success)
            Defer();
    }

    private void Defer()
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
            var count = (int)Libc.Receive(Handle, _reactor.Buffer, EpollReactor.BufferSize, Libc.MessageDontWait);
            var error = count < 0 ? Errno.ToSocketError(Marshal.GetLastPInvokeError()) : SocketError.Success;
            if (error == SocketError.WouldBlock)
            {
                _readable = false;
                return;
            }

            if (error != SocketError.Success || count == 0)
            {
                _receiving = false;
                if (count == 0 && error == SocketError.Success)
                    OnInputEnded();
                else
                    OnFailed(error, sending: false);
                return;
            }

            // If the buffer was not filled, there is no more data, and new data is a new event. The exception is an end
            // that was already reported.
            if (count < EpollReactor.BufferSize && !_peerClosed)
                _readable = false;
            OnReceived(_reactor.Buffer, count);
        }

        if (CanReceive)
            Defer();
    }

    private void ReportSent()
    {
        var released = _released;
        var block = _sending!;
        var (count, error) = (_sendStart - block.Start, _sendError);
        if (released && _sendStart < _sendEnd)
            error = SocketError.OperationAborted;
        _sending = null;
        if (released)
            _reactor.AddConnectionCount(-1);
        if (error == SocketError.Success)
            OnSent(count);
        else
            OnFailed(error, sending: true);
    }
}
