using System.Net.Sockets;

namespace Dcp.Net;

/// <content>Closing, and failures.</content>
public abstract partial class Connection
{
    /// <summary>
    /// Closes the connection. Queued output is still sent, for at most <see cref="LingerTimeout"/>; input is dropped,
    /// and the owner is not called any more. Further calls have no effect.
    /// </summary>
    public void Close()
    {
        if (IsClosed)
            return;
        Flush();
        IsClosed = true;
        Owner = null;
        _input.Clear(Reactor.BlockPool);
        if (_output.IsEmpty || Error != SocketError.Success)
            FinishClose();
        else
            _lingerTimer = Reactor.Schedule(LingerTimeout, Abort);
    }

    /// <summary>Closes the connection at once. Queued output is lost.</summary>
    public void Abort()
    {
        IsClosed = true;
        Owner = null;
        if (Error == SocketError.Success)
            Error = SocketError.OperationAborted;
        _input.Clear(Reactor.BlockPool);
        FinishClose();
    }

    /// <summary>
    /// Marks the connection as broken, as if the peer had reset it. The owner is called and has to close it. Queued
    /// output is lost.
    /// </summary>
    public void MarkBroken()
    {
        if (IsClosed || Error != SocketError.Success)
            return;
        Error = SocketError.ConnectionAborted;
        DropOutput();
        NotifyOwner();
    }

    /// <summary>Handles the end of input: the peer has shut down its side.</summary>
    private protected void OnInputEnded()
    {
        InputEnded = true;
        ApplySendError();
        _receiveState = ReceiveState.Off;
        NotifyOwner();
    }

    /// <summary>Breaks the connection after a failure. If sending has failed, the pending send is over.</summary>
    private protected void OnFailed(SocketError error, bool isSendFailure)
    {
        if (isSendFailure)
            _isSending = false;
        else
            _receiveState = ReceiveState.Off;
        if (
            isSendFailure
            && _receiveState == ReceiveState.On
            && _pendingReactorMove is null
            && ReadsAfterWriteFailure
            && IsAlive
        )
        {
            // A peer that has closed accepts no more data, but may have sent the reason before.
            _sendError = error;
            DropOutput();
            _lingerTimer = Reactor.Schedule(FinalReadTimeout, OnFinalReadTimeout);
            return;
        }

        var isFirstError = Error == SocketError.Success;
        ApplySendError();
        if (Error == SocketError.Success)
            Error = error;
        DropOutput();
        if (IsClosed)
            FinishClose();
        else if (isFirstError)
            NotifyOwner();
    }

    /// <summary>Stops waiting for the last data of a peer to which sending has failed.</summary>
    private void OnFinalReadTimeout()
    {
        if (_sendError == SocketError.Success || !IsAlive)
            return;
        ApplySendError();
        NotifyOwner();
    }

    private void ApplySendError()
    {
        if (_sendError == SocketError.Success)
            return;
        if (Error == SocketError.Success)
            Error = _sendError;
        _sendError = SocketError.Success;
        _lingerTimer?.Cancel();
    }

    /// <summary>
    /// Runs code that only concerns this connection. An exception is a bug, which ends this connection and no other.
    /// </summary>
    internal void RunGuarded(Action<Connection> action)
    {
        try
        {
            action(this);
        }
        catch (Exception exception)
        {
            FailWithException(exception);
        }
    }

    /// <summary>
    /// Reports the failure to the owner, so that it can free its resources. If the owner fails again, it is not called
    /// any more.
    /// </summary>
    private void FailWithException(Exception exception)
    {
        Reactor.ExceptionHandler?.Invoke(this, exception);
        if (Owner is not null && Error == SocketError.Success)
            MarkBroken();
        else
            Abort();
    }

    /// <summary>Gives queued output back to the pool, unless the kernel still reads from it.</summary>
    private void DropOutput()
    {
        IsCongested = false;
        if (!_isSending)
            _output.Clear(Reactor.BlockPool);
    }

    private void FinishClose()
    {
        if (_isFinished)
            return;
        _isFinished = true;
        _lingerTimer?.Cancel();
        DropOutput();
        ReleaseHandle();
    }
}
