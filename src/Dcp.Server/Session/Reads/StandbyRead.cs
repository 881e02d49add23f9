using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which requests run again on the primary after a standby has failed to answer them. A standby refuses writes,
/// cancels queries that conflict with its replay, and may not have a new table yet. The client does not notice this.
/// </summary>
internal static class StandbyRead
{
    /// <summary>
    /// The reason to run a request on the primary, which is outside of a transaction; null if the answer is for the
    /// client.
    /// </summary>
    internal static ReadPlace? WhyMoved(ServerConnection server, in HeldAnswer answer)
    {
        // A request that also begins a transaction block cannot be repeated this way.
        var isOver = answer.IsWhole
            ? answer is { Error: not null, Status: TransactionStatus.Idle }
            : !server.Connection!.IsAlive;
        return isOver && !answer.HasResults ? WhyOf(answer.Error) : null;
    }

    /// <summary>
    /// Notes the answer to a request in a transaction on a standby. If standbys do not have what the client needs, its
    /// next transactions go to the primary.
    /// </summary>
    internal static void Note(ReadRoute reads, in HeldAnswer answer)
    {
        if (answer.Error is { } error && WhyOf(error) == ReadPlace.Refused && !IsForReadOnly(error))
            reads.UsePrimary();
    }

    /// <summary>
    /// The primary would refuse it in a read-only transaction, too: a write, but not a LISTEN or NOTIFY.
    /// </summary>
    private static bool IsForReadOnly(ErrorFields error) =>
        error.SqlState == "25006" && error[ErrorFieldCode.Routine] != "PreventCommandDuringRecovery";

    /// <summary>Sends the request to the primary. If a standby has refused it, similar ones go there at once.</summary>
    internal static void Leave(ClientSession session, ReadOnlySpan<byte> request, ErrorFields? error)
    {
        var reads = session.Reads!;
        var why = WhyOf(error)!.Value;
        if (why == ReadPlace.Refused)
            reads.Reads.Refused.Add(ReadRequest.TextOf(session, request));
        reads.SendToPrimary(why);
    }

    /// <summary>
    /// The reason that a standby's error gives, or its loss without one. Null if the primary would return the same
    /// error, or if the client has requested a standby.
    /// </summary>
    private static ReadPlace? WhyOf(ErrorFields? error) =>
        error?.SqlState switch
        {
            null => ReadPlace.Conflict,
            // Writes, locks, and tables that standbys do not support.
            "25006" or "0A000" or "55000" or "XX000" => ReadPlace.Refused,
            SqlState.QueryCanceled or SqlState.SyntaxError => null,
            // A conflict with the replay, a table that does not exist there yet, or the end of the standby.
            ['4', '0' or '2', ..] or ['3', 'F' or 'D', ..] or ['5', '3' or '7', ..] or ['0', '8', ..] =>
                ReadPlace.Conflict,
            _ => null,
        };
}
