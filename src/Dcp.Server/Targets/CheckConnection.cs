using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>The connection of one check, with a time limit for all its steps. Reactor thread.</summary>
internal sealed class CheckConnection : IDisposable
{
    private static readonly SocketSettings s_socketSettings = new() { KeepAlive = false };
    private static readonly TimeSpan s_minTimeout = TimeSpan.FromMilliseconds(1);

    private readonly Deadline _deadline;
    private readonly long _expiresAt;

    private CheckConnection(Connection connection, Signal signal, TimeSpan timeout)
    {
        Connection = connection;
        Signal = signal;
        connection.Owner = signal;
        _deadline = new Deadline(signal, timeout);
        _expiresAt = signal.Reactor.Clock.GetTimestamp() + signal.Reactor.ToClockTicks(timeout);
    }

    internal Connection Connection { get; private set; }

    internal Signal Signal { get; }

    internal bool IsExpired => _deadline.IsExpired;

    /// <summary>The remaining time. Never zero, which would mean no limit for a TLS handshake.</summary>
    internal TimeSpan RemainingTime
    {
        get
        {
            var clock = Signal.Reactor.Clock;
            var remaining = clock.GetElapsedTime(clock.GetTimestamp(), _expiresAt);
            return remaining > s_minTimeout ? remaining : s_minTimeout;
        }
    }

    /// <summary>
    /// Connects to the check's address and sends the header, if there is one. If that fails, the connection is null and
    /// the result has the reason.
    /// </summary>
    internal static async Task<(CheckConnection? Connection, CheckResult? Failure)> OpenAsync(CheckRequest request)
    {
        var (checkConnection, failure) = await OpenAsync(
            request.Reactor,
            request.CheckedEndPoint,
            request.Config.EffectiveTimeout
        );
        if (checkConnection is null || request.ProxyHeader.IsEmpty)
            return (checkConnection, failure);
        checkConnection.Connection.Write(request.ProxyHeader);
        checkConnection.Connection.Flush();
        return (checkConnection, null);
    }

    /// <summary>Connects. If that fails, the connection is null and the result has the reason.</summary>
    internal static async Task<(CheckConnection? Connection, CheckResult? Failure)> OpenAsync(
        Reactor reactor,
        EndPoint endPoint,
        TimeSpan timeout
    )
    {
        var startedAt = reactor.Clock.GetTimestamp();
        var result = await reactor.ConnectAsync(endPoint, s_socketSettings, timeout);
        if (result.Connection is { } connection)
            return (
                new CheckConnection(connection, new Signal(reactor), timeout - reactor.Clock.GetElapsedTime(startedAt)),
                null
            );
        return (
            null,
            result.Error == SocketError.TimedOut
                ? CheckResult.Fail("L4TOUT", "timed out")
                : CheckResult.Fail("L4CON", ConnectError.Describe(result.Error, endPoint))
        );
    }

    /// <summary>Waits for data. False if the time is over or the connection has ended.</summary>
    internal async ValueTask<bool> WaitAsync()
    {
        if (IsExpired || !Connection.IsAlive)
            return false;
        await Signal.WaitAsync();
        return !IsExpired;
    }

    /// <summary>Replaces the connection with the encrypted one.</summary>
    internal void ReplaceConnection(Connection connection)
    {
        Connection = connection;
        connection.Owner = Signal;
    }

    internal void Send(string text)
    {
        Connection.Write(Encoding.ASCII.GetBytes(text));
        Connection.Flush();
    }

    /// <summary>Requests a page, after which the target closes the connection.</summary>
    internal void SendGet(Target target, string path)
    {
        var host = target.IsUnix ? "localhost" : target.Host;
        Send(
            $"GET {path} HTTP/1.0\r\nHost: {(host.Contains(':') ? $"[{host}]" : host)}\r\n"
                + "User-Agent: dcp\r\nConnection: close\r\n\r\n"
        );
    }

    /// <summary>The result if the connection has ended or the time is over.</summary>
    internal CheckResult NoResponseFailure(string layer) =>
        IsExpired
            ? CheckResult.Fail($"{layer}TOUT", "response timed out")
            : CheckResult.Fail($"{layer}RSP", "connection closed without a response");

    public void Dispose()
    {
        _deadline.Dispose();
        // A database logs a connection that is aborted, but not one that ends properly.
        if (Connection.IsAlive)
            Connection.Close();
        else
            Connection.Abort();
    }
}
