using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

internal enum GuardVerdict : byte
{
    /// <summary>More of the response has to arrive.</summary>
    Pending,

    /// <summary>The response is what the client would get alone, or the server is lost.</summary>
    Accepted,

    /// <summary>The guard has failed, or may have changed the response.</summary>
    Refused,
}

/// <summary>
/// Makes a follower's transaction read-only. Its read may run although its client has left, or runs it on another
/// server too, and only dcp's copy of the catalog says that it writes nothing.
/// </summary>
internal static class ReadOnlyGuard
{
    /// <summary>A response is held back up to this size, in bytes. A later write fails its client.</summary>
    private const int MaxHeldBytes = 32 * 1024;

    /// <summary>Outside of a block, LOCAL would cause a warning. The next transaction has its default anyway.</summary>
    internal static readonly Statement Statement = OwnCall.Define("read_only", "SET transaction_read_only=on");

    /// <summary>A Bind before a simple query would change now(), and PostgreSQL 18 would not commit.</summary>
    private static ReadOnlySpan<byte> TextPrefix => "SET LOCAL transaction_read_only=on;"u8;

    /// <summary>Writes a follower's request, and records nothing of it.</summary>
    /// <param name="isGuarded">False on a standby, which refuses all writes.</param>
    internal static void WriteRequest(ClientSession session, ServerConnection server, bool isGuarded)
    {
        var (request, output) = (session.PeekRequest(), server.Connection!);
        if (request.Shape == RequestShape.Query)
        {
            var prefix = isGuarded ? TextPrefix : default;
            Span<byte> header = [(byte)FrontendCode.Query, 0, 0, 0, 0];
            BinaryPrimitives.WriteInt32BigEndian(header[1..], request.Length - 1 + prefix.Length);
            output.Write(header);
            output.Write(prefix);
            output.Write(request.FirstBody);
            return;
        }

        if (isGuarded)
            WriteCall(server, Statement);
        var bound =
            request.FirstMessageType == FrontendCode.Bind
                ? session.TrackedStatements!.ClientStatements.Find(request.StatementName)!.Statement
                : null;
        request.WriteStatement(output, request.Input, bound?.ServerName);
    }

    /// <summary>Runs one of dcp's statements, whose replies the pipeline reads itself.</summary>
    internal static void WriteCall(ServerConnection server, Statement statement)
    {
        var output = server.Connection!;
        if (!server.Statements.TryTouch(statement))
        {
            FrontendMessages.WriteClose(output, ObjectKind.Statement, statement.ServerName);
            OwnMessages.WriteParse(output, statement.ServerName, statement.Body);
            server.Statements.Add(statement);
        }

        FrontendMessages.WriteBind(output, ""u8, statement.ServerName, OwnMessages.NoParameters);
        FrontendMessages.WriteExecute(output, ""u8);
    }

    /// <summary>Looks at the start of a guarded response, and consumes nothing.</summary>
    internal static GuardVerdict Inspect(ServerConnection server)
    {
        var input = server.Connection!.Input;
        MessageCursor messages = new(input[MeasureOwnReplies(input, out var isConfirmed)..]);
        while (messages.TryReadResponse(out var code, out var body))
        {
            // A notice may quote the text or a position in it.
            if (!isConfirmed || code == BackendCode.NoticeResponse || IsRefusedWrite(code, body))
                return FinalMessages.IsServerLost(server) ? GuardVerdict.Accepted : GuardVerdict.Refused;
            if (code == BackendCode.ReadyForQuery)
                return GuardVerdict.Accepted;
        }

        return FinalMessages.IsServerLost(server) ? GuardVerdict.Accepted
            : input.Length < MaxHeldBytes ? GuardVerdict.Pending
            : isConfirmed && messages.Remaining is not [(byte)'E' or (byte)'N', ..] ? GuardVerdict.Accepted
            : GuardVerdict.Refused;
    }

    /// <summary>Removes the guard's traces from an accepted response.</summary>
    /// <param name="isInText">The request is a simple query.</param>
    internal static void Remove(Connection connection, bool isInText)
    {
        connection.Consume(MeasureOwnReplies(connection.Input, out _));
        if (isInText && connection.Input is [(byte)BackendCode.ErrorResponse, ..])
            CorrectPosition(connection);
    }

    /// <summary>The length of the guard's replies at the start of the input.</summary>
    /// <param name="isConfirmed">They include its command tag.</param>
    private static int MeasureOwnReplies(ReadOnlySpan<byte> input, out bool isConfirmed)
    {
        var rest = input;
        while (rest is [(byte)'1' or (byte)'2' or (byte)'3', 0, 0, 0, 4, ..])
            rest = rest[MessageScanner.HeaderSize..];

        var tag = "C\0\0\0\u0008SET\0"u8;
        isConfirmed = rest.StartsWith(tag);
        return input.Length - rest.Length + (isConfirmed ? tag.Length : 0);
    }

    private static bool IsRefusedWrite(BackendCode code, ReadOnlySpan<byte> body) =>
        code == BackendCode.ErrorResponse && body.IndexOf("\0C25006\0"u8) >= 0;

    /// <summary>Only the analysis of a text gives an error a position, so such an error comes before any row.</summary>
    private static void CorrectPosition(Connection connection)
    {
        if (
            !new MessageCursor(connection.Input).TryReadResponse(out _, out var body)
            || !ErrorFields.TryParse(body, out var error)
            || !int.TryParse(error![ErrorFieldCode.Position], CultureInfo.InvariantCulture, out var position)
        )
            return;

        ArrayBufferWriter<byte> corrected = new();
        BackendMessages.WriteErrorResponse(corrected, EditedText.WithPosition(error, position - TextPrefix.Length));
        connection.Consume(MessageScanner.HeaderSize + body.Length);
        connection.PrependInput(corrected.WrittenSpan);
    }
}
