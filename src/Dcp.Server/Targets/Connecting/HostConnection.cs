using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>A connection to a host, in any protocol, with one time limit for all its steps. Reactor thread.</summary>
internal sealed class HostConnection : IDisposable
{
    /// <summary>TLS 1.2 needs two, and so does TLS 1.3 if the host asks for another key share.</summary>
    private const int TlsRoundTrips = 2;

    private static readonly SocketSettings s_shortLivedSettings = new() { KeepAlive = false };

    private readonly SharedDeadline _deadline;
    private Deadline _timer;
    private long _sentAt;
    private bool _hasResponse;
    private bool _isDetached;

    private HostConnection(Connection connection, RoundTrip roundTrip, SharedDeadline deadline)
    {
        (Connection, RoundTrip, _deadline) = (connection, roundTrip, deadline);
        connection.Owner = Signal = new Signal(connection.Reactor);
        _timer = new Deadline(Signal, deadline.Remaining);
    }

    internal Connection Connection { get; private set; }

    internal Signal Signal { get; }

    internal RoundTrip RoundTrip { get; }

    internal bool IsExpired => _timer.IsExpired;

    /// <summary>The time since the last request was sent.</summary>
    internal TimeSpan ResponseTime => Connection.Reactor.Clock.GetElapsedTime(_sentAt);

    /// <summary>
    /// Connects and sends the PROXY header, if there is one. If that fails, the connection is null and the result has
    /// the reason.
    /// </summary>
    internal static async Task<(HostConnection? Connection, CheckResult? Failure)> OpenAsync(ConnectRequest request)
    {
        var (host, failure) = await OpenAsync(
            request.Reactor,
            request.EndPoint,
            request.RoundTrip,
            request.Deadline,
            request.SocketSettings
        );
        if (host is null || request.Proxy == ProxyProtocol.None)
            return (host, failure);

        // In the words of proxy-protocol.txt, the connection is LOCAL: no client is behind it.
        host.Connection.Write(
            request.Proxy == ProxyProtocol.V1 ? "PROXY UNKNOWN\r\n"u8 : "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"u8
        );
        host.Connection.Flush();
        return (host, null);
    }

    /// <summary>Connects. If that fails, the connection is null and the result has the reason.</summary>
    internal static async Task<(HostConnection? Connection, CheckResult? Failure)> OpenAsync(
        Reactor reactor,
        EndPoint endPoint,
        RoundTrip roundTrip,
        SharedDeadline deadline,
        SocketSettings? settings = null
    )
    {
        deadline.AddRoundTrips(1, roundTrip);
        var startedAt = reactor.Clock.GetTimestamp();
        var result = await reactor.ConnectAsync(endPoint, settings ?? s_shortLivedSettings, deadline.Remaining);
        if (result.Connection is { } connection)
        {
            roundTrip.RecordHandshake(reactor.Clock.GetElapsedTime(startedAt));
            return (new HostConnection(connection, roundTrip, deadline), null);
        }

        roundTrip.IsAnswering = false;
        var code = result.Error == SocketError.TimedOut ? "L4TOUT" : "L4CON";
        return (null, CheckResult.Fail(code, ConnectError.Describe(result.Error, endPoint)));
    }

    /// <summary>Extends the time limit for a response that the caller is about to wait for.</summary>
    internal void ExpectResponse(int roundTrips = 1)
    {
        if (IsExpired)
            return;
        _deadline.AddRoundTrips(roundTrips, RoundTrip);
        RestartTimer();
    }

    /// <summary>Sends the request that the caller has written, and starts <see cref="ResponseTime"/>.</summary>
    internal void Send()
    {
        _sentAt = Connection.Reactor.Clock.GetTimestamp();
        Connection.Flush();
    }

    /// <summary>Waits for data. False if the time is over or the connection has ended.</summary>
    internal async ValueTask<bool> WaitAsync()
    {
        if (IsExpired || !Connection.IsAlive)
            return false;
        await Signal.WaitAsync();
        if (!Connection.Input.IsEmpty)
            OnResponse();
        return !IsExpired;
    }

    /// <summary>Runs the TLS handshake. After a success, <see cref="Connection"/> is the encrypted one.</summary>
    internal async Task<TlsResult> EncryptAsync(TlsTarget target)
    {
        ExpectResponse(TlsRoundTrips);
        (Connection.Owner, _sentAt) = (null, Connection.Reactor.Clock.GetTimestamp());
        var handshake = await TlsConnection.ConnectAsync(Connection, target, _deadline.Remaining);
        if (handshake.Connection is not { } encrypted)
            return handshake;
        (Connection, encrypted.Owner) = (encrypted, Signal);
        RoundTrip.RecordNegotiation(ResponseTime);
        OnResponse();
        return handshake;
    }

    /// <summary>The result if the connection has ended or the time is over.</summary>
    internal CheckResult NoResponseFailure(string layer) =>
        IsExpired
            ? CheckResult.Fail($"{layer}TOUT", "response timed out")
            : CheckResult.Fail($"{layer}RSP", "connection closed without a response");

    /// <summary>Passes the connection to the caller. <see cref="Dispose"/> then leaves it open.</summary>
    internal Connection Detach()
    {
        (_isDetached, Connection.Owner) = (true, null);
        return Connection;
    }

    public void Dispose()
    {
        _timer.Dispose();
        if (!_hasResponse && _deadline.IsExpired)
            RoundTrip.IsAnswering = false;
        if (_isDetached || Connection.IsClosed)
            return;
        // A database logs a connection that is aborted, but not one that ends properly.
        if (Connection.IsAlive)
            Connection.Close();
        else
            Connection.Abort();
    }

    private void OnResponse()
    {
        if (_hasResponse)
            return;
        RoundTrip.IsAnswering = _hasResponse = true;
        _deadline.OnResponse();
        if (!_deadline.IsExpired)
            RestartTimer();
    }

    private void RestartTimer()
    {
        _timer.Dispose();
        _timer = new Deadline(Signal, _deadline.Remaining);
    }
}
