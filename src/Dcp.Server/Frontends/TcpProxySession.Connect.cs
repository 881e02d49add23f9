using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Frontends;

/// <content>
/// Handles the phase from accept to the server's first byte. The client's bytes are kept during it, so that they can be
/// replayed to another server if one is dead. </content>
internal sealed partial class TcpProxySession
{
    /// <summary>
    /// Maximum number of client bytes that are kept for another server. A client that sends more before the first
    /// response stays with its server.
    /// </summary>
    private const int MaxReplayBytes = 16 * 1024;

    /// <summary>Time for a client that gets no server to send its first packet.</summary>
    private static readonly TimeSpan s_rejectTimeout = TimeSpan.FromSeconds(1);

    private List<TargetState>? _triedTargets;
    private TerminationState? _pendingTermination;
    private TerminationState _terminationOnTimeout;
    private long _deadline;
    private int _forwardedBytes;

    /// <summary>The connected target, or the last one that could not be reached.</summary>
    internal TargetState? LastTarget => Target ?? _triedTargets?[^1];

    /// <summary>The address that the client connected to, according to its PROXY header.</summary>
    private EndPoint? _proxiedDestination;

    /// <summary>The session's turn in the queue has come. On its reactor.</summary>
    internal bool HasQueueTurn { get; set; }

    internal LinkedListNode<TcpProxySession>? QueueNode { get; set; }

    internal void Wake() => Reactor.Post(_signal.Set);

    internal async Task RunAsync()
    {
        try
        {
            await FindServerAsync();
        }
        catch (Exception exception)
        {
            _frontend.LeaveQueue(this);
            Fail(exception);
        }
    }

    private async Task FindServerAsync()
    {
        _client.Owner = _signal;
        if (_config.AcceptProxy && !await ReadProxyHeaderAsync())
            return;
        HasStarted = true;
        _frontend.OnSessionStarted();
        for (var attempts = 0; !_isFinished; attempts++)
        {
            if (await AcquireTargetAsync() is not { } target)
                return;
            Retries = attempts;
            if (_triedTargets is [.., var failedTarget])
                _frontend.OnRedispatched(failedTarget);
            var failure = await ConnectAsync(target);
            if (failure is null && await AwaitFirstByteAsync())
                return;
            if (_isFinished)
                return;

            OnServerFailed(target, failure);
            (_triedTargets ??= []).Add(target);
            if (_pendingTermination is { } termination)
                Finish(termination);
            else if (!IsClientConnected)
                Finish(TerminationState.ClientLeftConnecting);
            else if (attempts >= _config.Retries || failure == SocketError.TooManyOpenSockets)
                await RejectAsync(
                    failure == SocketError.TimedOut ? TerminationState.ConnectTimeout : TerminationState.NoServer
                );
        }
    }

    private bool IsClientConnected => _client.IsAlive || (_client.InputEnded && !_client.Input.IsEmpty);

    /// <summary>Reads the PROXY header. False if there is none, and the session has ended.</summary>
    private async Task<bool> ReadProxyHeaderAsync()
    {
        SetDeadline(_config.ConnectTimeout, TerminationState.ProxyHeaderTimeout);
        while (true)
        {
            var mayBeHeader = ProxyHeader.TryRead(_client.Input, out var length, out var addresses);
            if (_pendingTermination is not null || !mayBeHeader || (length == 0 && !_client.IsAlive))
            {
                Finish(_pendingTermination ?? TerminationState.BadProxyHeader);
                return false;
            }

            if (length > 0)
            {
                _client.Consume(length);
                _deadline = 0;
                Source = addresses.Source ?? Source;
                _proxiedDestination = addresses.Destination;
                return true;
            }

            await _signal.WaitAsync();
        }
    }

    /// <summary>Chooses a target and counts a connection to it. Null if the session has ended.</summary>
    private async Task<TargetState?> AcquireTargetAsync()
    {
        await _frontend.Targets.RefreshAddressesAsync();
        SetDeadline(_config.QueueTimeout ?? _config.ConnectTimeout, TerminationState.QueueTimeout);
        while (true)
        {
            if (_pendingTermination is { } termination || !IsClientConnected)
            {
                _frontend.LeaveQueue(this);
                if (_pendingTermination == TerminationState.QueueTimeout && IsClientConnected)
                    await RejectAsync(TerminationState.QueueTimeout);
                else
                    Finish(_pendingTermination ?? TerminationState.ClientLeftQueue);
                return null;
            }

            var result = _frontend.TryAcquire(
                this,
                new BalanceRequest(_frontend.HashSource(Source), TriedTargets: _triedTargets),
                out var target
            );
            if (result == AcquireResult.Acquired)
            {
                _deadline = 0;
                Target = target;
                TargetChosenAt = Reactor.Now;
                return target;
            }

            if (result is AcquireResult.NoTarget or AcquireResult.QueueFull)
            {
                // If too many clients are already waiting, no error message is sent.
                if (result == AcquireResult.NoTarget)
                    await RejectAsync(TerminationState.NoServer);
                else
                    Finish(TerminationState.QueueFull);
                return null;
            }

            await _signal.WaitAsync();
        }
    }

    private async Task<SocketError?> ConnectAsync(TargetState target)
    {
        if (target.EndPoint is not { } endPoint)
            return SocketError.HostNotFound;
        var result = await Reactor.ConnectAsync(endPoint, _frontend.ServerSocketSettings, _config.ConnectTimeout);
        if (result.Connection is not { } server)
            return result.Error;
        _server = server;
        server.Owner = _signal;
        ConnectedAt = Reactor.Now;
        _frontend.Targets.OnConnected(target);
        _forwardedBytes = 0;
        if (target.Entry.SendProxy is not ProxyProtocol.None and var version)
            server.Write(ProxyHeader.Write(version, Source, _proxiedDestination ?? _client.LocalEndPoint));
        server.Flush();
        return null;
    }

    /// <summary>
    /// Waits for the server's first byte. Meanwhile the client's bytes are passed on and kept. True if relaying has
    /// begun, or if the session has ended; false if another server should be tried.
    /// </summary>
    private async Task<bool> AwaitFirstByteAsync()
    {
        var server = _server!;
        var timeout = _config.IdleTimeout;
        SetDeadline(timeout, TerminationState.ServerTimeout);
        while (true)
        {
            if (_pendingTermination == TerminationState.ServerTimeout && _config.AwaitsLateResponse)
            {
                BeginRelay();
                OnIdleTimeout(TerminationState.ServerTimeout);
                return true;
            }

            if (_pendingTermination is { } termination)
            {
                Finish(termination);
                return true;
            }

            LastActivityAt = Reactor.Now;

            // Bytes of another protocol may already have had an effect.
            var canReplay = _forwardedBytes == 0 || StartupBytes.IsLoginStart(_client.Input);
            if (server.Error != SocketError.Success && server.Input.IsEmpty && canReplay)
                return false;
            if (_client.Error != SocketError.Success)
            {
                Finish(TerminationState.ClientAborted);
                return true;
            }

            var clientBytes = _client.Input;
            if (clientBytes.Length > _forwardedBytes)
            {
                server.Write(clientBytes[_forwardedBytes..]);
                server.Flush();
                _forwardedBytes = clientBytes.Length;
                SetDeadline(timeout, TerminationState.ServerTimeout);
            }

            var closedWithoutResponse = server.InputEnded && server.Input.IsEmpty;
            if (closedWithoutResponse && _client.IsAlive && StartupBytes.IsLoginStart(clientBytes))
                return false;
            if (
                !server.Input.IsEmpty
                || closedWithoutResponse
                || server.Error != SocketError.Success
                || _client.InputEnded
                || _forwardedBytes >= MaxReplayBytes
            )
            {
                BeginRelay();
                return true;
            }

            await _signal.WaitAsync();
        }
    }

    /// <summary>
    /// Sends an error to a PostgreSQL client that gets no server, after its first packet, which it sends at once. libpq
    /// tries its next host after this response, and a person learns more than from a closed connection.
    /// </summary>
    private async Task RejectAsync(TerminationState termination)
    {
        _pendingTermination = null;
        SetDeadline(s_rejectTimeout, termination);
        while (_client.IsAlive && _pendingTermination is null)
        {
            if (StartupBytes.IsStartup(_client.Input))
            {
                BackendMessages.WriteErrorResponse(
                    _client,
                    ErrorFields.Fatal(
                        SqlState.CannotConnectNow,
                        termination == TerminationState.QueueTimeout
                            ? $"timed out in the queue of frontend \"{_config.Name}\" (maxconn)"
                            : $"no server is available for frontend \"{_config.Name}\""
                    )
                );
                break;
            }

            if (StartupBytes.IsEncryptionRequest(_client.Input))
            {
                // dcp cannot offer encryption here, so the client continues without it.
                _client.Consume(StartupBytes.EncryptionRequestLength);
                _client.Write("N"u8);
                _client.Flush();
                continue;
            }

            if (!_client.Input.IsEmpty && !StartupBytes.MayBeStartup(_client.Input))
                break;
            await _signal.WaitAsync();
        }

        Finish(termination);
    }

    /// <param name="failure">Null if the server accepted the connection, but closed it at once.</param>
    private void OnServerFailed(TargetState target, SocketError? failure)
    {
        // If dcp cannot open more sockets, the server is not at fault.
        if (failure != SocketError.TooManyOpenSockets)
            _frontend.Targets.OnConnectFailed(
                target,
                failure is { } error ? ConnectError.Describe(error, target.EndPoint) : "closed the connection at once"
            );
        _server?.Abort();
        _server = null;
        Target = null;
        _frontend.Release(target);
    }

    private void SetDeadline(TimeSpan timeout, TerminationState termination)
    {
        _terminationOnTimeout = termination;
        _deadline = timeout > TimeSpan.Zero ? Reactor.Now + Reactor.ToClockTicks(timeout) : 0;
    }
}
