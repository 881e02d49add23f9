using System.Buffers.Binary;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A request of the extended protocol as drivers usually send it: an unnamed Parse or none, then Bind, perhaps
/// Describe, Execute and Sync, all for the unnamed portal.
/// </summary>
internal readonly ref struct SingleStatementBatch
{
    /// <summary>The part of Parse's body after its empty name; empty if there is no Parse.</summary>
    internal ReadOnlySpan<byte> ParseBody { get; private init; }

    /// <summary>The body of the Bind.</summary>
    internal ReadOnlySpan<byte> BindBody { get; private init; }

    /// <summary>The name of the statement.</summary>
    internal ReadOnlySpan<byte> Name { get; private init; }

    internal bool HasDescribe { get; private init; }

    /// <summary>The number of bytes in all messages.</summary>
    internal int Length { get; private init; }

    private static ReadOnlySpan<byte> Describe => [(byte)FrontendCode.Describe, 0, 0, 0, 6, (byte)ObjectKind.Portal, 0];

    /// <summary>Execute without its limit of rows, which four bytes follow.</summary>
    private static ReadOnlySpan<byte> Execute => [(byte)FrontendCode.Execute, 0, 0, 0, 9, 0];

    private static ReadOnlySpan<byte> Sync => [(byte)FrontendCode.Sync, 0, 0, 0, 4];

    /// <summary>Reads the beginning of a client's input. False if it is anything else, or incomplete.</summary>
    /// <param name="maxLength">The maximum length of a message, as in its header.</param>
    internal static bool TryRead(ReadOnlySpan<byte> input, int maxLength, out SingleStatementBatch request)
    {
        request = default;
        var rest = input;
        var parse = ReadBody(ref rest, FrontendCode.Parse, maxLength);
        var bind = ReadBody(ref rest, FrontendCode.Bind, maxLength);
        if (
            bind is not [0, .. var afterPortal]
            || parse is [not 0, ..] or [_]
            || afterPortal.IndexOf((byte)0) is not (>= 0 and var nameLength)
        )
            return false;

        var hasDescribe = rest.StartsWith(Describe);
        rest = hasDescribe ? rest[Describe.Length..] : rest;
        var syncOffset = Execute.Length + sizeof(int);
        if (
            (nameLength > 0 && !parse.IsEmpty)
            || rest.Length < syncOffset
            || !rest.StartsWith(Execute)
            || !rest[syncOffset..].StartsWith(Sync)
        )
            return false;

        request = new SingleStatementBatch
        {
            ParseBody = parse.IsEmpty ? default : parse[1..],
            BindBody = bind,
            Name = afterPortal[..nameLength],
            HasDescribe = hasDescribe,
            Length = input.Length - rest.Length + syncOffset + Sync.Length,
        };
        return true;
    }

    /// <summary>
    /// The body of the next message, which is then skipped; empty if it is another or incomplete.
    /// </summary>
    internal static ReadOnlySpan<byte> ReadBody(scoped ref ReadOnlySpan<byte> input, FrontendCode type, int maxLength)
    {
        if (input.Length <= MessageScanner.HeaderSize || input[0] != (byte)type)
            return default;

        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        if (length <= 4 || length >= input.Length || length > maxLength)
            return default;

        var body = input[MessageScanner.HeaderSize..(length + 1)];
        input = input[(length + 1)..];
        return body;
    }
}
