using System.Text;

namespace Dcp.Wire;

/// <summary>RowDescription: the columns of the rows that follow. Enumerate with <c>foreach</c>.</summary>
public readonly ref struct RowDescriptionMessage
{
    private readonly ReadOnlySpan<byte> _raw;

    private RowDescriptionMessage(ReadOnlySpan<byte> raw, int count)
    {
        _raw = raw;
        Count = count;
    }

    public int Count { get; }

    public static bool TryParse(ReadOnlySpan<byte> body, out RowDescriptionMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCount(out var count))
            return false;
        var raw = reader.Rest;
        for (var i = 0; i < count; i++)
        {
            if (!reader.TryReadCString(out _) || !reader.TryReadBytes(18, out _))
                return false;
        }
        if (!reader.AtEnd)
            return false;
        message = new(raw, count);
        return true;
    }

    public Enumerator GetEnumerator() => new(_raw);

    public ref struct Enumerator
    {
        private WireReader _reader;

        internal Enumerator(ReadOnlySpan<byte> raw)
        {
            _reader = new(raw);
            Current = default;
        }

        public FieldDescription Current { get; private set; }

        public bool MoveNext()
        {
            if (
                !_reader.TryReadCString(out var name)
                || !_reader.TryReadInt32(out var tableOid)
                || !_reader.TryReadInt16(out var column)
            )
                return false;
            if (!_reader.TryReadInt32(out var typeOid) || !_reader.TryReadInt16(out var size))
                return false;
            if (!_reader.TryReadInt32(out var modifier) || !_reader.TryReadInt16(out var format))
                return false;
            Current = new(Encoding.UTF8.GetString(name), typeOid, size, modifier, format, tableOid, column);
            return true;
        }
    }
}
