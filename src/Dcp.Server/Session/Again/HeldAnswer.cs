using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The part of an answer that has arrived. It stays unread in the server's input while the request may have to run
/// again, so the client has received nothing of it.
/// </summary>
internal struct HeldAnswer
{
    /// <summary>Longest answer that is held, in bytes.</summary>
    internal const int Longest = 16 * 1024;

    /// <summary>The answer is complete, with nothing behind it.</summary>
    internal bool IsWhole { get; private set; }

    /// <summary>
    /// More of the answer can be awaited. False if it is too long, is part of a COPY or changes parameters.
    /// </summary>
    internal bool IsPartial { get; private set; }

    /// <summary>The answer contains more than confirmations and an error.</summary>
    internal bool HasResults { get; private set; }

    /// <summary>The answer contains a committed transaction, even if an error follows it.</summary>
    internal bool HasCommitted { get; private set; }

    internal ErrorFields? Error { get; private set; }

    /// <summary>The status after a complete answer.</summary>
    internal TransactionStatus Status { get; private set; }

    /// <summary>
    /// A hash of everything in a complete answer that the client can see. Replies to dcp's own questions, and messages
    /// that only confirm a preparation, are left out.
    /// </summary>
    internal byte[]? Hash { get; private set; }

    /// <param name="isQuery">The request is a Query, so the client itself asked for the row description.</param>
    /// <param name="hash">Calculates <see cref="Hash"/>; null if that is not needed.</param>
    /// <param name="withResults">Read on after the first result.</param>
    internal static HeldAnswer Read(
        ServerConnection server,
        bool isQuery,
        IncrementalHash? hash,
        bool withResults = true
    )
    {
        var input = server.Connection!.Input;
        HeldAnswer answer = default;
        if (input.Length > Longest)
            return answer;
        var (canHold, isOver) = (true, false);
        var at = 0;
        MessageScanner scanner = new(int.MaxValue);
        while (
            canHold && !isOver && (withResults || !answer.HasResults) && scanner.TryWhole(input[at..], out var length)
        )
        {
            var code = (BackendCode)scanner.Type;
            // The server reports what a prelude has changed, whether or not the request has failed.
            canHold =
                (code == BackendCode.ParameterStatus && server.OwesReports)
                || answer.Hold(code, input.Slice(at + MessageScanner.HeaderSize, scanner.BodyLength), isQuery, hash);
            isOver = code == BackendCode.ReadyForQuery;
            at += length;
        }

        answer.Hash = hash?.GetHashAndReset();
        answer.IsWhole = canHold && isOver && at == input.Length;
        answer.IsPartial = canHold && !isOver && server.Connection.IsAlive;
        return answer;
    }

    /// <summary>
    /// Consumes the whole answer, which is in the input, without sending it to the client. False if it does not match
    /// the requests.
    /// </summary>
    internal static bool Drop(ServerConnection server)
    {
        var input = server.Connection!.Input;
        for (var at = 0; at < input.Length; )
        {
            while (server.Replies.TryTakeMade(out _)) { }

            var code = (BackendCode)input[at];
            if (
                code == BackendCode.ParameterStatus
                && RetryRequest.TryNext(input[at..], out _, out var body, out _)
                && ParameterStatusMessage.TryParse(body, out var status)
            )
                server.Follow(Encoding.UTF8.GetString(status.Name), Encoding.UTF8.GetString(status.Value));

            var isFine =
                code == BackendCode.ReadyForQuery
                    ? server.Replies.Ready((TransactionStatus)input[at + MessageScanner.HeaderSize])
                    : server.Replies.Received(code);
            if (!isFine)
                break;
            at += BinaryPrimitives.ReadInt32BigEndian(input[(at + 1)..]) + 1;
        }

        server.Connection.Consume(input.Length);
        return server.Replies is { IsBusy: false, Doubtful: false };
    }

    /// <summary>False if the answer cannot be held.</summary>
    private bool Hold(BackendCode code, ReadOnlySpan<byte> body, bool isQuery, IncrementalHash? hash)
    {
        switch (code)
        {
            case BackendCode.ParseComplete
            or BackendCode.BindComplete
            or BackendCode.CloseComplete
            or BackendCode.NoData
            or BackendCode.ParameterDescription:
                return true;
            case BackendCode.RowDescription when !isQuery:
                return true;
            case BackendCode.RowDescription or BackendCode.NoticeResponse:
                break;
            case BackendCode.ErrorResponse when ErrorFields.TryParse(body, out var error):
                Error ??= error;
                break;
            case BackendCode.ReadyForQuery when body.Length == 1:
                Status = (TransactionStatus)body[0];
                break;
            case BackendCode.DataRow
            or BackendCode.CommandComplete
            or BackendCode.EmptyQueryResponse
            or BackendCode.PortalSuspended
            or BackendCode.FunctionCallResponse:
                HasResults = true;
                HasCommitted |= code == BackendCode.CommandComplete && CommandTag.Commits(body);
                break;
            default:
                HasResults = true;
                return false;
        }

        if (hash is null)
            return true;
        Span<byte> head = stackalloc byte[MessageScanner.HeaderSize];
        head[0] = (byte)code;
        BinaryPrimitives.WriteInt32BigEndian(head[1..], body.Length);
        hash.AppendData(head);
        hash.AppendData(body);
        return true;
    }
}
