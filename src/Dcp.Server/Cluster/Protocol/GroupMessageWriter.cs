using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Dcp.Server.Cluster.Protocol;

/// <summary>Writes numbers in network byte order, and texts and lists after their length.</summary>
internal sealed class GroupMessageWriter
{
    private readonly ArrayBufferWriter<byte> _output = new();

    internal byte[] ToArray() => _output.WrittenSpan.ToArray();

    internal void WriteByte(int value)
    {
        _output.GetSpan(1)[0] = (byte)value;
        _output.Advance(1);
    }

    internal void WriteBool(bool value) => WriteByte(value ? 1 : 0);

    internal void WriteInt32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(_output.GetSpan(sizeof(int)), value);
        _output.Advance(sizeof(int));
    }

    internal void WriteInt64(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(_output.GetSpan(sizeof(long)), value);
        _output.Advance(sizeof(long));
    }

    internal void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteInt32(bytes.Length);
        _output.Write(bytes);
    }

    internal void WriteString(string text) => WriteBytes(Encoding.UTF8.GetBytes(text));

    internal void WriteLimits(BudgetLimits limits)
    {
        WriteInt32(limits.Total);
        WriteInt32(limits.Guaranteed);
    }
}
