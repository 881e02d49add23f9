using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// The end of the session, and its reasons.
/// </content>
internal sealed partial class ClientSession
{
    private bool _hasFailed;

    /// <summary>The session ends because the client has disconnected, not because dcp has ended it.</summary>
    internal bool HasDisconnected => !IsStopped && !_hasFailed;

    /// <inheritdoc cref="StopRequest.CancelsStatement"/>
    internal bool MustCancelStatement => _stopRequest is { CancelsStatement: true };

    /// <summary>
    /// The client's server may have prepared statements that no other client may use: under the client's own names, or
    /// for tables that a rollback removes. Set at the end of the session, before the lease forgets them.
    /// </summary>
    internal bool LeavesStatements { get; private set; }

    /// <summary>Ends this client after an error in dcp. Other clients are not affected.</summary>
    internal void FailOnInternalError(Exception exception)
    {
        Host.Log.InternalError(exception, LogName);
        Fail(SqlState.InternalError, CloseReason.InternalError);
        // The server may still owe replies, so no other client may have it.
        if (Lease.Server is not null)
            Lease.Discard(CloseReason.InternalError);
    }

    /// <summary>
    /// Ends the session from outside (timeout, KILL, shutdown), with an error for the client. Any thread.
    /// </summary>
    internal void Stop(StopRequest request)
    {
        if (Interlocked.CompareExchange(ref _stopRequest, request, null) is not null)
            return;
        if (Reactor.IsCurrent)
            Signal.Set();
        else
            Reactor.Post(Signal.Set);
    }

    /// <summary>
    /// Ends the session with a fatal error. The client receives it, unless it is in the middle of a message from the
    /// server.
    /// </summary>
    internal StepOutcome Fail(string sqlState, string message, string? detail = null) =>
        Interrupt(ErrorFields.Create("FATAL", sqlState, message, detail));

    /// <inheritdoc cref="Fail(string, string, string?)"/>
    internal StepOutcome Fail(string sqlState, CloseReason reason, string? detail = null) =>
        Interrupt(ErrorFields.Create("FATAL", sqlState, reason.Text, detail), reason);

    private StepOutcome Interrupt(ErrorFields error, CloseReason? reason = null) =>
        Fail(InterruptedRequest.AddOutcome(this, error), reason ?? CloseReason.FromError(error));

    /// <inheritdoc cref="Fail(string, string, string?)"/>
    internal StepOutcome Fail(ErrorFields error, CloseReason? reason = null)
    {
        if (CloseReason is not null)
            return StepOutcome.SessionEnded;
        CloseReason = reason ?? CloseReason.FromError(error);
        _hasFailed = true;
        if (Waiter.IsInLogin && Pool is not null && error.FollowsAuthentication())
            BackendMessages.WriteAuthenticationOk(Connection);
        if (ToClient.CanInsertMessage)
            BackendMessages.WriteErrorResponse(Connection, error);
        _isErrorSent = ToClient.CanInsertMessage;
        Host.Log.ClientError(LogName, error.Message);
        if (State == ClientState.Login && Pool is null)
            Host.Pools.LoginFailureReporter.RecordClientRejection(LogName, error);
        return StepOutcome.SessionEnded;
    }

    /// <summary>Ends the session without an error.</summary>
    internal StepOutcome Finish(CloseReason reason)
    {
        CloseReason ??= reason;
        return StepOutcome.SessionEnded;
    }

    public void Dispose()
    {
        ToServer.Free();
        Retry?.Release();
        ToClient.Dispose();
    }

    /// <summary>
    /// Ends the session. Called exactly once: releases or closes everything the session holds, and logs and counts the
    /// end.
    /// </summary>
    internal void End()
    {
        BeginActivity(Activity.None);
        var isMidTransaction = State == ClientState.Active && !CanDisconnectSafely;
        try
        {
            LeavePool();
        }
        catch (Exception exception)
        {
            // The connection is still closed, and the client's slots are freed.
            FailOnInternalError(exception);
        }

        ReadRouter?.End();
        PinnedListener?.Stop();
        Pool?.Constraints.CountClients(Mode, -1);
        Pool?.OnClientLeft();
        ReleaseSlot();
        Host.CancelKeys.Remove(this);
        Host.Log.ClientClosed(
            Host.Settings.LogDisconnections || Host.Log.IsVerbose ? LogName : "",
            CloseReason ?? CloseReason.ClientCloseRequest,
            (long)Reactor.Elapsed(ConnectedAt, Reactor.Now).TotalSeconds,
            ClusterMonitorLogin.Matches(this)
        );
        // A client in login waits after each message, so it reads the error before it sends again.
        if (_isErrorSent && State != ClientState.Login && !HasNoInput)
            LingeringClose.Close(Connection, isMidTransaction || PeekRequest().CountPipelined() is null);
        else
            Connection.Close();
        Host.Remove(this);
        Dispose();
    }

    private void LeavePool()
    {
        if (Pool is not null)
        {
            if (HasDisconnected && CloseReason != CloseReason.TakenOver)
                AbandonmentTracker.RecordAbandoned(this);
            ServerPool.AbandonWait(Waiter);
        }

        NotificationRelay.End(this);
        LeavesStatements =
            ActiveStatements?.Aliases is { HasAny: true }
            || (Mode != PoolMode.Session && Host.Settings.MaxPreparedStatements == 0)
            || ToClient.HasChangedSchema;
        if (Lease.Server is not null)
            Lease.Return(isDisconnecting: true);
    }
}
