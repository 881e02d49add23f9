namespace Dcp.Tests.Web;

/// <summary>Reads protobuf's wire format without a schema.</summary>
internal static class ProtobufReader
{
    internal sealed record Field(int Number, ulong Value, byte[] Bytes);

    internal static List<Field> Read(ReadOnlySpan<byte> bytes) =>
        [.. ReadRawFields(bytes).Select(field => new Field(field.Number, field.Value, field.Bytes))];

    internal static List<(int Number, int WireType, ulong Value, byte[] Bytes)> ReadRawFields(ReadOnlySpan<byte> bytes)
    {
        List<(int, int, ulong, byte[])> fields = [];
        while (!bytes.IsEmpty)
        {
            var tag = ReadVarint(ref bytes);
            var number = (int)(tag >> 3);
            var wireType = (int)(tag & 7);
            switch (wireType)
            {
                case 0:
                    fields.Add((number, wireType, ReadVarint(ref bytes), []));
                    break;
                case 1:
                    fields.Add((number, wireType, BitConverter.ToUInt64(bytes), bytes[..8].ToArray()));
                    bytes = bytes[8..];
                    break;
                case 2:
                    var length = (int)ReadVarint(ref bytes);
                    fields.Add((number, wireType, 0, bytes[..length].ToArray()));
                    bytes = bytes[length..];
                    break;
                default:
                    throw new InvalidDataException($"wire type {tag & 7}");
            }
        }

        return fields;
    }

    internal static List<byte[]> SplitDelimited(ReadOnlySpan<byte> bytes)
    {
        List<byte[]> messages = [];
        while (!bytes.IsEmpty)
        {
            var length = (int)ReadVarint(ref bytes);
            messages.Add(bytes[..length].ToArray());
            bytes = bytes[length..];
        }

        return messages;
    }

    internal static List<long> ReadPackedSigned(ReadOnlySpan<byte> bytes)
    {
        List<long> values = [];
        while (!bytes.IsEmpty)
            values.Add(DecodeZigZag(ReadVarint(ref bytes)));
        return values;
    }

    internal static List<ulong> ReadPackedUnsigned(ReadOnlySpan<byte> bytes)
    {
        List<ulong> values = [];
        while (!bytes.IsEmpty)
            values.Add(ReadVarint(ref bytes));
        return values;
    }

    internal static long DecodeZigZag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    private static ulong ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        ulong value = 0;
        for (var shift = 0; ; shift += 7)
        {
            var nextByte = bytes[0];
            bytes = bytes[1..];
            value |= (ulong)(nextByte & 0x7f) << shift;
            if (nextByte < 0x80)
                return value;
        }
    }
}
