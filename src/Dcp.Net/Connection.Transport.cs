using System.Net.Sockets;

namespace Dcp.Net;

/// <content>
/// The transport's side. A transport implements the abstract members, each of which only *starts* an operation, and
/// reports results with the protected ones. It reports nothing from within an owner's call: an immediate result is
/// queued on the reactor.
/// </content>
public abstract partial class Connection
{
    private ReceiveState _receiveState;
    private bool _isSending;
    private bool _isSendQueued;
    private bool _isShutdownRequested;
    private bool _isFinished;
    private ReactorTimer? _lingerTimer;
    private PendingMove? _pendingReactorMove;
    private PendingMove? _reusedMove;

    /// <summary>The reason why sending has failed, while the peer's last data is still being received.</summary>
    private SocketError _sendError;

    private enum ReceiveState : byte
    {
        Off,
        On,
        Stopping,
    }

    internal bool IsInputHeld { get; set; }
    internal bool IsReceiving => _receiveState == ReceiveState.On;

    private bool CanSend => Error == SocketError.Success && _sendError == SocketError.Success && !_isFinished;

    /// <summary>
    /// Receiving continues after a failure of sending, until it ends by itself, because the peer may have sent the
    /// reason.
    /// </summary>
    private protected virtual bool ReadsAfterWriteFailure => true;

    /// <summary>
    /// Starts to receive. Calls <see cref="OnReceived"/> any number of times, until stopped, ended or failed.
    /// </summary>
    private protected abstract void StartReceive();

    /// <summary>Asks to stop. Pending data may still be reported, followed by <see cref="OnReceiveStopped"/>.</summary>
    private protected abstract void StopReceive();

    /// <summary>
    /// Starts to send the present content of the block, and perhaps of its successors. <see cref="OnSent"/> reports the
    /// number of sent bytes; until then the blocks stay in place. One send at a time. No owner's call leads here.
    /// </summary>
    private protected abstract void StartSend(Block block);

    /// <summary>Ends this side's direction after everything was sent.</summary>
    private protected abstract void ShutdownSend();

    /// <summary>
    /// Closes the handle and cancels pending operations. Only a pending send is still reported, as sent or failed,
    /// because its memory is in use until then.
    /// </summary>
    private protected abstract void ReleaseHandle();

    /// <summary>Leaves the present reactor, without pending operations. Called on it.</summary>
    private protected abstract void Detach();

    /// <summary>Joins the new <see cref="Reactor"/>. Called on it.</summary>
    private protected abstract void Attach();

    /// <summary>
    /// Leaves this reactor, then runs <paramref name="onArrived"/> on the target. A layered connection, such as TLS,
    /// moves its inner connection first.
    /// </summary>
    private protected virtual void TransferToReactor(Reactor target, Action onArrived)
    {
        Detach();
        target.Post(onArrived);
    }

    /// <summary>The number of bytes that were taken from the queue, but are waiting in a connection below.</summary>
    private protected virtual long InnerUnsentBytes => 0;

    /// <summary>The send of <paramref name="inFlightBytes"/> bytes must be handled as soon as it ends.</summary>
    private protected bool NeedsSendCompletion(int inFlightBytes) =>
        _output.Length > inFlightBytes
        || IsCongested
        || _isShutdownRequested
        || IsClosed
        || _pendingReactorMove is not null;

    /// <summary>Starts to receive, when the connection is new or has buffer space again.</summary>
    internal void EnsureReceiving()
    {
        if (_receiveState != ReceiveState.Off || IsInputHeld || !IsAlive)
            return;
        _receiveState = ReceiveState.On;
        StartReceive();
    }

    /// <summary>Called by the reactor at the end of its turn, for each connection with output.</summary>
    internal void SendQueuedOutput()
    {
        _isSendQueued = false;
        if (!CanSend || _output.Head is not { } head)
            return;
        (_isSending, IsOutputAcknowledged) = (true, false);
        StartSend(head);
    }

    /// <summary>Handles received bytes, which belong to the transport again when this returns.</summary>
    private protected unsafe void OnReceived(byte* data, int length)
    {
        if (IsClosed || Error != SocketError.Success)
            return;
        _input.OpenWindow(data, length, Reactor.BlockPool);
        try
        {
            // Most owners are signals, and this call is direct.
            if (Owner is Signal signal)
                signal.Set();
            else
                Owner?.OnActivity(this);
        }
        catch (Exception exception)
        {
            FailWithException(exception);
        }

        Reactor.RunReadyWaiters();
        _input.CloseWindow(Reactor.BlockPool);
        if (_receiveState == ReceiveState.On && _input.Length >= UnreadLimit)
            PauseReceiving();
    }

    /// <summary>Receiving has stopped as requested.</summary>
    private protected void OnReceiveStopped()
    {
        _receiveState = ReceiveState.Off;
        if (_pendingReactorMove is not null)
            CompleteMove();
        else if (_input.Length < MaxUnreadBytes / 2)
            EnsureReceiving();
    }

    /// <summary>Notes that the kernel has accepted this many bytes of the output.</summary>
    private protected void OnSent(int byteCount)
    {
        _isSending = false;
        _output.OnSent(byteCount, Reactor.BlockPool);
        if (!CanSend)
        {
            DropOutput();
            return;
        }

        if (!_output.IsEmpty)
        {
            SendQueuedOutput();
        }
        else
        {
            if (_isShutdownRequested)
                ShutdownSend();
            if (IsClosed)
                FinishClose();
        }

        if (!IsCongested || _output.Length > LowWaterMark)
            return;
        IsCongested = false;
        NotifyOwner();
    }

    private void NotifyOwner()
    {
        if (_pendingReactorMove is not null)
        {
            if (_receiveState == ReceiveState.Off && !_isSending)
                CompleteMove();
            return;
        }

        if (IsClosed)
            return;
        RunGuarded(static self => self.Owner?.OnActivity(self));
        Reactor.RunReadyWaiters();
    }

    internal void PauseReceiving()
    {
        (_receiveState, UnreadLimit) = (ReceiveState.Stopping, MaxUnreadBytes);
        StopReceive();
    }

    private void CompleteMove()
    {
        if (_onHandedOff is not null)
        {
            CompleteHandoff();
            return;
        }

        var move = _pendingReactorMove!;
        _homeReactor = null;
        TransferToReactor(move.Target, move.Attach);
    }

    private void AttachToTarget()
    {
        var (target, onArrived) = (_pendingReactorMove!.Target, _pendingReactorMove.OnArrived);
        _pendingReactorMove = null;
        Reactor = target;
        _homeReactor = target;
        Reactor.MovedInCount++;
        Attach();
        EnsureReceiving();
        onArrived(this);
    }
}
