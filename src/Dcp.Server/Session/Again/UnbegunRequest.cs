using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Finds out whether a server ended before it began a request. One for each <see cref="Rerun"/>.
/// </summary>
internal sealed class UnbegunRequest(ClientSession session)
{
    /// <summary>Longest error that is awaited, in bytes.</summary>
    private const int Longest = 16 * 1024;

    /// <summary>
    /// A request that ran this long before the node's goodbye may have been interrupted rather than not begun. The
    /// node's limit is server.shutdown.transactions.timeout, by default twice this, and it usually reports another
    /// error first.
    /// </summary>
    private static readonly TimeSpan s_longestUnbegun = TimeSpan.FromSeconds(5);

    /// <summary>Time that a server may take to close the connection after its last error.</summary>
    private static readonly TimeSpan s_untilEnd = TimeSpan.FromSeconds(1);

    private long _sentAt;
    private long? _heardAt;
    private ReactorTimer? _timer;

    /// <summary>
    /// The server was sent a Sync in front of the request, and has not answered it. The queue of replies does not
    /// contain this Sync.
    /// </summary>
    internal bool AwaitsLife { get; private set; }

    /// <summary>Notes that a request is about to be sent.</summary>
    /// <param name="asksForLife">The server was idle, and may have ended since.</param>
    internal void Begin(ServerConnection server, bool asksForLife)
    {
        End();
        _sentAt = session.Reactor.Now;
        _heardAt = null;
        AwaitsLife = asksForLife;
        if (!asksForLife)
            return;
        FrontendMessages.WriteSync(server.Connection!);
        server.Connection!.Flush();
    }

    internal void End()
    {
        _timer?.Cancel();
        _timer = null;
        AwaitsLife = false;
    }

    /// <summary>
    /// Again: the server has ended without beginning the request. Pass: it has begun, or that is unknown.
    /// </summary>
    /// <remarks>
    /// A server answers the Sync before it reads the request behind it, so a server that closes without that answer has
    /// not begun the request. A broken connection proves nothing, as the answer may be lost with it. After that answer,
    /// only 57P05 counts: the Sync starts idle_session_timeout again, and the request would have stopped it. Without a
    /// Sync, only a goodbye (57P01) of a draining node counts: it runs nothing after the end of a connection's
    /// transaction, so a request that is answered only by this has not been begun.
    /// </remarks>
    /// <param name="reason">Ended or Drained.</param>
    internal Rerun.Verdict Look(ServerConnection server, RerunReasons reason)
    {
        // The server's last error may follow messages that it sent unasked.
        if (AwaitsLife)
            _ = UnaskedMessages.Read(server);
        var connection = server.Connection!;
        var input = connection.Input;
        if (input.IsEmpty && !connection.IsAlive)
            return AwaitsLife && connection.InputEnded ? Rerun.Verdict.Again : Rerun.Verdict.Pass;
        var isError = input is [(byte)BackendCode.ErrorResponse, ..];
        MessageScanner scanner = new(Longest);
        if (!scanner.TryWhole(input, out var total))
            return connection.IsAlive && input.Length <= Longest && (AwaitsLife || isError || input.IsEmpty)
                ? Rerun.Verdict.Wait
                : Rerun.Verdict.Pass;
        var body = input.Slice(MessageScanner.HeaderSize, scanner.BodyLength);
        if (AwaitsLife && input[0] == (byte)BackendCode.ReadyForQuery && body is [(byte)TransactionStatus.Idle])
        {
            connection.Consume(total);
            AwaitsLife = false;
        }

        if (!isError || !(AwaitsLife || IsGoodbye(body, reason, isAlone: total == input.Length)))
            return Rerun.Verdict.Pass;
        if (!connection.IsAlive)
            return Rerun.Verdict.Again;
        _heardAt ??= session.Reactor.Now;
        _timer ??= session.Reactor.Schedule(s_untilEnd, session.Signal.Set);
        return session.Reactor.Elapsed(_heardAt.Value, session.Reactor.Now) < s_untilEnd
            ? Rerun.Verdict.Wait
            : Rerun.Verdict.Pass;
    }

    private bool IsGoodbye(ReadOnlySpan<byte> error, RerunReasons reason, bool isAlone) =>
        reason == RerunReasons.Ended
            ? ErrorFields.TryParse(error, out var fields)
                && fields is { IsFatal: true, SqlState: SqlState.IdleSessionTimeout }
            : isAlone
                && session.Reactor.Elapsed(_sentAt, _heardAt ?? session.Reactor.Now) < s_longestUnbegun
                && ShutdownError.Is(error);
}
