using System.Net;
using System.Net.Sockets;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>A connection attempt, with its time limit.</summary>
internal sealed unsafe class UringConnectAttempt : ICompletionHandler
{
    private readonly UringReactor _reactor;
    private readonly AddressFamily _family;
    private readonly int _fd;
    private readonly ulong _handlerToken;
    private readonly byte[] _address;
    private readonly TaskCompletionSource<ConnectResult> _completion = new();
    private ReactorTimer? _timeoutTimer;
    private SocketError? _cancelReason;

    private UringConnectAttempt(UringReactor reactor, int fd, SocketAddress address)
    {
        _reactor = reactor;
        _fd = fd;
        _family = address.Family;
        _address = GC.AllocateArray<byte>(address.Size, pinned: true);
        address.Buffer.Span[..address.Size].CopyTo(_address);
        _handlerToken = reactor.AddHandler(this);
    }

    internal static ValueTask<ConnectResult> Start(
        UringReactor reactor,
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    )
    {
        if (reactor.IsStopping)
            return new(ConnectResult.Failed(SocketError.OperationAborted));
        UringConnectAttempt attempt;
        try
        {
            var socket = SocketFactory.Create(endPoint, settings);
            attempt = new UringConnectAttempt(reactor, SocketFactory.DetachHandle(socket), endPoint.Serialize());
        }
        catch (SocketException e)
        {
            return new(ConnectResult.Failed(e.SocketErrorCode));
        }

        attempt.Submit(timeout);
        return new(attempt._completion.Task);
    }

    void ICompletionHandler.OnCompleted(UringOperation operation, int result, uint flags)
    {
        _timeoutTimer?.Cancel();
        _reactor.RemoveHandler(_handlerToken);
        if (result < 0)
        {
            _ = Libc.Close(_fd);
            _completion.SetResult(ConnectResult.Failed(_cancelReason ?? Errno.ToSocketError(-result)));
            return;
        }

        UringConnection connection = new(_reactor, _fd, _family);
        connection.EnsureReceiving();
        _completion.SetResult(ConnectResult.Connected(connection));
    }

    void ICompletionHandler.OnCancelFailed(UringOperation operation) => _reactor.Cancel(_handlerToken, operation);

    void ICompletionHandler.Abandon() => Cancel(SocketError.OperationAborted);

    private void Submit(TimeSpan timeout)
    {
        ref var sqe = ref _reactor.PrepareSqe(UringAbi.OpConnect, _fd, _handlerToken, UringOperation.Connect);
        fixed (byte* address = _address)
            sqe.Address = (ulong)address;
        sqe.Offset = (ulong)_address.Length;
        if (timeout > TimeSpan.Zero)
            _timeoutTimer = _reactor.Schedule(timeout, () => Cancel(SocketError.TimedOut));
    }

    private void Cancel(SocketError reason)
    {
        if (_cancelReason is not null)
            return;
        _cancelReason = reason;
        _reactor.Cancel(_handlerToken, UringOperation.Connect);
    }
}
