using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Dcp.Server.Web.Exporters;

/// <summary>
/// Writes the parts of Protocol Buffers' format that metrics and spans need: varints, doubles, text and nested
/// messages.
/// </summary>
internal sealed class ProtobufWriter
{
    private const int Varint = 0;
    private const int Fixed64 = 1;
    private const int LengthDelimited = 2;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    internal ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    internal void Clear() => _bytes.ResetWrittenCount();

    internal void WriteUInt64(int field, ulong value)
    {
        WriteTag(field, Varint);
        WriteVarint(value);
    }

    /// <summary>Writes a signed number in zigzag format (<c>sint32</c>, <c>sint64</c>).</summary>
    internal void WriteSInt64(int field, long value) => WriteUInt64(field, ZigZag(value));

    internal void WriteDouble(int field, double value)
    {
        WriteTag(field, Fixed64);
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteDoubleLittleEndian(bytes, value);
        _bytes.Write(bytes);
    }

    /// <summary>Writes a <c>fixed64</c>.</summary>
    internal void WriteFixed64(int field, ulong value)
    {
        WriteTag(field, Fixed64);
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, value);
        _bytes.Write(bytes);
    }

    internal void WriteString(int field, string value)
    {
        WriteTag(field, LengthDelimited);
        WriteVarint((ulong)Encoding.UTF8.GetByteCount(value));
        Encoding.UTF8.GetBytes(value, _bytes);
    }

    internal void WriteBytes(int field, ReadOnlySpan<byte> value)
    {
        WriteTag(field, LengthDelimited);
        WriteVarint((ulong)value.Length);
        _bytes.Write(value);
    }

    internal void WriteMessage(int field, ProtobufWriter message) => WriteBytes(field, message.Written);

    /// <summary>Writes numbers in one field, in zigzag format.</summary>
    internal void WritePackedSigned(int field, IEnumerable<long> values)
    {
        ProtobufWriter packed = new();
        foreach (var value in values)
            packed.WriteVarint(ZigZag(value));
        WriteMessage(field, packed);
    }

    /// <summary>Writes unsigned numbers in one field.</summary>
    internal void WritePackedUnsigned(int field, IEnumerable<ulong> values)
    {
        ProtobufWriter packed = new();
        foreach (var value in values)
            packed.WriteVarint(value);
        WriteMessage(field, packed);
    }

    /// <summary>Writes a message after its length, which is the delimited format.</summary>
    internal void WriteDelimited(ProtobufWriter message)
    {
        WriteVarint((ulong)message.Written.Length);
        _bytes.Write(message.Written);
    }

    private static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    private void WriteTag(int field, int wireType) => WriteVarint((ulong)((field << 3) | wireType));

    private void WriteVarint(ulong value)
    {
        var bytes = _bytes.GetSpan(10);
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            bytes[length++] = (byte)(value | 0x80);
        bytes[length++] = (byte)value;
        _bytes.Advance(length);
    }
}
