using System.Buffers.Binary;
using System.Text;

namespace Dcp.Server.Cluster.Protocol;

/// <summary>
/// Reads the values of a <see cref="GroupMessageWriter"/>. After an incomplete or invalid value, <see
/// cref="IsInvalid"/> is set and further values are empty.
/// </summary>
internal ref struct GroupMessageReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _remaining = bytes;

    internal bool IsInvalid { get; private set; }

    /// <summary>All values were read, and all were valid.</summary>
    internal readonly bool IsComplete => !IsInvalid && _remaining.IsEmpty;

    internal int ReadByte() => ReadSpan(1) is [var value] ? value : 0;

    internal bool ReadBool() => ReadByte() != 0;

    internal int ReadInt32() =>
        ReadSpan(sizeof(int)) is { Length: > 0 } part ? BinaryPrimitives.ReadInt32BigEndian(part) : 0;

    internal long ReadInt64() =>
        ReadSpan(sizeof(long)) is { Length: > 0 } part ? BinaryPrimitives.ReadInt64BigEndian(part) : 0;

    /// <summary>A number between 0 and <paramref name="max"/>.</summary>
    internal int ReadCount(int max = int.MaxValue)
    {
        var value = ReadInt32();
        if (value >= 0 && value <= max)
            return value;
        IsInvalid = true;
        return 0;
    }

    internal byte[] ReadBytes(int max) => ReadSpan(ReadCount(max)).ToArray();

    internal string ReadString(int max) => Encoding.UTF8.GetString(ReadSpan(ReadCount(max)));

    internal BudgetLimits ReadLimits() => new(ReadCount(), ReadCount());

    private ReadOnlySpan<byte> ReadSpan(int count)
    {
        if (IsInvalid || count > _remaining.Length)
        {
            IsInvalid = true;
            return [];
        }

        var part = _remaining[..count];
        _remaining = _remaining[count..];
        return part;
    }
}
