using System.Buffers.Binary;
using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The names at the beginning of the body of Parse, Bind, Describe and Close. They can be read before the whole body
/// has arrived.
/// </summary>
internal readonly ref struct StatementHeader
{
    /// <summary>
    /// Longest names together, in bytes; longer ones are refused. This much of a message stays in a client's input
    /// until it is complete.
    /// </summary>
    internal const int MaxLength = 32 * 1024;

    /// <summary>The statement's name; empty for the unnamed one.</summary>
    internal ReadOnlySpan<byte> Name { get; private init; }

    /// <summary>Bytes of the body before the name, and up to the end of its terminator.</summary>
    internal int NameStart { get; private init; }

    internal int NameEnd => NameStart + Name.Length + 1;

    /// <summary>A Describe or Close of a portal, which dcp does not change.</summary>
    internal bool IsPortal { get; private init; }

    /// <summary>Messages of this type name a prepared statement.</summary>
    internal static bool AppliesTo(byte type) =>
        (FrontendCode)type is FrontendCode.Parse or FrontendCode.Bind or FrontendCode.Describe or FrontendCode.Close;

    /// <summary>The effect of a message of this type depends on its whole body.</summary>
    internal static bool NeedsBody(byte type) =>
        (FrontendCode)type is FrontendCode.Query or FrontendCode.Parse or FrontendCode.FunctionCall;

    /// <summary>
    /// The input ends within a message that fits in the buffer. dcp waits for the rest, so that the message's effect
    /// does not depend on how its bytes arrive.
    /// </summary>
    /// <param name="maxLength">The limit of a message. A longer one is refused at once.</param>
    internal static bool IsIncomplete(ReadOnlySpan<byte> input, int maxLength)
    {
        if (input.Length < MessageScanner.HeaderSize)
            return ClientRequest.CanBeginWith(input[0]);

        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        return length >= input.Length
            && length <= Math.Min(maxLength, MaxLength)
            && (AppliesTo(input[0]) || NeedsBody(input[0]) || input[0] == (byte)FrontendCode.Execute);
    }

    /// <summary>
    /// Reads the names from the part of the body that has arrived. False if there are none, or not enough has arrived.
    /// </summary>
    internal static bool TryRead(FrontendCode type, ReadOnlySpan<byte> body, out StatementHeader header)
    {
        header = default;
        var nameStart = 0;
        if (type == FrontendCode.Bind)
        {
            nameStart = FindNameEnd(body) + 1;
            if (nameStart == 0)
                return false;
        }
        else if (type is FrontendCode.Describe or FrontendCode.Close)
        {
            if (body.IsEmpty)
                return false;
            nameStart = 1;
        }

        var nameLength = FindNameEnd(body[nameStart..]);
        if (nameLength < 0)
            return false;
        header = new StatementHeader
        {
            Name = body.Slice(nameStart, nameLength),
            NameStart = nameStart,
            IsPortal = nameStart == 1 && type != FrontendCode.Bind && body[0] != (byte)ObjectKind.Statement,
        };
        return true;
    }

    /// <summary>Writes a whole message with this name for its statement.</summary>
    internal void Write(Connection output, FrontendCode type, ReadOnlySpan<byte> body, ReadOnlySpan<byte> name) =>
        output.Write(body[WriteRenamed(output, type, 4 + body.Length, body, name)..]);

    /// <summary>
    /// Writes a message up to the end of its statement's name, with this name instead. Returns the number of the body's
    /// bytes that this replaces.
    /// </summary>
    /// <param name="length">The length in the message's header.</param>
    internal int WriteRenamed(
        Connection output,
        FrontendCode type,
        int length,
        ReadOnlySpan<byte> body,
        ReadOnlySpan<byte> name
    )
    {
        Span<byte> header = stackalloc byte[MessageScanner.HeaderSize];
        header[0] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], length - Name.Length + name.Length);
        output.Write(header);
        output.Write(body[..NameStart]);
        output.Write(name);
        return NameEnd - 1;
    }

    /// <summary>Most names are empty, so that case needs no search.</summary>
    private static int FindNameEnd(ReadOnlySpan<byte> body) =>
        !body.IsEmpty && body[0] == 0 ? 0 : body.IndexOf((byte)0);
}
