namespace Dcp.Net;

/// <content>
/// Transfers the connection to another process, which continues to use its descriptor (<see cref="Reactor.Adopt"/>).
/// </content>
public abstract partial class Connection
{
    private Action<int>? _onHandedOff;

    /// <summary>The connection is a plain socket of the kernel. Others, such as TLS, have additional state.</summary>
    public virtual bool IsPlainSocket => false;

    /// <summary>Another process can take the connection over, together with its state.</summary>
    public virtual bool SupportsTakeover => IsPlainSocket;

    /// <summary>
    /// The number of the socket in the kernel; -1 if there is none. It belongs to the connection: callers must not
    /// close it.
    /// </summary>
    public virtual int Descriptor => -1;

    /// <summary>
    /// Removes the connection from this process without closing it for its peer. It must have no unsent output and no
    /// owner that waits for it. Once no operation is pending, <paramref name="onHandedOff"/> is called with the
    /// descriptor, which then belongs to the caller, or with -1 if the connection was lost. During the call, <see
    /// cref="Input"/> still has the unread input, which has to be handed over too.
    /// </summary>
    public void HandOff(Action<int> onHandedOff)
    {
        if (!SupportsTakeover || UnsentBytes > 0 || _isSending || IsClosed)
            throw new InvalidOperationException("only a quiet connection can be given away");
        ApplySendError();
        Owner = null;
        _onHandedOff = onHandedOff;
        _pendingReactorMove = PendingMove.Handoff;
        if (_receiveState == ReceiveState.On)
            PauseReceiving();
        else if (_receiveState == ReceiveState.Off)
            Reactor.Post(CompleteMove);
    }

    /// <summary>Takes the descriptor out of the transport. Called on the reactor, without pending operations.</summary>
    private protected virtual int DetachDescriptor() =>
        throw new NotSupportedException("this connection has no descriptor");

    /// <summary>
    /// Takes the descriptor of a connection on top of another one, which has to be handed off first; -1 if that was
    /// lost.
    /// </summary>
    private protected virtual void DetachDescriptor(Action<int> onDetached) => onDetached(DetachDescriptor());

    private void CompleteHandoff()
    {
        var onHandedOff = _onHandedOff!;
        _onHandedOff = null;
        _pendingReactorMove = null;
        if (IsClosed)
        {
            onHandedOff(-1);
            return;
        }

        IsClosed = true;
        _isFinished = true;
        if (Error == System.Net.Sockets.SocketError.Success)
        {
            DetachDescriptor(OnDetached);
            return;
        }

        ReleaseHandle();
        OnDetached(-1);

        void OnDetached(int descriptor)
        {
            onHandedOff(descriptor);
            _input.Clear(Reactor.BlockPool);
        }
    }
}
