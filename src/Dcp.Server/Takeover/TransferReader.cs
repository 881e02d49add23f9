using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace Dcp.Server.Takeover;

/// <summary>Reads the values of a <see cref="TransferWriter"/>.</summary>
/// <remarks>Throws <see cref="InvalidDataException"/> if the bytes are invalid.</remarks>
internal ref struct TransferReader(ReadOnlySpan<byte> input)
{
    private const int MaxItems = 1_000_000;

    private ReadOnlySpan<byte> _remaining = input;

    internal readonly bool IsAtEnd => _remaining.IsEmpty;

    internal long ReadNumber()
    {
        if (!BinaryPrimitives.TryReadInt64BigEndian(_remaining, out var value))
            throw CreateMalformedError();
        _remaining = _remaining[sizeof(long)..];
        return value;
    }

    internal ReadOnlySpan<byte> ReadBytes()
    {
        var length = ReadNumber();
        if (length < 0 || length > _remaining.Length)
            throw CreateMalformedError();
        var value = _remaining[..(int)length];
        _remaining = _remaining[(int)length..];
        return value;
    }

    internal string? ReadOptionalText()
    {
        if (ReadNumber() == 0)
            return null;

        var bytes = ReadBytes();
        return bytes is [TransferWriter.Utf16Marker, ..]
            ? new string(MemoryMarshal.Cast<byte, char>(bytes[1..].ToArray()))
            : Encoding.UTF8.GetString(bytes);
    }

    internal string ReadText() => ReadOptionalText() ?? throw CreateMalformedError();

    internal int ReadCount()
    {
        var count = ReadNumber();
        return count is >= 0 and <= MaxItems ? (int)count : throw CreateMalformedError();
    }

    internal List<KeyValuePair<string, string>> ReadPairs()
    {
        List<KeyValuePair<string, string>> pairs = [];
        for (var remaining = ReadCount(); remaining > 0; remaining--)
            pairs.Add(new(ReadText(), ReadText()));
        return pairs;
    }

    internal static InvalidDataException CreateMalformedError() => new("received malformed data from the old process");
}
