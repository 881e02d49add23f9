using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Kernel;

namespace Dcp.Net.Sockets;

/// <summary>Accepts a few connections each time the socket is ready.</summary>
internal sealed unsafe class SocketsListener : KernelListener<int>, IReadyHandler
{
    private const int AcceptsAtOnce = 32;

    private readonly SocketsReactor _reactor;
    private readonly int _fd;
    private readonly AddressFamily _family;
    private ulong _token;
    private bool _accepting;

    internal SocketsListener(
        SocketsTransport transport,
        Socket socket,
        ListenSettings settings,
        Action<Connection> accepted
    )
        : base(transport, socket, settings, accepted)
    {
        _reactor = (SocketsReactor)transport.KernelReactors[0];
        _fd = (int)socket.SafeHandle.DangerousGetHandle();
        _family = socket.AddressFamily;
        if (!settings.IsHeld)
            Begin();
    }

    void IReadyHandler.Abandon() => Unbind();

    void IReadyHandler.Ready(uint events)
    {
        // A failed accept takes longer than a poll, and a process that shares the socket may have made it block.
        for (var i = 0; i < AcceptsAtOnce && _accepting && (i == 0 || Socket.Poll(0, SelectMode.SelectRead)); i++)
        {
            var descriptor = Libc.Accept(_fd, null, null, Libc.AcceptFlags);
            var errno = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (descriptor >= 0)
            {
                Deal(descriptor, descriptor);
            }
            else if (errno is not (Errno.Again or Errno.ConnectionAborted or Errno.Interrupted))
            {
                Unwatch();
                Pause(Errno.ToSocketError(errno));
            }
        }
    }

    private protected override void StartAccepting()
    {
        Socket.Blocking = false;
        _accepting = true;
        if (_reactor.Watch(_fd, Epoll.Readable, this, out _token) is SocketError.Success)
            return;
        Unwatch();
        Pause(SocketError.NoBufferSpaceAvailable);
    }

    private protected override void CeaseAccepting()
    {
        Unwatch();
        Pause(SocketError.TooManyOpenSockets);
    }

    private protected override void StopAccepting()
    {
        if (_accepting)
            Unwatch();
        Finish();
    }

    private protected override Connection Open(KernelReactor reactor, int arrival) =>
        new SocketsConnection((SocketsReactor)reactor, arrival, _family);

    private void Unwatch()
    {
        _accepting = false;
        _reactor.Unwatch(_fd, _token);
    }
}
