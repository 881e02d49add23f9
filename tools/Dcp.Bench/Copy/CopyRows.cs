using System.Buffers.Binary;

namespace Dcp.Bench.Copy;

/// <summary>
/// Rows of 1,000 bytes with one text column, in COPY's binary format (see "Binary Format" in PostgreSQL's documentation
/// of COPY).
/// </summary>
internal static class CopyRows
{
    internal const int TextBytes = RowBytes - sizeof(short) - sizeof(int);
    internal const int RowBytes = 1000;
    internal const int RowsPerMegabyte = 1000;

    /// <summary>Signature, no flags, no extension.</summary>
    internal static readonly byte[] Header = [.. "PGCOPY\n"u8, 0xff, .. "\r\n\0"u8, 0, 0, 0, 0, 0, 0, 0, 0];

    /// <summary>A field count of -1 marks the end.</summary>
    internal static readonly byte[] Trailer = [0xff, 0xff];

    internal static byte[] CreateMegabyte()
    {
        var rows = new byte[RowsPerMegabyte * RowBytes];
        for (var row = 0; row < rows.Length; row += RowBytes)
        {
            BinaryPrimitives.WriteInt16BigEndian(rows.AsSpan(row), 1);
            BinaryPrimitives.WriteInt32BigEndian(rows.AsSpan(row + sizeof(short)), TextBytes);
            rows.AsSpan(row + RowBytes - TextBytes, TextBytes).Fill((byte)'x');
        }

        return rows;
    }
}
