using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>A connection attempt, with its time limit.</summary>
internal sealed unsafe class EpollConnectAttempt : IReadyHandler
{
    /// <summary>
    /// If the backlog of a Unix socket's listener is full, connecting fails at once, and no event reports when there is
    /// room.
    /// </summary>
    private static readonly TimeSpan BacklogRetryDelay = TimeSpan.FromMilliseconds(5);

    private readonly EpollReactor _reactor;
    private readonly Socket _socket;
    private readonly int _fd;
    private readonly SocketAddress _address;
    private readonly TaskCompletionSource<ConnectResult> _completion = new();
    private readonly ulong _handlerToken;

    /// <summary>The error from adding the socket to epoll, if any.</summary>
    private readonly SocketError _watchError;
    private ReactorTimer? _timeoutTimer;
    private ReactorTimer? _retryTimer;

    private EpollConnectAttempt(EpollReactor reactor, Socket socket, SocketAddress address)
    {
        _reactor = reactor;
        _socket = socket;
        _fd = (int)socket.SafeHandle.DangerousGetHandle();
        _address = address;
        _watchError = reactor.Watch(_fd, Poller.Writable | Poller.EdgeTriggered, this, out _handlerToken);
    }

    internal static ValueTask<ConnectResult> Start(
        EpollReactor reactor,
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    )
    {
        if (reactor.IsStopping)
            return new(ConnectResult.Failed(SocketError.OperationAborted));
        EpollConnectAttempt attempt;
        try
        {
            var socket = SocketFactory.Create(endPoint, settings);
            socket.Blocking = false;
            attempt = new EpollConnectAttempt(reactor, socket, endPoint.Serialize());
        }
        catch (SocketException e)
        {
            return new(ConnectResult.Failed(e.SocketErrorCode));
        }

        if (timeout > TimeSpan.Zero)
            attempt._timeoutTimer = reactor.Schedule(timeout, () => attempt.Complete(SocketError.TimedOut));
        if (attempt._watchError == SocketError.Success)
            attempt.TryConnect();
        else
            attempt.Complete(attempt._watchError);
        return new(attempt._completion.Task);
    }

    void IReadyHandler.OnReady(uint events)
    {
        // A socket that has not begun to connect is also reported as "hung up".
        if (_retryTimer is { IsPending: true })
            return;
        int errno;
        uint length = sizeof(int);
        if (Libc.GetSocketOption(_fd, Libc.SolSocket, Libc.SoError, &errno, &length) != 0)
            errno = Marshal.GetLastSystemError();
        Complete(Errno.ToSocketError(errno));
    }

    void IReadyHandler.Abandon() => Complete(SocketError.OperationAborted);

    private void TryConnect()
    {
        int result;
        fixed (byte* address = _address.Buffer.Span)
            result = Libc.Connect(_fd, address, (uint)_address.Size);
        var errno = result == 0 ? 0 : Marshal.GetLastSystemError();
        if (errno == Errno.InProgress)
            return;
        if (errno == Errno.TryAgain)
            _retryTimer = _reactor.Schedule(BacklogRetryDelay, TryConnect);
        else
            Complete(Errno.ToSocketError(errno));
    }

    private void Complete(SocketError error)
    {
        _timeoutTimer?.Cancel();
        _retryTimer?.Cancel();
        _reactor.Unwatch(_fd, _handlerToken);
        if (error != SocketError.Success)
        {
            _socket.Dispose();
            _completion.SetResult(ConnectResult.Failed(error));
            return;
        }

        var family = _socket.AddressFamily;
        EpollConnection connection = new(_reactor, SocketFactory.DetachHandle(_socket), family);
        connection.EnsureReceiving();
        _completion.SetResult(ConnectResult.Connected(connection));
    }
}
