using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

internal enum DropResult : byte
{
    NeedInput,
    Done,

    /// <summary>The server has to be closed.</summary>
    Failed,
}

/// <summary>Reads one response of a <see cref="ReadPipeline"/> that no client gets, up to its ReadyForQuery.</summary>
/// <param name="isSample">It answers the <see cref="ChangeDetector"/>, which gets its row.</param>
internal struct DroppedResponse(bool isSample)
{
    /// <summary>Beyond this many bytes, a new server is cheaper than the rest.</summary>
    private const int MaxBytes = 1024 * 1024;

    /// <summary>Longest message that is read whole, in bytes.</summary>
    private const int MaxBufferedLength = 16 * 1024;

    private int _bytesToSkip;
    private long _byteCount;

    /// <summary>The sample has raised a new doubt, or has failed.</summary>
    internal bool HasDoubt { get; private set; }

    internal DropResult Read(ServerConnection server)
    {
        var connection = server.Connection!;
        while (true)
        {
            var skippedCount = Math.Min(_bytesToSkip, connection.Input.Length);
            connection.Consume(skippedCount);
            _bytesToSkip -= skippedCount;
            var input = connection.Input;
            if (input.Length < MessageScanner.HeaderSize)
                break;

            var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]) - 4L;
            var bufferedLength = length is >= 0 and <= MaxBufferedLength ? (int)length : 0;
            if (input.Length < MessageScanner.HeaderSize + bufferedLength)
                break;

            var code = (BackendCode)input[0];
            _byteCount += MessageScanner.HeaderSize + length;
            if (
                length < 0
                || _byteCount > MaxBytes
                || !TryHandle(server, code, input.Slice(MessageScanner.HeaderSize, bufferedLength))
            )
                return DropResult.Failed;

            _bytesToSkip = MessageScanner.HeaderSize + (int)length;
            if (code != BackendCode.ReadyForQuery)
                continue;

            connection.Consume(_bytesToSkip);
            return DropResult.Done;
        }

        return connection.IsAlive ? DropResult.NeedInput : DropResult.Failed;
    }

    /// <summary>False if a plain read cannot have caused the message.</summary>
    private bool TryHandle(ServerConnection server, BackendCode code, ReadOnlySpan<byte> body)
    {
        // A leader has left before its settings were confirmed, and its followers rely on them.
        if (server.Replies.AwaitsPrepended)
            return code != BackendCode.ErrorResponse
                && ReplyReader.Receive(server, code, body).Kind is ReplyKind.Internal or ReplyKind.Ordinary;

        switch (code)
        {
            case BackendCode.ReadyForQuery:
                server.Replies.Reset();
                server.Statements.InvalidateUnnamed();
                if (isSample)
                    server.Detector.OnAnswered(error: null);
                return body is [(byte)TransactionStatus.Idle];
            case BackendCode.DataRow:
                HasDoubt |= isSample && server.Detector.OnRow(ChangeCounters.Parse(body));
                return true;
            case BackendCode.ParameterStatus:
                server.Residue.MarkDirty(DirtyState.Settings);
                return ReplyReader.ReceiveParameter(server, body) is not null;
            case BackendCode.ErrorResponse:
                // dcp's own statement may be the one that has failed.
                server.Statements.Invalidate(isSample ? ChangeCheck.Statement : FollowerGuard.Statement);
                HasDoubt |= isSample;
                return !FinalMessages.TryRecord(server, code, body);
            default:
                return code
                    is BackendCode.ParseComplete
                        or BackendCode.BindComplete
                        or BackendCode.CloseComplete
                        or BackendCode.RowDescription
                        or BackendCode.NoData
                        or BackendCode.CommandComplete
                        or BackendCode.NoticeResponse;
        }
    }
}
