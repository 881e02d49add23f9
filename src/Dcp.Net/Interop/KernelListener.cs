using System.Net;
using System.Net.Sockets;

namespace Dcp.Net.Interop;

/// <summary>
/// A listening socket. The transport's first reactor accepts connections, and distributes them over all reactors in
/// turn. The subclass decides how to accept; its members are called on that reactor.
/// </summary>
/// <typeparam name="T">The form of an accepted connection before it has a reactor.</typeparam>
internal abstract class KernelListener<T> : Listener
{
    /// <summary>Time for which new connections stay in the backlog if there are no descriptors for them.</summary>
    private static readonly TimeSpan AcceptBackoff = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The shortest time between log lines. A listener at its limit resumes and pauses again whenever a client
    /// disconnects.
    /// </summary>
    private static readonly TimeSpan MinLogInterval = TimeSpan.FromSeconds(10);

    private readonly KernelTransport _transport;

    /// <summary>
    /// The Unix socket's file that has to be removed with the socket; null if the socket itself does that, because it
    /// has created the file.
    /// </summary>
    private readonly string? _socketFilePath;

    private readonly Action<Connection> _onAccepted;
    private readonly TaskCompletionSource _unbindCompletion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReactorTimer? _pauseTimer;
    private long? _lastLoggedAt;
    private RoundRobinIndex _roundRobin;
    private bool _isStarted;
    private bool _keepsSocketFile;

    private protected KernelListener(
        KernelTransport transport,
        Socket socket,
        ListenSettings settings,
        Action<Connection> onAccepted
    )
    {
        ClientDescriptorCeiling = FileLimit.GetClientCeiling(settings.UsesDescriptorReserve);
        _transport = transport;
        _onAccepted = onAccepted;
        Socket = socket;
        LocalEndPoint = socket.LocalEndPoint!;
        _socketFilePath = SocketFactory.GetOwnedFile(LocalEndPoint, settings);
    }

    public override EndPoint LocalEndPoint { get; }

    public override int? Descriptor => IsUnbinding ? null : (int)Socket.SafeHandle.DangerousGetHandle();

    private protected Socket Socket { get; }

    private protected bool IsUnbinding { get; private set; }

    /// <summary>The lowest descriptor number that clients must not use.</summary>
    private protected int ClientDescriptorCeiling { get; }

    public override void Start() =>
        _transport
            .KernelReactors[0]
            .Post(() =>
            {
                if (_isStarted || IsUnbinding)
                    return;
                _isStarted = true;
                StartAccepting();
            });

    public override void Reconfigure(SocketSettings settings) =>
        _transport
            .KernelReactors[0]
            .Post(() =>
            {
                if (!IsUnbinding)
                    SocketFactory.Reconfigure(Socket, settings, log: null);
            });

    public override ValueTask UnbindAsync()
    {
        _transport.KernelReactors[0].Post(Unbind);
        return new(_unbindCompletion.Task);
    }

    public override ValueTask HandOffAsync()
    {
        _transport.KernelReactors[0].Post(() => _keepsSocketFile = true);
        return UnbindAsync();
    }

    /// <summary>Descriptors are scarce. The subclass stops accepting, and then calls <see cref="Pause"/>.</summary>
    private protected bool IsLowOnDescriptors { get; private set; }

    /// <summary>Starts to accept connections.</summary>
    private protected abstract void StartAccepting();

    /// <summary>
    /// Stops accepting for now, then calls <see cref="Pause"/>. Connections that are being accepted may still be
    /// distributed.
    /// </summary>
    private protected abstract void CancelPendingAccept();

    /// <summary>Permanently stops accepting, then calls <see cref="CompleteUnbind"/>.</summary>
    private protected abstract void StopAccepting();

    private protected abstract Connection CreateConnection(KernelReactor reactor, T acceptedSocket);

    private protected void Dispatch(T acceptedSocket, int descriptor)
    {
        var reactors = _transport.KernelReactors;
        var targetReactor = reactors[_roundRobin.Next(reactors.Length)];
        if (targetReactor.IsCurrent)
            StartConnection(targetReactor, acceptedSocket);
        else
            targetReactor.Post(() => StartConnection(targetReactor, acceptedSocket));
        if (descriptor < ClientDescriptorCeiling || IsLowOnDescriptors || IsUnbinding)
            return;
        IsLowOnDescriptors = true;
        CancelPendingAccept();
    }

    /// <summary>
    /// Tries again later, because accepting has failed or descriptors are scarce. Logs this from time to time.
    /// </summary>
    private protected void Pause(SocketError error)
    {
        var clock = _transport.KernelReactors[0].Clock;
        if (_lastLoggedAt is null || clock.GetElapsedTime(_lastLoggedAt.Value) > MinLogInterval)
        {
            _lastLoggedAt = clock.GetTimestamp();
            var reason =
                error == SocketError.TooManyOpenSockets
                    ? $"has stopped: close to the limit of {FileLimit.GetCurrent()} open files, "
                        + "and the rest are reserved for server connections; new clients wait until others disconnect"
                    : $"failed: {error}; retrying every {AcceptBackoff.TotalMilliseconds:0} ms";
            _transport.Log?.Invoke($"accepting on {LocalEndPoint} {reason}");
        }

        _pauseTimer = _transport.KernelReactors[0].Schedule(AcceptBackoff, Resume);
    }

    private protected void Unbind()
    {
        if (IsUnbinding)
            return;
        IsUnbinding = true;
        _pauseTimer?.Cancel();
        StopAccepting();
    }

    /// <summary>Disposing the socket also removes a Unix socket's file.</summary>
    private protected void CompleteUnbind()
    {
        if (_keepsSocketFile)
        {
            _ = Libc.Close(SocketFactory.DetachHandle(Socket));
        }
        else
        {
            Socket.Dispose();
            DeleteSocketFile();
        }

        _unbindCompletion.SetResult();
    }

    /// <summary>Removes the file, if possible: its directory may be gone, or write permission may be missing.</summary>
    private void DeleteSocketFile()
    {
        if (_socketFilePath is null)
            return;
        try
        {
            File.Delete(_socketFilePath);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _transport.Log?.Invoke($"could not remove the Unix socket file: {exception.Message}");
        }
    }

    private void Resume()
    {
        if (!FileLimit.HasFreeBelow(ClientDescriptorCeiling))
        {
            Pause(SocketError.TooManyOpenSockets);
            return;
        }

        IsLowOnDescriptors = false;
        StartAccepting();
    }

    private void StartConnection(KernelReactor reactor, T acceptedSocket)
    {
        var connection = CreateConnection(reactor, acceptedSocket);
        connection.EnsureReceiving();
        connection.RunGuarded(_onAccepted);
    }
}
