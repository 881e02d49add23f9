using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Finds out whether a server ended before it began a request. One for each <see cref="RequestRetry"/>.
/// </summary>
internal sealed class LivenessProbe(ClientSession session)
{
    /// <summary>Longest error that is awaited, in bytes.</summary>
    private const int MaxErrorLength = 16 * 1024;

    /// <summary>
    /// A request that ran this long before the node's shutdown error may have been interrupted rather than not begun.
    /// CockroachDB interrupts after server.shutdown.transactions.timeout, by default twice this value, and usually
    /// reports another error first.
    /// </summary>
    private static readonly TimeSpan s_maxUnstartedTime = TimeSpan.FromSeconds(5);

    /// <summary>Time that a server may take to close the connection after its last error.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(1);

    private long _sentAt;
    private long? _errorReceivedAt;
    private ReactorTimer? _timer;

    /// <summary>
    /// The server was sent a Sync before the request, and has not answered it. The queue of replies does not
    /// contain this Sync.
    /// </summary>
    internal bool IsPending { get; private set; }

    /// <summary>Records that a request is about to be sent.</summary>
    /// <param name="sendProbe">The server was idle, and may have ended since.</param>
    internal void Begin(ServerConnection server, bool sendProbe)
    {
        End();
        _sentAt = session.Reactor.Now;
        _errorReceivedAt = null;
        IsPending = sendProbe;
        if (!sendProbe)
            return;
        FrontendMessages.WriteSync(server.Connection!);
        server.Connection!.Flush();
    }

    internal void End()
    {
        _timer?.Cancel();
        _timer = null;
        IsPending = false;
    }

    /// <summary>
    /// Retry: the server has ended without beginning the request. Forward: it has begun, or that is unknown.
    /// </summary>
    /// <remarks>
    /// A server answers the Sync before it reads the request behind it, so a server that closes without that response
    /// has not begun the request. A broken connection proves nothing, as the response may be lost with it. After that
    /// response, only 57P05 counts: the Sync starts idle_session_timeout again, and the request would have stopped it.
    /// Without a Sync, only a shutdown error (57P01) of a draining node counts: it runs nothing after the end of a
    /// connection's transaction, so a request that is answered only by this has not been begun.
    /// </remarks>
    /// <param name="reason">ClosedWhileIdle or NodeDraining.</param>
    internal RequestRetry.Decision Check(ServerConnection server, RetryReasons reason)
    {
        // The server's last error may follow messages that it sent asynchronously.
        if (IsPending)
            _ = AsyncMessages.Drain(server);
        var connection = server.Connection!;
        var input = connection.Input;
        if (input.IsEmpty && !connection.IsAlive)
            return IsPending && connection.InputEnded ? RequestRetry.Decision.Retry : RequestRetry.Decision.Forward;
        var isError = input is [(byte)BackendCode.ErrorResponse, ..];
        MessageScanner scanner = new(MaxErrorLength);
        if (!scanner.TryReadComplete(input, out var messageLength))
            return connection.IsAlive && input.Length <= MaxErrorLength && (IsPending || isError || input.IsEmpty)
                ? RequestRetry.Decision.Wait
                : RequestRetry.Decision.Forward;
        var body = input.Slice(MessageScanner.HeaderSize, scanner.BodyLength);
        if (IsPending && input[0] == (byte)BackendCode.ReadyForQuery && body is [(byte)TransactionStatus.Idle])
        {
            connection.Consume(messageLength);
            IsPending = false;
        }

        if (
            !isError || !(IsPending || IsCloseBeforeRequest(body, reason, isOnlyMessage: messageLength == input.Length))
        )
            return RequestRetry.Decision.Forward;
        if (!connection.IsAlive)
            return RequestRetry.Decision.Retry;
        _errorReceivedAt ??= session.Reactor.Now;
        _timer ??= session.Reactor.Schedule(s_closeTimeout, session.Signal.Set);
        return session.Reactor.Elapsed(_errorReceivedAt.Value, session.Reactor.Now) < s_closeTimeout
            ? RequestRetry.Decision.Wait
            : RequestRetry.Decision.Forward;
    }

    private bool IsCloseBeforeRequest(ReadOnlySpan<byte> errorBody, RetryReasons reason, bool isOnlyMessage) =>
        reason == RetryReasons.ClosedWhileIdle
            ? ErrorFields.TryParse(errorBody, out var fields)
                && fields is { IsFatal: true, SqlState: SqlState.IdleSessionTimeout }
            : isOnlyMessage
                && session.Reactor.Elapsed(_sentAt, _errorReceivedAt ?? session.Reactor.Now) < s_maxUnstartedTime
                && ShutdownError.Matches(errorBody);
}
