using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Kernel;

namespace Dcp.Net.Sockets;

/// <summary>
/// A socket that does not block. The reactor calls <see cref="Work"/> when an operation is possible or a result has to
/// be reported. Before that, it may send the output of several connections in a <see cref="SendBatch"/>.
/// </summary>
internal sealed unsafe class SocketsConnection : Connection, IReadyHandler
{
    private const uint Events = Epoll.Readable | Epoll.Writable | Epoll.PeerEnded | Epoll.EdgeTriggered;
    private const uint Ends = Epoll.PeerEnded | Epoll.HungUp | Epoll.Failed;

    private const int SendFlags = Libc.MessageDontWait | Libc.MessageNoSignal;

    /// <summary>Limit of receives in a row before other connections have their turn.</summary>
    private const int ReceivesAtOnce = 4;

    private readonly AddressFamily _family;
    private SocketsReactor _reactor;
    private ulong _token;
    private int _fd;

    private bool _receiving;
    private bool _stopping;
    private bool _readable;
    private bool _ending;

    private Block? _sending;
    private int _sendStart;
    private int _sendEnd;
    private SocketError _sendError;
    private bool _writable;

    /// <summary>
    /// The kernel has refused to report the socket's events, for this reason. The connection then fails at once.
    /// </summary>
    private SocketError _refusal;

    private bool _isDeferred;
    private bool _released;
    private EndPoint? _remote;
    private EndPoint? _local;
    private Libc.Credentials? _peer;

    internal SocketsConnection(SocketsReactor reactor, int fd, AddressFamily family)
        : base(reactor)
    {
        _reactor = reactor;
        _fd = fd;
        _family = family;
        Attach();
    }

    private protected override EndPoint? PeerEndPoint => _remote ??= SocketNames.Remote(_fd, _family);

    public override EndPoint? LocalEndPoint => _local ??= SocketNames.Local(_fd, _family);

    public override uint? PeerUserId => Peer?.UserId;

    public override int? PeerProcessId => Peer?.ProcessId;

    private Libc.Credentials? Peer => _family == AddressFamily.Unix ? _peer ??= SocketNames.Peer(_fd) : null;

    public override int Descriptor => _fd;

    public override bool CanGiveAway => !_released;

    private bool CanReceive => _receiving && _readable && !_stopping && !_released;

    private bool IsSent => _sending is not null && (_sendStart == _sendEnd || _sendError != SocketError.Success);

    void IReadyHandler.Ready(uint events)
    {
        if ((events & (Epoll.Readable | Ends)) != 0)
            _readable = true;
        if ((events & Ends) != 0)
            _ending = true;
        if ((events & (Epoll.Writable | Ends)) != 0)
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
    internal void Work()
    {
        _isDeferred = false;
        while (HasUnsent(out var data, out var length))
        {
            var count = (int)Libc.Send(_fd, data, (nuint)length, SendFlags);
            Sent(count < 0 ? -Marshal.GetLastPInvokeError() : count);
        }

        if (IsSent || (_released && _sending is not null))
        {
            if (_stopping || CanReceive)
                Defer();
            ReportSent();
        }
        else if (_released)
        {
            return;
        }
        else if (_refusal != SocketError.Success)
        {
            _receiving = _stopping = false;
            OnFailed(_refusal, sending: false);
        }
        else if (_stopping)
        {
            _receiving = _stopping = false;
            OnReceiveStopped();
        }
        else if (CanReceive)
        {
            ReceiveSome();
        }
    }

    /// <summary>True if these bytes can be sent now.</summary>
    internal bool HasUnsent(out byte* data, out int length)
    {
        var has = _sending is not null && !IsSent && _writable && !_released;
        data = has ? _sending!.Address + _sendStart : null;
        length = _sendEnd - _sendStart;
        return has;
    }

    /// <summary>Notes the result of sending them: a number of bytes, or a negative errno.</summary>
    internal void Sent(int result)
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

    private protected override void ShutdownSend() => _ = Libc.Shutdown(_fd, Libc.ShutdownWrite);

    private protected override void Release()
    {
        if (Error == SocketError.OperationAborted && _family != AddressFamily.Unix)
            Descriptors.ResetOnClose(_fd);
        _reactor.Unwatch(_fd, _token);
        _ = Libc.Close(_fd);
        _fd = -1;
        _released = true;
        if (_sending is not null)
            Defer();
        else
            _reactor.CountConnection(-1);
    }

    private protected override void Detach()
    {
        Debug.Assert(_sending is null && !_receiving && !_isDeferred, "operations are under way");
        _reactor.Unwatch(_fd, _token);
        _reactor.CountConnection(-1);
    }

    private protected override int DetachDescriptor()
    {
        // The log may ask for the names later, when another socket may have the same number.
        _ = (RemoteEndPoint, LocalEndPoint, PeerUserId);
        Detach();
        var descriptor = _fd;
        (_fd, _released) = (-1, true);
        return descriptor;
    }

    private protected override void Attach()
    {
        _reactor = (SocketsReactor)Reactor;
        _readable = false;
        _writable = true;
        _refusal = _reactor.Watch(_fd, Events, this, out _token);
        _reactor.CountConnection(1);
        if (_refusal != SocketError.Success)
            Defer();
    }

    private void Defer()
    {
        if (_isDeferred)
            return;
        _isDeferred = true;
        _reactor.Defer(this);
    }

    private void ReceiveSome()
    {
        for (var i = 0; i < ReceivesAtOnce && CanReceive; i++)
        {
            var count = (int)Libc.Receive(_fd, _reactor.Buffer, SocketsReactor.BufferSize, Libc.MessageDontWait);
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
            if (count < SocketsReactor.BufferSize && !_ending)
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
            _reactor.CountConnection(-1);
        if (error == SocketError.Success)
            OnSent(count);
        else
            OnFailed(error, sending: true);
    }
}
