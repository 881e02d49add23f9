using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// Messages with the name of a prepared statement. Only their beginning is needed; it stays in the client's input until
/// it is complete, and the rest is streamed. A Parse is needed as a whole, and so is a Bind whose parameters change
/// settings.
/// </content>
internal partial struct RequestRelay
{
    /// <summary>
    /// Handles a message that names a statement. False if it needs no special handling. The message stays in the input
    /// unless the result is Accepted.
    /// </summary>
    /// <param name="analysis">The analysis, if the message is a Query or Parse.</param>
    private bool TryHandleStatement(
        ServerConnection? server,
        StatementRelay statements,
        in SqlAnalysis analysis,
        ref RelayCursor cursor,
        out RelayResult result
    )
    {
        result = RelayResult.Accepted;
        var rest = cursor.Remaining;
        var type = (FrontendCode)rest[0];
        if (type == FrontendCode.Query && analysis.DeallocatedNames is [_, ..] names)
            return !TryPrepareDeallocation(server!, statements, names, ref cursor, ref result);
        if (!StatementHeader.AppliesTo(rest[0]))
            return false;

        var length = BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
        if (length < 4 || length > maxLength)
            return false;

        var isComplete = length < rest.Length;
        var body = rest[MessageScanner.HeaderSize..(isComplete ? length + 1 : rest.Length)];
        if (!StatementHeader.TryRead(type, body, out var header))
        {
            if (!isComplete)
                result = WaitForNameOrReject(body);
            return !isComplete;
        }

        // Data after the single name is an error, which the server reports.
        var hasTrailingData = type is FrontendCode.Describe or FrontendCode.Close && length - 4 != header.NameEnd;
        if (header.IsPortal || hasTrailingData || server is { Replies.IsIgnoringRequests: true })
            return false;

        if (
            !isComplete
            && LongMessage.ShouldBuffer(type, header.Name, length, statements, hasServer: server is not null)
        )
            result = BeginLongMessage(type, body, length, ref cursor);
        else if (server is null)
            result = RelayResult.NeedServer;
        else
            result = HandleStatement(server, statements, analysis, header, length, ref cursor);
        return true;
    }

    private RelayResult WaitForNameOrReject(ReadOnlySpan<byte> body) =>
        body.Length < StatementHeader.MaxLength
            ? RelayResult.NeedInput
            : OnViolation(CloseReason.StatementNameTooLong.Format(StatementHeader.MaxLength >> 10));

    /// <summary>Begins to collect a message that is longer than the input holds.</summary>
    private RelayResult BeginLongMessage(FrontendCode type, ReadOnlySpan<byte> body, int length, ref RelayCursor cursor)
    {
        if (length > StatementLimits.MaxLength)
            return OnViolation(StatementLimits.TooLongMessage);
        _longMessage = new LongMessage(type, length - 4);
        _longMessage.Add(body);
        cursor.Drop(cursor.Remaining.Length);
        return RelayResult.Accepted;
    }

    /// <summary>Gets the server ready for a query with DEALLOCATE. False if the query has to wait.</summary>
    private static bool TryPrepareDeallocation(
        ServerConnection server,
        StatementRelay statements,
        byte[][] names,
        ref RelayCursor cursor,
        ref RelayResult result
    )
    {
        if (server.Replies.IsIgnoringRequests)
            return true;

        cursor.Flush();
        if (statements.GetDependencies(server).DeferIfDependent(names))
            result = RelayResult.NeedResponses;
        else
            statements.PrepareDeallocation(server, names);
        return result == RelayResult.Accepted;
    }

    /// <summary>Drops the message, so that the server receives nothing of it.</summary>
    private RelayResult SkipMessage(int length, ref RelayCursor cursor)
    {
        cursor.Drop(BeginStreaming(cursor.Remaining, length, forwardsRest: false));
        return RelayResult.Accepted;
    }

    /// <summary>
    /// The number of bytes of the message that have arrived. If more will follow, the scanner is set to stream them.
    /// </summary>
    private int BeginStreaming(ReadOnlySpan<byte> rest, int length, bool forwardsRest)
    {
        if (length < rest.Length)
            return length + 1;
        _scanner.Next(rest, out var consumed);
        _scanner.Next(rest[consumed..], out _);
        _isForwarding = forwardsRest;
        return rest.Length;
    }

    /// <summary>
    /// Sends the message with the server's name for its statement, drops it, or leaves it to be sent as it is.
    /// </summary>
    private RelayResult HandleStatement(
        ServerConnection server,
        StatementRelay statements,
        in SqlAnalysis analysis,
        scoped in StatementHeader header,
        int length,
        ref RelayCursor cursor
    )
    {
        var rest = cursor.Remaining;
        var (type, isComplete) = ((FrontendCode)rest[0], length < rest.Length);
        var body = rest[MessageScanner.HeaderSize..(isComplete ? length + 1 : rest.Length)];
        var afterName = body[header.NameEnd..];
        cursor.Flush();
        if (type == FrontendCode.Parse && statements.TryRejectParse(server, !header.Name.IsEmpty, afterName, analysis))
            return SkipMessage(length, ref cursor);
        if (type == FrontendCode.Parse && !header.Name.IsEmpty && statements.IsFull)
            return OnViolation(StatementLimits.MemoryExceededReason);
        var following = rest[(MessageScanner.HeaderSize + body.Length)..];
        if (statements.GetDependencies(server).DeferIfDependent(type, header.Name, afterName, following))
            return RelayResult.NeedResponses;
        if (statements.GetDependencies(server).HasShapeChanged(type, header.Name))
        {
            var statement = statements.ClientStatements.Find(header.Name);
            RejectedRequest.SendBind(server, StatementErrors.ResultTypeChanged, type, statement);
            return SkipMessage(length, ref cursor);
        }

        if (type == FrontendCode.Bind && statements.TryRejectBind(server, header.Name))
            return SkipMessage(length, ref cursor);

        var shouldDrop = false;
        ReadOnlySpan<byte> serverName = default;
        switch (type)
        {
            case FrontendCode.Parse when !header.Name.IsEmpty:
                statements.HandleParse(server, header.Name, afterName);
                shouldDrop = true;
                break;
            case FrontendCode.Parse:
                statements.OnUnnamedParse(server, afterName, isComplete, analysis);
                break;
            case FrontendCode.Close:
                shouldDrop = !statements.HandleClose(server, header.Name);
                break;
            case FrontendCode.Bind:
                serverName = statements.HandleBindOrDescribe(
                    server,
                    RequestKind.Bind,
                    header.Name,
                    isComplete ? body : default
                );
                break;
            default:
                serverName = statements.HandleBindOrDescribe(server, RequestKind.Describe, header.Name);
                break;
        }

        var replacedLength = serverName.IsEmpty
            ? 0
            : MessageScanner.HeaderSize + header.WriteRenamed(server.Connection!, type, length, body, serverName);
        var arrivedLength = BeginStreaming(rest, length, forwardsRest: true);
        var droppedLength = shouldDrop ? arrivedLength : replacedLength;
        cursor.Drop(droppedLength);
        cursor.Forward(arrivedLength - droppedLength);
        return RelayResult.Accepted;
    }
}
