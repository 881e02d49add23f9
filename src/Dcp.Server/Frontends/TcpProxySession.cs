using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Frontends;

/// <summary>
/// One client of a frontend, and the server that it is connected to. Both connections and all state belong to the
/// client's reactor. An async method finds a server (<c>TcpProxySession.Connect.cs</c>). Afterwards, data is passed on
/// directly when it arrives, without waiting or allocation, and all data of one turn is sent together.
/// </summary>
internal sealed partial class TcpProxySession : IConnectionOwner
{
    private readonly Frontend _frontend;
    private readonly FrontendConfig _config;
    private readonly Connection _client;
    private readonly Signal _signal;
    private Connection? _server;
    private bool _hasClientEnded;
    private bool _hasServerEnded;
    private bool _isFinished;

    /// <summary>The timeout that has ended the client's direction. The log names this first cause.</summary>
    private TerminationState? _halfCloseCause;

    internal TcpProxySession(Frontend frontend, Connection client)
    {
        _frontend = frontend;
        _config = frontend.Config;
        _client = client;
        _signal = new Signal(client.Reactor);
        AcceptedAt = LastActivityAt = client.Reactor.Now;
        Source = client.RemoteEndPoint;
        AcceptedUtc = client.Reactor.Clock.GetUtcNow();
    }

    internal Reactor Reactor => _signal.Reactor;

    /// <summary>The client's address: that of the socket, or the one in a PROXY header.</summary>
    internal EndPoint? Source { get; private set; }

    /// <summary>The local address that the client connected to. Each call asks the operating system.</summary>
    internal EndPoint? Destination => _client.LocalEndPoint;

    /// <summary>The client's address is known.</summary>
    internal bool HasStarted { get; private set; }

    /// <summary>The target of the current connection or connection attempt.</summary>
    internal TargetState? Target { get; private set; }

    /// <summary>Bytes received from the client.</summary>
    internal long BytesReceived { get; private set; }

    internal long BytesSent { get; private set; }

    internal DateTimeOffset AcceptedUtc { get; }

    /// <summary>
    /// The timestamp of the accept. Those of later steps are -1 until the step happens.
    /// </summary>
    internal long AcceptedAt { get; }

    internal long TargetChosenAt { get; private set; } = -1;

    internal long ConnectedAt { get; private set; } = -1;

    internal long LastActivityAt { get; private set; }

    internal int Retries { get; private set; }

    internal TerminationState Termination { get; private set; }

    /// <summary>Both sides are connected, and data is passed on.</summary>
    internal bool IsRelaying { get; private set; }

    /// <summary>The part of <see cref="BytesReceived"/> and <see cref="BytesSent"/> that was already counted.</summary>
    internal (long BytesReceived, long BytesSent) RecordedTraffic { get; set; }

    void IConnectionOwner.OnActivity(Connection connection)
    {
        try
        {
            Forward(connection);
        }
        catch (Exception exception)
        {
            Fail(exception);
        }
    }

    /// <summary>
    /// Forwards data after an event on one side, including data held back while that side was congested.
    /// </summary>
    private void Forward(Connection connection)
    {
        var server = _server!;
        if (_halfCloseCause is not null && !_client.Input.IsEmpty)
            _client.Consume(_client.Input.Length);
        else
            LastActivityAt = Reactor.Now;

        if (ReferenceEquals(connection, _client))
        {
            ForwardToServer(server);
            if (!server.Input.IsEmpty)
                ForwardToClient(server);
        }
        else
        {
            ForwardToClient(server);
            if (!_client.Input.IsEmpty)
                ForwardToServer(server);
        }

        if (!_client.IsAlive || !server.IsAlive)
            PropagateShutdown(server);
    }

    /// <summary>Ends the session from outside. On its reactor.</summary>
    internal void Terminate(TerminationState termination)
    {
        if (_isFinished)
            return;
        if (IsRelaying)
        {
            Finish(termination);
            return;
        }

        _pendingTermination ??= termination;
        _signal.Set();
    }

    /// <summary>Checks the time limits. Called by the reactor's heartbeat.</summary>
    internal void OnHeartbeat(long now)
    {
        if (IsRelaying)
        {
            var timeout = _config.IdleTimeout;
            if (timeout <= TimeSpan.Zero || Reactor.Elapsed(LastActivityAt, now) < timeout)
                return;
            var isClientTimeout =
                _config.ServerTimeout == TimeSpan.Zero
                || (_config.ClientTimeout > TimeSpan.Zero && _config.ClientTimeout <= _config.ServerTimeout);
            OnIdleTimeout(isClientTimeout ? TerminationState.ClientTimeout : TerminationState.ServerTimeout);
        }
        else if (_deadline != 0 && now >= _deadline)
        {
            Terminate(_terminationOnTimeout);
        }
    }

    /// <summary>
    /// dcp cannot tell an idle client from one that waits for a response. The database can: after the end of its input,
    /// it answers a running query, and then closes the connection.
    /// </summary>
    private void OnIdleTimeout(TerminationState timeout)
    {
        var server = _server!;
        if (!_config.AwaitsLateResponse || _hasServerEnded || _client.UnsentBytes > 0)
        {
            Finish(timeout);
        }
        else if (Reactor.Elapsed(LastActivityAt, Reactor.Now) >= _config.ServerTimeout)
        {
            Finish(TerminationState.ServerTimeout);
        }
        else if (!_hasClientEnded && server.UnsentBytes == 0)
        {
            (_halfCloseCause, _hasClientEnded) = (timeout, true);
            server.ShutdownOutput();
        }
    }

    private void BeginRelay()
    {
        var server = _server!;
        BytesReceived += _forwardedBytes;
        _client.Consume(_forwardedBytes);
        IsRelaying = true;
        _client.Owner = server.Owner = this;
        ForwardToServer(server);
        ForwardToClient(server);
        PropagateShutdown(server);
    }

    private void ForwardToServer(Connection server)
    {
        if (server.IsCongested)
            return;
        var input = _client.Input;
        if (input.IsEmpty)
            return;
        BytesReceived += input.Length;
        server.Write(input);
        _client.Consume(input.Length);
        server.Flush();
    }

    private void ForwardToClient(Connection server)
    {
        if (_client.IsCongested)
            return;
        var input = server.Input;
        if (input.IsEmpty)
            return;
        BytesSent += input.Length;
        _client.Write(input);
        server.Consume(input.Length);
        _client.Flush();
    }

    /// <summary>
    /// Passes on the end of a direction to the other side. When both directions have ended, the session ends.
    /// </summary>
    private void PropagateShutdown(Connection server)
    {
        if (_isFinished)
            return;
        if (_client.Error != SocketError.Success)
        {
            Finish(TerminationState.ClientAborted);
            return;
        }

        if (server.Error != SocketError.Success)
        {
            ForwardToClient(server);
            Finish(TerminationState.ServerAborted);
            return;
        }

        if (_client.InputEnded && !_hasClientEnded && _client.Input.IsEmpty)
        {
            _hasClientEnded = true;
            server.ShutdownOutput();
        }

        if (server.InputEnded && !_hasServerEnded && server.Input.IsEmpty)
        {
            _hasServerEnded = true;
            _client.ShutdownOutput();
        }

        if (_hasClientEnded && _hasServerEnded)
            Finish(TerminationState.Normal);
    }

    /// <summary>Ends this session after an error in dcp. Others are not affected.</summary>
    private void Fail(Exception exception)
    {
        _frontend.OnError(exception);
        Finish(TerminationState.InternalError);
    }

    /// <summary>Ends the session. Every termination goes through here.</summary>
    private void Finish(TerminationState termination)
    {
        if (_isFinished)
            return;
        _isFinished = true;
        Termination = _halfCloseCause ?? termination;
        if (termination == TerminationState.ClientAborted)
            _server?.Abort();
        else
            _server?.Close();
        _client.Close();
        _frontend.OnSessionEnded(this);
    }
}
