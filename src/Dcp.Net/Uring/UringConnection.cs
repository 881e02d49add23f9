using System.Diagnostics;
using System.Net.Sockets;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>
/// A socket on a ring: one multishot receive (renewed after <see cref="UringReactor.ReceiveByteLimit"/> bytes), one
/// send at a time. Bulk data is received in large buffers instead, one in each turn.
/// </summary>
internal sealed unsafe class UringConnection : KernelConnection, ICompletionHandler
{
    /// <summary>A connection is streaming if its owner has consumed a receive of this size at once.</summary>
    private const int MinStreamBytes = 8 * 1024;

    private UringReactor _reactor;
    private ulong _handlerToken;
    private bool _isReceiving;
    private bool _isStreaming;
    private bool _isStoppingReceive;
    private bool _isSendPending;

    /// <summary>
    /// The length of the pending send if it is silent (has a completion only on failure), otherwise 0.
    /// </summary>
    private int _silentSendLength;
    private uint _sendId;
    private bool _isSendBufferFull;
    private bool _isClosePending;

    /// <summary>Holds the <see cref="GatherList"/> of a pending send of several blocks.</summary>
    private Block? _gatherList;

    internal UringConnection(UringReactor reactor, int fd, AddressFamily family)
        : base(reactor, fd, family)
    {
        _reactor = reactor;
        Attach();
    }

    public override bool IsPlainSocket => !IsReleased;

    private bool IsReleased => Handle < 0;

    private BufferRing Buffers => _isStreaming ? _reactor.StreamBuffers : _reactor.ReceiveBuffers;

    /// <summary>Other work waits for the completion of this silent send.</summary>
    internal bool NeedsSilentCompletion(uint sendId) =>
        IsSilentSend(sendId) && (IsReleased || NeedsSendCompletion(_silentSendLength));

    /// <summary>Handles the success of the silent send with this number.</summary>
    internal void OnSilentSent(uint sendId)
    {
        if (IsSilentSend(sendId))
            OnSendCompleted(_silentSendLength);
    }

    /// <summary>Handles the failure of the pending silent send. Its completion in the queue has the reason.</summary>
    internal void OnSilentSendFailed()
    {
        if (_silentSendLength == 0)
            return;
        _isSendBufferFull = true;
        _silentSendLength = 0;
    }

    private bool IsSilentSend(uint sendId) => _silentSendLength > 0 && _sendId == sendId;

    public void OnCompleted(UringOperation operation, int result, uint flags)
    {
        switch (operation)
        {
            case UringOperation.Receive:
                OnReceiveCompleted(result, flags);
                break;
            case UringOperation.Send:
                OnSilentSendFailed();
                OnSendCompleted(result);
                break;
            case UringOperation.Close:
                _isClosePending = false;
                RemoveHandlerIfDone();
                break;
        }
    }

    void ICompletionHandler.OnCancelFailed(UringOperation operation)
    {
        // The kernel did not find the operation, because it was just retrying it.
        var shouldCancel =
            operation == UringOperation.Receive
                ? _isReceiving && (_isStoppingReceive || IsReleased)
                : _isSendPending && IsReleased;
        if (shouldCancel)
            _reactor.Cancel(_handlerToken, operation);
    }

    void ICompletionHandler.Abandon()
    {
        if (!IsReleased)
            Abort();
    }

    private protected override void StartReceive()
    {
        _isStoppingReceive = false;
        SubmitReceive(isStreaming: false);
    }

    private protected override void StopReceive()
    {
        // If the receive has just ended by itself, OnReceiveCompleted is running further up the stack, and sees the
        // flag.
        _isStoppingReceive = true;
        if (_isReceiving)
            _reactor.Cancel(_handlerToken, UringOperation.Receive);
    }

    private protected override void StartSend(Block block)
    {
        ref var sqe = ref _reactor.PrepareSqe(UringAbi.OpSend, Handle, _handlerToken, UringOperation.Send);
        sqe.Address = (ulong)(block.Address + block.Start);
        sqe.Length = (uint)block.Length;
        sqe.OpFlags = UringAbi.MsgNoSignal | UringAbi.MsgWaitAll;
        _isSendPending = true;
        if (_isSendBufferFull)
        {
            _isSendBufferFull = false;
            return;
        }

        // Nearly every send is complete when the system call returns. Its completion would only end the wait of the
        // same call.
        sqe.Flags = UringAbi.SqeSkipSuccess;
        sqe.OpFlags |= UringAbi.MsgDontWait;
        _silentSendLength = GatherList.Measure(block);
        _reactor.AddSilentSend(this, ++_sendId);
        if (block.Next is null)
            return;

        _gatherList = _reactor.BlockPool.Rent(GatherList.Size);
        sqe.OpCode = UringAbi.OpSendMessage;
        sqe.Address = (ulong)GatherList.Write(block, _silentSendLength, _gatherList.Address);
        sqe.Length = 1;
    }

    /// <summary>A direct system call, because io_uring would use a worker thread for it.</summary>
    private protected override void ShutdownSend() => _ = Libc.Shutdown(Handle, Libc.ShutdownWrite);

    private protected override void ReleaseHandle()
    {
        if (Error == SocketError.OperationAborted && Family != AddressFamily.Unix)
            SocketDescriptor.ResetOnClose(Handle);

        if (_isReceiving)
            _reactor.Cancel(_handlerToken, UringOperation.Receive);
        if (_isSendPending)
            _reactor.Cancel(_handlerToken, UringOperation.Send);
        _reactor.PrepareSqe(UringAbi.OpClose, Handle, _handlerToken, UringOperation.Close);
        _isClosePending = true;
        Handle = -1;
    }

    private protected override void Detach()
    {
        Debug.Assert(!_isReceiving && !_isSendPending && !_isClosePending, "operations are under way");
        // The reactor may still list the last silent send, and must not confuse the next send with it.
        _sendId++;
        _reactor.RemoveHandler(_handlerToken);
        _reactor.AddConnectionCount(-1);
    }

    private protected override int DetachDescriptor()
    {
        // Cache the peer's details now: the log may need them after the descriptor number is reused.
        _ = (RemoteEndPoint, LocalEndPoint, PeerUserId);
        Detach();
        var descriptor = Handle;
        Handle = -1;
        return descriptor;
    }

    private protected override void Attach()
    {
        _reactor = (UringReactor)Reactor;
        _handlerToken = _reactor.AddHandler(this);
        _reactor.AddConnectionCount(1);
    }

    private void SubmitReceive(bool isStreaming)
    {
        ref var sqe = ref _reactor.PrepareSqe(UringAbi.OpReceive, Handle, _handlerToken, UringOperation.Receive);
        sqe.Flags = UringAbi.SqeBufferSelect;
        (_isReceiving, _isStreaming) = (true, isStreaming);
        sqe.BufferGroup = Buffers.GroupId;
        if (isStreaming)
            return;
        sqe.IoPriority = UringAbi.ReceiveMultishot;
        sqe.OptionLength = _reactor.ReceiveByteLimit;
    }

    private void OnReceiveCompleted(int result, uint flags)
    {
        if ((flags & UringAbi.CqeMore) == 0)
            _isReceiving = false;
        if (result > 0)
        {
            var (buffers, bufferId) = (Buffers, (ushort)(flags >> UringAbi.CqeBufferShift));
            if (!IsReleased)
                OnReceived(buffers.GetAddress(bufferId), result);
            buffers.Return(bufferId);
            if (_isStreaming)
                buffers.Publish();
        }

        if (_isReceiving)
            return;
        if (IsReleased)
            RemoveHandlerIfDone();
        else if (result == 0)
            OnInputEnded();
        else if (result < 0 && !IsTransient(-result))
            OnFailed(Errno.ToSocketError(-result), isSendFailure: false);
        else if (_isStoppingReceive)
            OnReceiveStopped();
        else
            SubmitReceive(isStreaming: result >= MinStreamBytes && Input.IsEmpty);
    }

    /// <summary>
    /// The receive has ended because of the ring, not the connection: there was no buffer until the next turn, or dcp
    /// has cancelled it.
    /// </summary>
    private bool IsTransient(int errno) =>
        errno is Errno.NoBuffers or Errno.Interrupted or Errno.TryAgain
        || (errno == Errno.Canceled && _isStoppingReceive);

    private void OnSendCompleted(int result)
    {
        // Checked before the report, because an idle connection may move to another thread in the callback.
        var wasReleased = IsReleased;
        _isSendPending = false;
        _silentSendLength = 0;
        if (_gatherList is not null)
            _reactor.BlockPool.Return(_gatherList);
        _gatherList = null;
        if (result == -Errno.TryAgain)
            result = 0;
        if (result >= 0)
            OnSent(result);
        else
            OnFailed(Errno.ToSocketError(-result), isSendFailure: true);
        if (wasReleased)
            RemoveHandlerIfDone();
    }

    private void RemoveHandlerIfDone()
    {
        if (_isReceiving || _isSendPending || _isClosePending)
            return;
        _reactor.RemoveHandler(_handlerToken);
        _reactor.AddConnectionCount(-1);
    }
}
