using System.Net;
using System.Net.Sockets;

namespace Dcp.Net.Kernel;

/// <summary>
/// A listening socket. The transport's first reactor accepts connections, and distributes them over all reactors in
/// turn. The subclass decides how to accept; its members are called on that reactor.
/// </summary>
/// <typeparam name="T">The form of an accepted connection before it has a reactor.</typeparam>
internal abstract class KernelListener<T> : Listener
{
    /// <summary>Time for which new connections stay in the backlog if there are no descriptors for them.</summary>
    private static readonly TimeSpan BackOff = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The shortest time between log lines. A listener at its limit opens and closes with every client that
    /// disconnects.
    /// </summary>
    private static readonly TimeSpan SilenceBetweenComplaints = TimeSpan.FromSeconds(10);

    private readonly KernelTransport _transport;

    /// <summary>
    /// The Unix socket's file that has to be removed with the socket; null if the socket itself does that, because it
    /// has created the file.
    /// </summary>
    private readonly string? _file;

    private readonly Action<Connection> _accepted;
    private readonly TaskCompletionSource _unbound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReactorTimer? _pause;
    private long? _complained;
    private Rotation _turns;
    private bool _hasBegun;
    private bool _leavesFile;

    private protected KernelListener(
        KernelTransport transport,
        Socket socket,
        ListenSettings settings,
        Action<Connection> accepted
    )
    {
        Ceiling = FileLimit.ClientCeiling(settings.UsesReserve);
        _transport = transport;
        _accepted = accepted;
        Socket = socket;
        LocalEndPoint = socket.LocalEndPoint!;
        _file = SocketFactory.FileOf(LocalEndPoint, settings);
    }

    public override EndPoint LocalEndPoint { get; }

    public override int? Descriptor => IsUnbinding ? null : (int)Socket.SafeHandle.DangerousGetHandle();

    private protected Socket Socket { get; }

    private protected bool IsUnbinding { get; private set; }

    /// <summary>The first descriptor that is not for clients.</summary>
    private protected int Ceiling { get; }

    public override void Begin() =>
        _transport
            .KernelReactors[0]
            .Post(() =>
            {
                if (_hasBegun || IsUnbinding)
                    return;
                _hasBegun = true;
                StartAccepting();
            });

    public override ValueTask UnbindAsync()
    {
        _transport.KernelReactors[0].Post(Unbind);
        return new(_unbound.Task);
    }

    public override ValueTask LeaveAsync()
    {
        _transport.KernelReactors[0].Post(() => _leavesFile = true);
        return UnbindAsync();
    }

    /// <summary>Descriptors are scarce. The subclass stops accepting, and then calls <see cref="Pause"/>.</summary>
    private protected bool IsCrowded { get; private set; }

    /// <summary>Starts to accept connections.</summary>
    private protected abstract void StartAccepting();

    /// <summary>
    /// Stops accepting for now, then calls <see cref="Pause"/>. Connections that are being accepted may still be
    /// distributed.
    /// </summary>
    private protected abstract void CeaseAccepting();

    /// <summary>Permanently stops accepting, then calls <see cref="Finish"/>.</summary>
    private protected abstract void StopAccepting();

    private protected abstract Connection Open(KernelReactor reactor, T arrival);

    private protected void Deal(T arrival, int descriptor)
    {
        var reactors = _transport.KernelReactors;
        var target = reactors[_turns.Next(reactors.Length)];
        if (target.IsCurrent)
            Join(target, arrival);
        else
            target.Post(() => Join(target, arrival));
        if (descriptor < Ceiling || IsCrowded || IsUnbinding)
            return;
        IsCrowded = true;
        CeaseAccepting();
    }

    /// <summary>
    /// Tries again later, because accepting has failed or descriptors are scarce. Logs this from time to time.
    /// </summary>
    private protected void Pause(SocketError error)
    {
        var clock = _transport.KernelReactors[0].Clock;
        if (_complained is null || clock.GetElapsedTime(_complained.Value) > SilenceBetweenComplaints)
        {
            _complained = clock.GetTimestamp();
            var reason =
                error == SocketError.TooManyOpenSockets
                    ? $"has stopped: close to the limit of {FileLimit.Now()} open files, "
                        + "and the rest are reserved for server connections; new clients wait until others disconnect"
                    : $"failed: {error}; retrying every {BackOff.TotalMilliseconds:0} ms";
            _transport.Log?.Invoke($"accepting on {LocalEndPoint} {reason}");
        }

        _pause = _transport.KernelReactors[0].Schedule(BackOff, Resume);
    }

    private protected void Unbind()
    {
        if (IsUnbinding)
            return;
        IsUnbinding = true;
        _pause?.Cancel();
        StopAccepting();
    }

    /// <summary>Disposing the socket also removes a Unix socket's file.</summary>
    private protected void Finish()
    {
        if (_leavesFile)
        {
            _ = Libc.Close(SocketFactory.DetachHandle(Socket));
        }
        else
        {
            Socket.Dispose();
            DeleteFile();
        }

        _unbound.SetResult();
    }

    /// <summary>Removes the file, if possible: its directory may be gone, or write permission may be missing.</summary>
    private void DeleteFile()
    {
        if (_file is null)
            return;
        try
        {
            File.Delete(_file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _transport.Log?.Invoke($"could not remove the Unix socket file: {exception.Message}");
        }
    }

    private void Resume()
    {
        if (!FileLimit.HasRoomBelow(Ceiling))
        {
            Pause(SocketError.TooManyOpenSockets);
            return;
        }

        IsCrowded = false;
        StartAccepting();
    }

    private void Join(KernelReactor reactor, T arrival)
    {
        var connection = Open(reactor, arrival);
        connection.Receive();
        connection.Contain(_accepted);
    }
}
