using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// Messages with the name of a prepared statement. Only their beginning is needed; it stays in the client's input until
/// it is complete, and the rest is streamed. A Parse is needed as a whole, and so is a Bind whose parameters change
/// settings.
/// </content>
internal partial struct ClientRelay
{
    private enum Handling : byte
    {
        /// <summary>The message stays in the input, until more of it has arrived or the client has a server.</summary>
        Deferred,

        /// <summary>The message has been dealt with.</summary>
        Handled,

        /// <summary>The message is handled like any other.</summary>
        Default,
    }

    private static bool MayNameStatement(byte type) =>
        type == (byte)FrontendCode.Query || StatementHeader.AppliesTo(type);

    /// <summary>Handles a message for which <see cref="MayNameStatement"/> is true.</summary>
    private Handling HandleStatementMessage(
        ServerConnection? server,
        StatementRelay statements,
        RequestPlanner? planner,
        ref RelayCursor cursor,
        out RelayResult result
    )
    {
        result = RelayResult.NeedInput;
        var rest = cursor.Remaining;
        var isQuery = rest[0] == (byte)FrontendCode.Query;
        if (rest.Length < MessageScanner.HeaderSize)
            return Handling.Deferred;
        var length = BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
        if (length < 4 || length > maxLength)
            return Handling.Default;
        if (isQuery)
            return HandleDeallocate(server, statements, planner!, length, ref cursor, out result);
        var type = (FrontendCode)rest[0];
        var isComplete = length < rest.Length;
        var body = rest[MessageScanner.HeaderSize..(isComplete ? length + 1 : rest.Length)];
        if (!StatementHeader.TryRead(type, body, out var head))
            return isComplete ? Handling.Default : AwaitName(body, out result);

        // Data after the single name is an error, which the server reports.
        var hasTrailingData = type is FrontendCode.Describe or FrontendCode.Close && length - 4 != head.NameEnd;
        if (head.IsPortal || hasTrailingData || server is { Replies.IsIgnoringRequests: true })
            return Handling.Default;
        if (
            type == FrontendCode.Parse
            && !isComplete
            && LongMessage.ShouldBufferParse(head.Name, length, hasServer: server is not null)
        )
            return BeginLongMessage(type, body, length, ref cursor, out result);
        result = RelayResult.NeedServer;
        if (server is null)
            return Handling.Deferred;
        result = RelayResult.NeedInput;
        if (
            type == FrontendCode.Bind
            && !isComplete
            && LongMessage.ShouldBufferBind(statements.GetAnalysis(head.Name), length)
        )
            return BeginLongMessage(type, body, length, ref cursor, out result);
        var afterName = body[head.NameEnd..];
        cursor.Flush();
        var analysis = type == FrontendCode.Parse ? planner!.AnalyzeNext(isComplete ? afterName : default) : default;
        if (type == FrontendCode.Parse && statements.GetRejection(server, afterName, analysis) is { } rejection)
        {
            RejectedRequest.SendParse(server, rejection);
            return SkipMessage(length, ref cursor);
        }

        if (type == FrontendCode.Parse && !head.Name.IsEmpty && statements.IsFull)
            return Reject(StatementLimits.MemoryLimitMessage, out result);

        if (statements.MustAwaitResponses(server, type, head.Name, afterName))
        {
            result = RelayResult.NeedResponses;
            return Handling.Deferred;
        }

        if (statements.HasShapeChanged(server, type, head.Name))
        {
            RejectedRequest.SendBind(server, StatementErrors.ResultTypeChanged);
            return SkipMessage(length, ref cursor);
        }

        ForwardRenamed(server, statements, planner!, head, length, ref cursor);
        return Handling.Handled;
    }

    private Handling AwaitName(ReadOnlySpan<byte> body, out RelayResult result)
    {
        result = RelayResult.NeedInput;
        return body.Length < StatementHeader.MaxLength
            ? Handling.Deferred
            : Reject($"statement name is longer than {StatementHeader.MaxLength >> 10} kB", out result);
    }

    private Handling Reject(string violation, out RelayResult result)
    {
        result = Reject(violation);
        return Handling.Deferred;
    }

    /// <summary>Begins to collect a message that is longer than the input holds.</summary>
    private Handling BeginLongMessage(
        FrontendCode type,
        ReadOnlySpan<byte> body,
        int length,
        ref RelayCursor cursor,
        out RelayResult result
    )
    {
        result = RelayResult.NeedInput;
        if (length > StatementLimits.MaxLength)
            return Reject(StatementLimits.TooLongMessage, out result);
        _longMessage = new LongMessage(type, length - 4);
        _longMessage.Add(body);
        cursor.Drop(cursor.Remaining.Length);
        return Handling.Handled;
    }

    /// <summary>Handles a DEALLOCATE, because the server knows the statement by another name.</summary>
    private Handling HandleDeallocate(
        ServerConnection? server,
        StatementRelay statements,
        RequestPlanner planner,
        int length,
        ref RelayCursor cursor,
        out RelayResult result
    )
    {
        result = RelayResult.NeedInput;
        var rest = cursor.Remaining;
        if (server is null || length >= rest.Length || server.Replies.IsIgnoringRequests)
            return Handling.Default;
        var sql = rest[MessageScanner.HeaderSize..(length + 1)];
        if (planner.AnalyzeNext(sql).Details?.DeallocatedName is not { } name)
            return Handling.Default;
        cursor.Flush();
        if (statements.MustAwaitResponses(server, FrontendCode.Close, name, default))
        {
            result = RelayResult.NeedResponses;
            return Handling.Deferred;
        }

        return statements.TryDeallocate(server, name) ? SkipMessage(length, ref cursor) : Handling.Default;
    }

    /// <summary>Drops the message, so that the server receives nothing of it.</summary>
    private Handling SkipMessage(int length, ref RelayCursor cursor)
    {
        cursor.Drop(BeginStreaming(cursor.Remaining, length, forwardsRest: false));
        return Handling.Handled;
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
    private void ForwardRenamed(
        ServerConnection server,
        StatementRelay statements,
        RequestPlanner planner,
        in StatementHeader head,
        int length,
        ref RelayCursor cursor
    )
    {
        var rest = cursor.Remaining;
        var isComplete = length < rest.Length;
        var type = (FrontendCode)rest[0];
        var body = rest[MessageScanner.HeaderSize..(isComplete ? length + 1 : rest.Length)];
        planner.OnTrackedMessage(type, body);
        var shouldDrop = false;
        ReadOnlySpan<byte> name = default;
        switch (type)
        {
            case FrontendCode.Parse when !head.Name.IsEmpty:
                statements.HandleParse(server, head.Name, body[head.NameEnd..]);
                shouldDrop = true;
                break;
            case FrontendCode.Parse:
                shouldDrop = statements.HandleUnnamedParse(
                    server,
                    body[head.NameEnd..],
                    isComplete,
                    planner.AnalyzeNext(default)
                );
                break;
            case FrontendCode.Close:
                shouldDrop = !statements.HandleClose(server, head.Name);
                break;
            case FrontendCode.Bind:
                name = statements.HandleBindOrDescribe(server, Request.Bind, head.Name, isComplete ? body : default);
                break;
            default:
                name = statements.HandleBindOrDescribe(server, Request.Describe, head.Name);
                break;
        }

        var replaced = name.IsEmpty
            ? 0
            : MessageScanner.HeaderSize + head.WriteRenamed(server.Connection!, type, length, body, name);
        var arrived = BeginStreaming(rest, length, forwardsRest: true);
        var dropped = shouldDrop ? arrived : replaced;
        cursor.Drop(dropped);
        cursor.Forward(arrived - dropped);
    }
}
