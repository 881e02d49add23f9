using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The reason why a client that has done nothing wrong is to be disconnected.</summary>
/// <param name="IsAwaited">A command or a shutdown waits for the disconnect.</param>
internal readonly record struct DisconnectCause(StopRequest Stop, bool IsAwaited)
{
    /// <summary>False while the client may still begin transactions.</summary>
    internal bool RefusesRequests { get; init; } = true;

    /// <summary>The process stops. That can afford the whole silence, whereas a drain keeps an address down.</summary>
    internal bool IsStop => ReferenceEquals(Stop, StopRequest.ServerShutdown);

    /// <summary>False while the client may stay as long as it sends nothing.</summary>
    internal bool EndsSilentClient { get; init; } = true;
}

/// <summary>
/// Chooses the moment of every planned disconnect: in place of a request that begins a call, or after a silence.
/// Directly behind a response it could fail a call that has committed, because drivers read past ReadyForQuery, and
/// reset their connection within the same call. Only a client with a <see cref="DisconnectCause"/> has such an object.
/// On the session's reactor.
/// </summary>
internal sealed class PlannedDisconnect(ClientSession session)
{
    /// <summary>The time that a driver gets to read its response and to send its reset.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(1);

    /// <summary>The same time where <see cref="DisconnectCause.IsAwaited"/>.</summary>
    private static readonly TimeSpan s_awaitedSilence = TimeSpan.FromMilliseconds(100);

    private readonly ClientSilence _silence = new(session);
    private DisconnectCause? _orderedCause;
    private long? _firstResetAt;
    private bool _refusesRequests;
    private bool _isWaitingForDelivery;

    /// <summary>One of the requests that the server has yet to answer ends a transaction block.</summary>
    private bool _isTransactionEnding;

    private enum Verdict : byte
    {
        Continue,

        /// <summary>The next request will be refused, but the response before it is still on its way.</summary>
        AwaitDelivery,

        /// <summary>The next request is the BEGIN of <see cref="NodePostgres"/>.</summary>
        AnswerBegin,
        Stop,
    }

    /// <summary>The client believes that it is in a transaction. No server knows of it, so nothing may run.</summary>
    internal bool HasAnsweredBegin { get; private set; }

    /// <summary>Applies the causes that follow from the state of the process, and may end again.</summary>
    internal static void Check(ClientSession session)
    {
        if (session.PlannedDisconnect is not null || FindCause(session, orderedCause: null) is not null)
            (session.PlannedDisconnect ??= new(session)).StopOrWake();
    }

    /// <summary>Disconnects the client now, or at the next safe moment.</summary>
    internal static void Order(ClientSession session, StopRequest stop, bool isAwaited)
    {
        var disconnect = session.PlannedDisconnect ??= new(session);
        if (disconnect._orderedCause is not { IsAwaited: true })
            disconnect._orderedCause = new(stop, isAwaited);
        disconnect.StopOrWake();
    }

    /// <summary>Orders the disconnect of each matching client, and does not wait for it. Any thread.</summary>
    internal static Task OrderAllAsync(SessionHost host, StopRequest stop, Predicate<ClientSession> matches) =>
        host.CollectAsync(session =>
        {
            if (!matches(session))
                return false;
            Order(session, stop, isAwaited: false);
            return true;
        });

    /// <summary>Runs before each step of the session. True if the session must leave its input alone.</summary>
    internal bool TryReplaceStep()
    {
        var verdict = StopIfSafe(out var cause);
        _isWaitingForDelivery = verdict == Verdict.AwaitDelivery;
        return verdict == Verdict.AnswerBegin ? TryAnswerBegin(cause) : verdict != Verdict.Continue;
    }

    /// <summary>
    /// A pipelined request waits for the earlier responses, or its server might never get in sync. Within a transaction
    /// it does not, because a round trip for each statement could outlast a drain.
    /// </summary>
    internal bool HoldsPipelined(ClientRequest request) =>
        _refusesRequests
        && request.FirstMessageType != FrontendCode.Sync
        && session.Lease.ActiveServer.Replies is { IsBusy: true, Status: var status }
        && (status == TransactionStatus.Idle || _isTransactionEnding);

    /// <summary>Records a request that is about to be sent to the client's server.</summary>
    internal void OnRequest(ClientRequest request)
    {
        _isTransactionEnding &= session.Lease.ActiveServer.Replies.IsBusy;
        _isTransactionEnding |= request.Analysis.LeavesBlockOpen == false;
        if (!EndsCall(request))
            _firstResetAt = null;
    }

    /// <summary>Drivers send a reset, or a Sync that ends their pipeline mode, before their call returns.</summary>
    private static bool EndsCall(ClientRequest request) =>
        request.FirstMessageType == FrontendCode.Sync || LocalResponder.IsReset(request);

    private static DisconnectCause? FindCause(ClientSession session, DisconnectCause? orderedCause)
    {
        var host = session.Host;
        if (session.IsConsole)
            return null;

        // Reading the address is a system call.
        if (!host.DrainingAddresses.IsEmpty && host.DrainingAddresses.Contains(session.Connection.LocalEndPoint))
            return new(StopRequest.AddressMoving, IsAwaited: true);

        // During a takeover, a client moves as soon as it has logged in.
        if (host.IsDisconnectingAll && !(session.Waiter.IsInLogin && host.TakeoverSender is not null))
            return new(StopRequest.ServerShutdown, IsAwaited: true);
        if (orderedCause is not { IsAwaited: true } && FindFastClose(session) is { } fastClose)
            return fastClose;
        if (orderedCause is not null || session.Pool is null)
            return orderedCause;

        // A shutdown waits for the clients that have a server in session pooling, as in PgBouncer.
        return
            host.ShutdownRequest is { } stop
            && session is not { Mode: PoolMode.Session, Lease.Server: not null, Identity.Replication.IsEnabled: false }
            ? new(stop, IsAwaited: true) { EndsSilentClient = false }
            : ClientLifetimeLimit.FindCause(session);
    }

    /// <summary>server_fast_close ends a session whose server is obsolete, unless the session can migrate.</summary>
    private static DisconnectCause? FindFastClose(ClientSession session) =>
        session
            is { Mode: PoolMode.Session, Waiter.IsInLogin: false, Lease.Server: { ObsoleteReason: { } reason } server }
        && session.Host.Settings.ServerFastClose
        && !SessionMigration.IsPossible(session, server)
            ? new(StopRequest.ServerClosing(reason), IsAwaited: true)
            : null;

    /// <summary>Only the session's own step may respond to a request, so anything but a stop wakes it.</summary>
    private void StopOrWake()
    {
        var verdict = StopIfSafe(out _);
        if (verdict == Verdict.AnswerBegin || (verdict == Verdict.Continue && _isWaitingForDelivery))
            session.Signal.Set();
    }

    private Verdict StopIfSafe(out DisconnectCause cause)
    {
        var foundCause = FindCause(session, _orderedCause);
        cause = foundCause.GetValueOrDefault();
        if (foundCause is null)
        {
            session.PlannedDisconnect = null;
            return Verdict.Continue;
        }

        _refusesRequests = cause.RefusesRequests;
        var verdict = Decide(cause);
        if (verdict == Verdict.Stop)
            session.Stop(cause.Stop);
        return verdict;
    }

    private Verdict Decide(DisconnectCause cause)
    {
        // A login has committed nothing. A replication stream never ends by itself, and continues on a new connection.
        if (session.Waiter.IsInLogin || session.Identity.Replication.IsEnabled)
            return Verdict.Stop;
        if (HasAnsweredBegin && !session.HasNoInput)
            return Verdict.Stop;

        // A client that only waits for its turn in a takeover is the new process's to disconnect.
        if (!session.CanDisconnectSafely || (session.Host.TakeoverSender is not null && session.IsReadyForTransfer))
            return Verdict.Continue;
        if (!session.HasNoInput && !cause.RefusesRequests)
        {
            _firstResetAt = null;
            return Verdict.Continue;
        }

        var silence = cause is { IsAwaited: true, IsStop: false } ? s_awaitedSilence : s_silence;
        if (!HasRequest())
            return _silence.Measure() >= silence && cause.EndsSilentClient ? Verdict.Stop : Verdict.Continue;
        if (NodePostgres.HasLoneBegin(session) && session.ToClient.CanInsertMessage)
            return Verdict.AnswerBegin;

        // In session pooling, a client that has had no server has no call to finish.
        if (session.CanChangeMode)
            return Verdict.Stop;
        if (EndsCall(session.PeekRequest()))
            return RefusesReset(cause, silence) ? Verdict.Stop : Verdict.Continue;

        // A request that is in the queue could get a server while it waits.
        var canWait = session.State != ClientState.Waiting && !_silence.IsListener;
        return canWait && _silence.Measure() is null ? Verdict.AwaitDelivery : Verdict.Stop;
    }

    private bool RefusesReset(DisconnectCause cause, TimeSpan silence)
    {
        // This reset was let through, and needs a server.
        if (session.Activity != Activity.Idle)
            return cause.IsAwaited && session.Activity == Activity.Queue && session.IsDatabaseUnavailable;

        // A call may end with several resets, but a client that sends nothing else must not stay for good.
        var now = session.Reactor.Now;
        return session.Reactor.Elapsed(_firstResetAt ??= now, now) >= silence;
    }

    /// <summary>Answers without a server, so that neither a full pool nor a pause holds up the disconnect.</summary>
    private bool TryAnswerBegin(DisconnectCause cause)
    {
        if (session.State == ClientState.Waiting && !RequestRejection.TryLeaveQueue(session))
            return false;

        // The client has to leave now, even if the cause ends.
        _orderedCause = new(cause.Stop, cause.IsAwaited);
        HasAnsweredBegin = true;
        LocalResponder.RespondToBegin(session);
        return true;
    }

    private bool HasRequest() =>
        !session.HasNoInput && (!session.ToServer.IsBetweenMessages || session.PeekRequest().CanPlan);
}
