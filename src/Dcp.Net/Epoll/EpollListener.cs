using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>Accepts a few connections each time the socket is ready.</summary>
internal sealed unsafe class EpollListener : KernelListener<int>, IReadyHandler
{
    private const int MaxAcceptsPerTurn = 32;

    private readonly EpollReactor _reactor;
    private readonly int _fd;
    private readonly AddressFamily _family;
    private ulong _handlerToken;
    private bool _isAccepting;

    internal EpollListener(
        EpollTransport transport,
        Socket socket,
        ListenSettings settings,
        Action<Connection> onAccepted
    )
        : base(transport, socket, settings, onAccepted)
    {
        _reactor = (EpollReactor)transport.KernelReactors[0];
        _fd = (int)socket.SafeHandle.DangerousGetHandle();
        _family = socket.AddressFamily;
        if (!settings.StartsPaused)
            Start();
    }

    void IReadyHandler.Abandon() => Unbind();

    void IReadyHandler.OnReady(uint events)
    {
        // A failed accept takes longer than a poll, and a process that shares the socket may have made it block.
        for (var i = 0; i < MaxAcceptsPerTurn && _isAccepting && (i == 0 || Socket.Poll(0, SelectMode.SelectRead)); i++)
        {
            var descriptor = Libc.Accept(_fd, null, null, Libc.AcceptFlags);
            var errno = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (descriptor >= 0)
            {
                Dispatch(descriptor, descriptor);
            }
            else if (errno is not (Errno.TryAgain or Errno.ConnectionAborted or Errno.Interrupted))
            {
                Unwatch();
                Pause(Errno.ToSocketError(errno));
            }
        }
    }

    private protected override void StartAccepting()
    {
        Socket.Blocking = false;
        _isAccepting = true;
        if (_reactor.Watch(_fd, Poller.Readable, this, out _handlerToken) is SocketError.Success)
            return;
        Unwatch();
        Pause(SocketError.NoBufferSpaceAvailable);
    }

    private protected override void CancelPendingAccept()
    {
        Unwatch();
        Pause(SocketError.TooManyOpenSockets);
    }

    private protected override void StopAccepting()
    {
        if (_isAccepting)
            Unwatch();
        CompleteUnbind();
    }

    private protected override Connection CreateConnection(KernelReactor reactor, int acceptedSocket) =>
        new EpollConnection((EpollReactor)reactor, acceptedSocket, _family);

    private void Unwatch()
    {
        _isAccepting = false;
        _reactor.Unwatch(_fd, _handlerToken);
    }
}
