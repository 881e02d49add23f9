using System.Buffers.Binary;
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
/// Rolls a follower's transaction back if it has written. Its read may run although its client has left, or runs it on
/// another server too, and only dcp's copy of the catalog says that it writes nothing. The guard is a statement behind
/// the read, so stored code can neither notice it nor catch its error.
/// </summary>
internal static class FollowerGuard
{
    /// <summary>Only a transaction that has written has an ID. Any other divides NULL.</summary>
    internal const string Sql = "SELECT WHERE pg_catalog.int84div(pg_catalog.txid_current_if_assigned(),0) IS NOT NULL";

    /// <summary>A response is held back up to this size, in bytes. A longer one that writes fails its client.</summary>
    private const int MaxHeldBytes = 32 * 1024;

    internal static readonly Statement Statement = OwnCall.Define("guard", Sql);

    /// <summary>
    /// A simple query commits at its end, so the guard is a part of its text. The new line ends a comment.
    /// </summary>
    private static readonly byte[] s_textSuffix = WireText.GetBytes($"\n;{Sql}\0");

    private static ReadOnlySpan<byte> BindComplete => "2\0\0\0\u0004"u8;

    /// <summary>
    /// The guard may run, and would see every write to a table. One to a foreign table needs no ID. And a host on which
    /// the change detector is blind may not have PostgreSQL's own transactions.
    /// </summary>
    internal static bool IsReliableOn(ServerConnection server) =>
        server
            is {
                Pool: { Freshness.AllowsGuard: true, Database.Schema.Effects.HasForeignTables: false },
                Detector.IsBlind: false
            };

    /// <summary>Writes a follower's request, and records nothing of it.</summary>
    /// <param name="isGuarded">False on a standby, which refuses all writes.</param>
    internal static void WriteRequest(ClientSession session, ServerConnection server, bool isGuarded)
    {
        var (request, output) = (session.PeekRequest(), server.Connection!);
        if (request.Shape == RequestShape.Query)
        {
            var suffix = isGuarded ? s_textSuffix : "\0"u8;
            Span<byte> header = [(byte)FrontendCode.Query, 0, 0, 0, 0];
            BinaryPrimitives.WriteInt32BigEndian(header[1..], request.Length - 2 + suffix.Length);
            output.Write(header);
            output.Write(request.FirstBody[..^1]);
            output.Write(suffix);
            return;
        }

        // A guard that the server has lost must fail before any row is passed on.
        if (isGuarded)
            WriteBind(server, Statement, OwnMessages.InlineName);
        var bound =
            request.FirstMessageType == FrontendCode.Bind
                ? session.TrackedStatements!.ClientStatements.Find(request.StatementName)!.Statement
                : null;
        request.WriteStatement(output, request.Input[..^MessageScanner.HeaderSize], bound?.ServerName);
        if (isGuarded)
            FrontendMessages.WriteExecute(output, OwnMessages.InlineName);
        FrontendMessages.WriteSync(output);
    }

    /// <summary>Binds one of dcp's statements, whose replies the pipeline reads itself.</summary>
    internal static void WriteBind(ServerConnection server, Statement statement, ReadOnlySpan<byte> portal)
    {
        var output = server.Connection!;
        if (!server.Statements.TryTouch(statement))
        {
            FrontendMessages.WriteClose(output, ObjectKind.Statement, statement.ServerName);
            OwnMessages.WriteParse(output, statement.ServerName, statement.Body);
            server.Statements.Add(statement);
        }

        FrontendMessages.WriteBind(output, portal, statement.ServerName, OwnMessages.NoParameters);
    }

    /// <summary>Looks at a guarded response, and consumes nothing.</summary>
    /// <param name="isInText">The request is a simple query.</param>
    internal static GuardVerdict Inspect(ServerConnection server, bool isInText)
    {
        var input = server.Connection!.Input;
        MessageCursor messages = new(input[MeasureBindReplies(input)..]);
        var (isBound, hasCompleted) = (isInText || input[..^messages.Remaining.Length].EndsWith(BindComplete), false);
        while (messages.TryReadResponse(out var code, out var body))
        {
            // A notice may be the guard's, or quote it. The guard's Bind waits for a snapshot as the read would.
            var isOwn = code switch
            {
                BackendCode.NoticeResponse => false,
                BackendCode.ErrorResponse when !isBound => ErrorFields.HasSqlState(body, SqlState.QueryCanceled),
                BackendCode.ErrorResponse => !hasCompleted && !(isInText && MayQuoteEnd(body)),
                _ => isBound || code == BackendCode.ReadyForQuery,
            };
            if (!isOwn)
                return FinalMessages.IsServerLost(server) ? GuardVerdict.Accepted : GuardVerdict.Refused;
            if (code == BackendCode.ReadyForQuery)
                return GuardVerdict.Accepted;

            hasCompleted |= code == BackendCode.CommandComplete;
        }

        return FinalMessages.IsServerLost(server) ? GuardVerdict.Accepted
            : input.Length < MaxHeldBytes ? GuardVerdict.Pending
            : isBound && messages.Remaining is not [(byte)'E' or (byte)'N', ..] ? GuardVerdict.Accepted
            : GuardVerdict.Refused;
    }

    /// <summary>The length of the replies to the guard's Close, Parse and Bind at the start of a response.</summary>
    internal static int MeasureBindReplies(ReadOnlySpan<byte> input)
    {
        var rest = input;
        while (rest is [(byte)BackendCode.CloseComplete or (byte)BackendCode.ParseComplete, 0, 0, 0, 4, ..])
            rest = rest[MessageScanner.HeaderSize..];

        return input.Length - rest.Length + (rest.StartsWith(BindComplete) ? BindComplete.Length : 0);
    }

    /// <summary>The length of the result of a guard that has passed; 0 if the input begins otherwise.</summary>
    internal static int MeasureResult(ReadOnlySpan<byte> input)
    {
        var description = "T\0\0\0\u0006\0\0"u8;
        var tag = "C\0\0\0\rSELECT 0\0"u8;
        var offset = input.StartsWith(description) ? description.Length : 0;
        return input[offset..].StartsWith(tag) ? offset + tag.Length : 0;
    }

    /// <summary>An error of syntax or encoding names the next token or bytes, which may be the guard's.</summary>
    private static bool MayQuoteEnd(ReadOnlySpan<byte> error) =>
        ErrorFields.HasSqlState(error, SqlState.SyntaxError)
        || ErrorFields.HasSqlState(error, "22021")
        || ErrorFields.HasSqlState(error, "22P05");
}
