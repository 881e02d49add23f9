using System.Net.Sockets;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>
/// Accepts with a multishot submission. If a full backlog could use up reserved descriptors, it accepts one by one.
/// </summary>
internal sealed class UringListener : KernelListener<int>, ICompletionHandler
{
    private readonly UringReactor _reactor;
    private readonly AddressFamily _family;
    private readonly int _multishotFdCeiling;
    private ulong _handlerToken;
    private bool _isAccepting;
    private bool _isSingleShot;

    internal UringListener(
        UringTransport transport,
        Socket socket,
        ListenSettings settings,
        Action<Connection> onAccepted
    )
        : base(transport, socket, settings, onAccepted)
    {
        _reactor = (UringReactor)transport.KernelReactors[0];
        _family = socket.AddressFamily;
        _multishotFdCeiling = ClientDescriptorCeiling - settings.Backlog;
        _isSingleShot = !FileLimit.HasFreeBelow(_multishotFdCeiling);
        _reactor.Post(() => _handlerToken = _reactor.AddHandler(this));
        if (!settings.StartsPaused)
            Start();
    }

    void ICompletionHandler.Abandon() => Unbind();

    void ICompletionHandler.OnCompleted(UringOperation operation, int result, uint flags)
    {
        _isAccepting = (flags & UringAbi.CqeMore) != 0;
        if (result >= 0)
            HandleAccepted(result);
        if (_isAccepting)
            return;
        if (IsUnbinding)
            Close();
        else if (IsLowOnDescriptors)
            Pause(SocketError.TooManyOpenSockets);
        else if (result < 0 && !IsTransient(-result))
            Pause(Errno.ToSocketError(-result));
        else
            StartAccepting();
    }

    void ICompletionHandler.OnCancelFailed(UringOperation operation)
    {
        if (_isAccepting)
            _reactor.Cancel(_handlerToken, operation);
    }

    private protected override void StartAccepting()
    {
        // An adopted socket may be non-blocking, but io_uring needs a blocking one.
        SocketDescriptor.SetBlocking((int)Socket.SafeHandle.DangerousGetHandle(), true);
        ref var sqe = ref _reactor.PrepareSqe(
            UringAbi.OpAccept,
            (int)Socket.SafeHandle.DangerousGetHandle(),
            _handlerToken,
            UringOperation.Accept
        );
        sqe.IoPriority = _isSingleShot ? (ushort)0 : UringAbi.AcceptMultishot;
        sqe.OpFlags = UringAbi.SockCloseOnExec;
        _isAccepting = true;
    }

    private protected override void CancelPendingAccept()
    {
        if (_isAccepting)
            _reactor.Cancel(_handlerToken, UringOperation.Accept);
    }

    private protected override void StopAccepting()
    {
        if (_isAccepting)
            _reactor.Cancel(_handlerToken, UringOperation.Accept);
        else
            Close();
    }

    private protected override Connection CreateConnection(KernelReactor reactor, int acceptedSocket) =>
        new UringConnection((UringReactor)reactor, acceptedSocket, _family);

    /// <summary>
    /// Only this connection was lost, and the next may succeed; or the submission was cancelled to accept one by one.
    /// </summary>
    private static bool IsTransient(int errno) =>
        errno is Errno.ConnectionAborted or Errno.Interrupted or Errno.TryAgain or Errno.Canceled;

    private void HandleAccepted(int descriptor)
    {
        Dispatch(descriptor, descriptor);
        var wasSingleShot = _isSingleShot;
        _isSingleShot = descriptor >= _multishotFdCeiling;
        if (_isSingleShot && !wasSingleShot && !IsLowOnDescriptors)
            CancelPendingAccept();
    }

    private void Close()
    {
        _reactor.RemoveHandler(_handlerToken);
        CompleteUnbind();
    }
}
