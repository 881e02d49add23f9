using System.Buffers.Binary;

namespace Dcp.Wire;

/// <summary>
/// Reads the fields of a body. Every method checks the bounds, and returns false instead of throwing.
/// </summary>
internal ref struct WireReader(ReadOnlySpan<byte> body)
{
    private ReadOnlySpan<byte> _rest = body;

    public readonly bool AtEnd => _rest.IsEmpty;

    public readonly ReadOnlySpan<byte> Rest => _rest;

    public bool TryReadByte(out byte value)
    {
        if (_rest.IsEmpty)
        {
            value = 0;
            return false;
        }
        value = _rest[0];
        _rest = _rest[1..];
        return true;
    }

    public bool TryReadInt16(out short value)
    {
        if (!BinaryPrimitives.TryReadInt16BigEndian(_rest, out value))
            return false;
        _rest = _rest[2..];
        return true;
    }

    /// <summary>Reads a count, unsigned as in PostgreSQL, so that 65,535 parameters are possible.</summary>
    public bool TryReadCount(out int value)
    {
        var isRead = TryReadInt16(out var raw);
        value = (ushort)raw;
        return isRead;
    }

    public bool TryReadInt32(out int value)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(_rest, out value))
            return false;
        _rest = _rest[4..];
        return true;
    }

    public bool TryReadBytes(int length, out ReadOnlySpan<byte> value)
    {
        if (length < 0 || length > _rest.Length)
        {
            value = default;
            return false;
        }
        value = _rest[..length];
        _rest = _rest[length..];
        return true;
    }

    /// <summary>Reads a string, without its terminator.</summary>
    public bool TryReadCString(out ReadOnlySpan<byte> value)
    {
        var length = _rest.IndexOf((byte)0);
        if (length < 0)
        {
            value = default;
            return false;
        }
        value = _rest[..length];
        _rest = _rest[(length + 1)..];
        return true;
    }

    /// <summary>Reads a list of 16-bit format codes.</summary>
    public bool TryReadFormats(out FormatList formats)
    {
        formats = default;
        if (!TryReadCount(out var count) || !TryReadBytes(count * 2, out var raw))
            return false;
        formats = new(raw);
        return true;
    }

    /// <summary>Reads a list of values with their lengths.</summary>
    public bool TryReadValues(out WireValues values)
    {
        values = default;
        if (!TryReadCount(out var count))
            return false;
        var start = _rest;
        for (var i = 0; i < count; i++)
        {
            if (!TryReadValue(out _))
                return false;
        }
        values = new(start[..^_rest.Length], count);
        return true;
    }

    public bool TryReadValue(out WireValue value)
    {
        value = default;
        if (!TryReadInt32(out var length))
            return false;
        if (length == -1)
        {
            value = WireValue.Null;
            return true;
        }
        if (!TryReadBytes(length, out var bytes))
            return false;
        value = new(bytes);
        return true;
    }
}
