using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A server that is not in sync at the end of its lease. If its client has disconnected, dcp watches the server until
/// its statements have ended, because PostgreSQL runs them even on a closed connection. Then its transaction is rolled
/// back, and it is cleaned for the next client. On its reactor.
/// </summary>
/// <remarks>
/// Other clients do not wait for that. Statements that commit nothing are canceled for them. Any other finishes outside
/// the pool, on a detached server.
/// </remarks>
internal sealed class AbandonedServer
{
    private const string NotReady = "client disconnect while server was not ready";

    /// <summary>
    /// Limit of bytes that are dropped. A server that sends more notices a closed connection with its next rows.
    /// </summary>
    private const int MostDropped = 1024 * 1024;

    /// <summary>Time between two checks for waiting clients, and for other reasons to stop waiting.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>A cancel request is repeated, because one that arrives between two statements has no effect.</summary>
    private static readonly TimeSpan s_cancelInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Time for which a statement may run although clients wait. A cancel request or a login costs the database a new
    /// process, which is not worth it for a short statement.
    /// </summary>
    private static readonly TimeSpan s_minRuntime = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Time after the disconnect at which dcp gives up reusing the server, and lets the database see the disconnect.
    /// With client_connection_check_interval, the database then ends the statement itself.
    /// </summary>
    private static readonly TimeSpan s_maxReuseWait = TimeSpan.FromSeconds(1);

    private readonly SessionHost _host;
    private readonly ServerConnection _server;
    private readonly AbandonedAnswers _answers;
    private readonly bool _isReset;

    /// <inheritdoc cref="DatabaseConfig.CancelsAbandoned"/>
    private readonly bool? _cancels;

    /// <summary>Null if dcp does not see all statements of the client.</summary>
    private readonly PendingCommit? _commit;
    private readonly long _since;
    private readonly TimeSpan _limit;
    private (int Finished, long At)? _lastCancel;
    private bool _isDetached;

    private AbandonedServer(ClientSession session, ServerConnection server, bool isHalf)
    {
        (_host, _server, _since) = (session.Host, server, server.Reactor.Now);
        _isReset = server.Pool.IsAlwaysReset || session.Mode == PoolMode.Session;
        _cancels = server.Pool.Database.Config.CancelsAbandoned;
        _commit = session is { FollowedState: not null, FollowedStatements: not null } ? session.Lease.Commit : null;
        _limit = server.Pool.Settings.AbandonedTimeout;
        _answers = new AbandonedAnswers(server)
        {
            IsLost =
                isHalf
                || !session.HasDisconnected
                || !session.ToClient.IsBetweenMessages
                || session.Rerun is { AwaitsLife: true },
            IsSpoiled = session.FollowedState?.EndLease(isLeaving: true) == CleaningNeed.Close || session.SpoilsServer,
        };
    }

    /// <summary>Reuses or closes the server.</summary>
    /// <param name="isHalf">The server has received part of a message.</param>
    /// <param name="isLeaving">The client's session ends.</param>
    internal static void Close(ClientSession session, ServerConnection server, bool isHalf, bool isLeaving)
    {
        var cancels = server.Pool.Database.Config.CancelsAbandoned == true && server.Replies.IsBusy;
        if (!isLeaving)
            server.Pool.Discard(server, isHalf ? "server received a partial message" : "server not in sync");
        else if (!server.Connection!.IsAlive)
            server.Pool.Discard(server, ServerConnection.Crashed);
        // dcp's own time limits and KILL must also free a server that hangs.
        else if (!session.HasDisconnected && !cancels)
            server.Pool.Discard(server, NotReady);
        else
            _ = session.Host.Log.WatchAsync(new AbandonedServer(session, server, isHalf).RunAsync(), server.LogName);
    }

    private async Task RunAsync()
    {
        var reason = "internal error";
        try
        {
            reason = await AwaitEndAsync() ?? await RollBackAsync();
        }
        finally
        {
            if (_isDetached)
                _server.Pool.CloseDetached(_server, reason!);
            else if (reason is not null)
                _server.Pool.Discard(_server, reason);
        }

        if (reason is null && _isReset)
            await Cleaning.ReturnAsync(_server, _host.Settings.ServerResetQuery);
        else if (reason is null)
            await Cleaning.ReturnAsync(_server, isNeeded: true, keepsSequences: false);
    }

    /// <summary>Waits until the server runs nothing. Returns the reason to close it; null if it may stay.</summary>
    private async Task<string?> AwaitEndAsync()
    {
        var connection = _server.Connection!;
        Signal signal = new(_server.Reactor);
        connection.Owner = signal;
        SendEndMark();
        while (true)
        {
            _answers.Read();
            if (_answers.AreComplete)
                return _answers.IsSpoiled ? NotReady : null;
            if (!connection.IsAlive || _answers.Dropped > MostDropped || (_answers.IsLost && !_server.Replies.IsBusy))
                return NotReady;
            if (_limit > TimeSpan.Zero && HasPassed(_limit, _since))
                return "abandoned_timeout";
            var isInTheWay = HasPassed(s_minRuntime, _server.AskedAt) && AreClientsWaiting;
            var cancels = _cancels ?? (isInTheWay && _commit?.IsPossible(_server.Replies.Status) == false);
            if (cancels && _server.Replies.IsBusy && IsCancelDue)
            {
                _lastCancel = (_answers.Finished, _server.Reactor.Now);
                if (!await CancelRequest.SendAsync(_server) || _server.Dialect.ForwardsCancelRequests)
                    return NotReady;
                continue;
            }

            if (IsUnwanted)
                return _server.CloseNeeded ?? NotReady;
            var isOverdue = HasPassed(s_maxReuseWait, _since);
            if (isInTheWay && (isOverdue || !cancels) && !_isDetached)
                _isDetached = _server.Pool.TryDetach(_server);
            if (_answers.IsLost || _isDetached || isOverdue)
            {
                // The server ends its statements, finds no further request, rolls back and closes the connection.
                _answers.IsSpoiled = true;
                connection.ShutdownOutput();
            }

            using Deadline check = new(signal, s_checkInterval);
            await signal.WaitAsync();
        }
    }

    /// <summary>
    /// Sends an empty query behind the client's requests. A failed COPY may have swallowed one of them, whose answer
    /// then never comes. The answer to the empty query shows that. The Sync ends the skipping after an error.
    /// </summary>
    private void SendEndMark()
    {
        _answers.Read();
        if (_answers.IsLost || !_server.Replies.IsBusy)
            return;
        FrontendMessages.WriteSync(_server.Connection!);
        _server.Replies.Sent(Request.Sync);
        FrontendMessages.WriteQuery(_server.Connection!, "");
        _server.Replies.Sent(Request.Query);
        _server.Connection!.Flush();
    }

    /// <summary>PAUSE, KILL, a shutdown, an upgrade or a failover would have to wait for the server.</summary>
    private bool IsUnwanted =>
        _server.CloseNeeded is not null || _host.RefusingServers is not null || _server.Pool.Set.IsDeparting;

    /// <summary>Clients of the server's pool wait, or those of another pool at a shared limit.</summary>
    private bool AreClientsWaiting =>
        _server.Pool.UnderLock(static state => state.Waiting > 0)
        || _server.Pool.Terms.IsLimitWanted(_server.Reactor.Now);

    /// <summary>Each request of a pipeline needs a cancel request of its own.</summary>
    private bool IsCancelDue =>
        _lastCancel is not { } last || last.Finished != _answers.Finished || HasPassed(s_cancelInterval, last.At);

    private bool HasPassed(TimeSpan time, long since) => _server.Reactor.Elapsed(since, _server.Reactor.Now) >= time;

    /// <summary>Ends the client's transaction. Returns the reason to close the server; null if it may stay.</summary>
    private async Task<string?> RollBackAsync()
    {
        if (_server.CloseNeeded is { } reason)
            return reason;
        if (_server.Replies.Status != TransactionStatus.Idle)
            await ServerQuery.RunAsync(_server, "ROLLBACK");
        return _server.IsUsable ? null : NotReady;
    }
}
