using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Kernel;

namespace Dcp.Net.Sockets;

/// <summary>A connection attempt, with its time limit.</summary>
internal sealed unsafe class SocketsConnect : IReadyHandler
{
    /// <summary>
    /// If the backlog of a Unix socket's listener is full, connecting fails at once, and no event reports when there is
    /// room.
    /// </summary>
    private static readonly TimeSpan FullPause = TimeSpan.FromMilliseconds(5);

    private readonly SocketsReactor _reactor;
    private readonly Socket _socket;
    private readonly int _fd;
    private readonly SocketAddress _address;
    private readonly TaskCompletionSource<ConnectResult> _result = new();
    private readonly ulong _token;

    /// <summary>The kernel has refused to report the result of the attempt, for this reason.</summary>
    private readonly SocketError _refusal;
    private ReactorTimer? _limit;
    private ReactorTimer? _retry;

    private SocketsConnect(SocketsReactor reactor, Socket socket, SocketAddress address)
    {
        _reactor = reactor;
        _socket = socket;
        _fd = (int)socket.SafeHandle.DangerousGetHandle();
        _address = address;
        _refusal = reactor.Watch(_fd, Epoll.Writable | Epoll.EdgeTriggered, this, out _token);
    }

    internal static ValueTask<ConnectResult> Start(
        SocketsReactor reactor,
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    )
    {
        if (reactor.IsStopping)
            return new(ConnectResult.Failed(SocketError.OperationAborted));
        SocketsConnect connect;
        try
        {
            var socket = SocketFactory.Create(endPoint, settings);
            socket.Blocking = false;
            connect = new SocketsConnect(reactor, socket, endPoint.Serialize());
        }
        catch (SocketException e)
        {
            return new(ConnectResult.Failed(e.SocketErrorCode));
        }

        if (timeout > TimeSpan.Zero)
            connect._limit = reactor.Schedule(timeout, () => connect.End(SocketError.TimedOut));
        if (connect._refusal == SocketError.Success)
            connect.Try();
        else
            connect.End(connect._refusal);
        return new(connect._result.Task);
    }

    void IReadyHandler.Ready(uint events)
    {
        // A socket that has not begun to connect is also reported as "hung up".
        if (_retry is { IsPending: true })
            return;
        int errno;
        uint length = sizeof(int);
        if (Libc.GetSocketOption(_fd, Libc.SolSocket, Libc.SoError, &errno, &length) != 0)
            errno = Marshal.GetLastSystemError();
        End(Errno.ToSocketError(errno));
    }

    void IReadyHandler.Abandon() => End(SocketError.OperationAborted);

    private void Try()
    {
        int result;
        fixed (byte* address = _address.Buffer.Span)
            result = Libc.Connect(_fd, address, (uint)_address.Size);
        var errno = result == 0 ? 0 : Marshal.GetLastSystemError();
        if (errno == Errno.InProgress)
            return;
        if (errno == Errno.Again)
            _retry = _reactor.Schedule(FullPause, Try);
        else
            End(Errno.ToSocketError(errno));
    }

    private void End(SocketError error)
    {
        _limit?.Cancel();
        _retry?.Cancel();
        _reactor.Unwatch(_fd, _token);
        if (error != SocketError.Success)
        {
            _socket.Dispose();
            _result.SetResult(ConnectResult.Failed(error));
            return;
        }

        var family = _socket.AddressFamily;
        SocketsConnection connection = new(_reactor, SocketFactory.DetachHandle(_socket), family);
        connection.Receive();
        _result.SetResult(ConnectResult.Connected(connection));
    }
}
