using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which requests run again on the primary after a standby has failed to answer them. A standby refuses writes,
/// cancels queries that conflict with its replay, may not have a new table yet, and may freeze. The client does not
/// notice this.
/// </summary>
internal static class StandbyRead
{
    /// <summary>The request has to run on the primary, although the standby has ended it or its connection.</summary>
    internal static bool IsFailed(ServerConnection server, in HeldAnswer answer) =>
        (answer.IsWhole ? answer.Error is not null : !server.Connection!.IsAlive) && WhyOf(answer.Error) is not null;

    /// <summary>
    /// Closes the server of a standby that is given up, if the primary can run its request instead. That then happens
    /// as after any loss of a standby. Called by the heartbeat.
    /// </summary>
    internal static void Look(ClientSession session, ReadRoute reads, ServerConnection server)
    {
        if (server.IsQuiet || !server.Connection!.IsAlive)
            return;

        // The lag decides this, so it has to be measured while the request runs.
        reads.Choice.Watch();
        var mayRunAgain = session.Lease.IsUnused || (session.Rerun is { IsHolding: true } && reads.MayMove);
        if (!reads.IsGivenUp || !mayRunAgain)
            return;

        // A statement that waits for a lock would outlive its connection.
        _ = session.Host.Log.WatchAsync(CancelRequest.SendAsync(server), server.LogName);
        server.Cut("its standby is down or too far behind");
    }

    /// <summary>
    /// Notes the answer to a request in a transaction that cannot move. If standbys do not have what the client needs,
    /// its next transactions go to the primary.
    /// </summary>
    internal static void Note(ReadRoute reads, in HeldAnswer answer)
    {
        if (answer.Error is { } error && WhyOf(error) == ReadPlace.Refused && !IsForReadOnly(error))
            reads.UsePrimary();
    }

    /// <summary>Sends the request to the primary. If a standby has refused it, similar ones go there at once.</summary>
    /// <param name="error">Null if the standby has not answered.</param>
    internal static void Leave(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> request,
        ErrorFields? error
    )
    {
        var reads = session.Reads!;
        var why = error is null && reads.IsGivenUp ? ReadPlace.Lag : WhyOf(error) ?? ReadPlace.Conflict;
        // The client's role is serializable by default, so standbys refuse all its statements.
        if (error?[ErrorFieldCode.Routine] == "GetSerializableTransactionSnapshot")
            reads.UsePrimary();
        else if (why == ReadPlace.Refused && server.Replies.Status == TransactionStatus.Idle)
            reads.Reads.Refused.Add(ReadRequest.TextOf(session, request));
        reads.SendToPrimary(why, reads.Transaction.Begin);
    }

    /// <summary>
    /// The primary would refuse it in a read-only transaction, too: a write, but not a LISTEN or NOTIFY.
    /// </summary>
    private static bool IsForReadOnly(ErrorFields error) =>
        error.SqlState == "25006" && error[ErrorFieldCode.Routine] != "PreventCommandDuringRecovery";

    /// <summary>
    /// The reason that a standby's error gives, or its loss without one. Null if the error certainly comes from the
    /// client, its text or its data.
    /// </summary>
    private static ReadPlace? WhyOf(ErrorFields? error) =>
        error?.SqlState switch
        {
            // Writes, locks, and tables that standbys do not support.
            "25006" or "0A000" or "55000" or "XX000" => ReadPlace.Refused,
            // The snapshot that a transaction imports only exists on the primary.
            SqlState.InvalidParameterValue => ReadPlace.Conflict,
            SqlState.QueryCanceled or SqlState.SyntaxError or ['2', '1' or '2' or '3' or '6', ..] or ['P', '0', ..] =>
                null,
            _ => ReadPlace.Conflict,
        };
}
