using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which requests run again on the primary after a standby has failed to answer them. A standby refuses writes,
/// cancels queries that conflict with its replay, may not have a new table yet, and may freeze. The client does not
/// notice this.
/// </summary>
internal static class PrimaryFallback
{
    /// <summary>The standby has failed the request, and the primary has to run it.</summary>
    internal static bool IsRequired(in BufferedResponse response) =>
        response is { IsComplete: true, Error: { } error } && GetRouteReason(error) is not null;

    /// <summary>The standby has ended the session only because it delayed the replay.</summary>
    internal static bool IsRecoveryConflict(ErrorFields? finalMessage) => finalMessage?.SqlState is "40001" or "40P01";

    /// <summary>
    /// Aborts the server of an unusable standby, if the primary can run its request instead. The retry then works as
    /// after any lost standby. Called by the heartbeat.
    /// </summary>
    internal static void OnHeartbeat(ClientSession session, ServerConnection server)
    {
        var router = session.ReadRouter!;
        if (server.CanRunQuery || !server.Connection!.IsAlive)
            return;

        // The lag decides this, so it has to be measured while the request runs.
        router.Selector.KeepMonitoring();
        var canRetry = session.Lease.IsUnused || (session.Retry is { IsBuffering: true } && router.CanFallBack);
        if (!router.IsStandbyUnusable || !canRetry)
            return;

        // A statement that waits for a lock would outlive its connection.
        _ = session.Host.Log.WatchAsync(CancelRequest.SendAsync(server), server.LogName);
        server.Abort(CloseReason.StandbyUnavailable);
    }

    /// <summary>
    /// Records the response to a request in a transaction that cannot move. If the standby has rejected it as
    /// unsupported, its next transactions go to the primary.
    /// </summary>
    internal static void RecordResponse(ClientSession session, in BufferedResponse response)
    {
        if (response.Error is { } error && GetRouteReason(error) == RouteReason.Rejected && !IsReadOnlyViolation(error))
            session.ReadRouter!.RequirePrimary();
    }

    /// <summary>Sends the request to the primary. If a standby has refused it, similar ones go there at once.</summary>
    /// <param name="error">Null if the standby has not answered.</param>
    internal static void RouteToPrimary(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> request,
        ErrorFields? error
    )
    {
        var router = session.ReadRouter!;
        StatementCursor statement = new(session, request);
        var reason =
            error is null && router.IsStandbyUnusable ? RouteReason.Lag : GetRouteReason(error) ?? RouteReason.Conflict;
        // The client's role is serializable by default, so standbys refuse all its statements.
        if (error?[ErrorFieldCode.Routine] == "GetSerializableTransactionSnapshot")
            router.RequirePrimary();
        else if (reason == RouteReason.Rejected && server.Replies.Status == TransactionStatus.Idle && statement.Read())
            router.Standbys.RejectedReads.Add(statement.Sql);
        router.SendToPrimary(reason, router.Transaction.TransactionToRestart);
    }

    /// <summary>
    /// The primary would refuse the statement in a read-only transaction too: a write, but not a LISTEN or NOTIFY.
    /// </summary>
    private static bool IsReadOnlyViolation(ErrorFields error) =>
        error.SqlState == "25006" && error[ErrorFieldCode.Routine] != "PreventCommandDuringRecovery";

    /// <summary>
    /// The reason that a standby's error gives, or its loss without one. Null if the error certainly comes from the
    /// client, its text or its data.
    /// </summary>
    private static RouteReason? GetRouteReason(ErrorFields? error) =>
        error?.SqlState switch
        {
            // Writes, locks, and tables that standbys do not support.
            "25006" or "0A000" or "55000" or "XX000" => RouteReason.Rejected,
            // The snapshot that a transaction imports only exists on the primary.
            SqlState.InvalidParameterValue => RouteReason.Conflict,
            SqlState.QueryCanceled or SqlState.SyntaxError or ['2', '1' or '2' or '3' or '6', ..] or ['P', '0', ..] =>
                null,
            _ => RouteReason.Conflict,
        };
}
