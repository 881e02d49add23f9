using System.Buffers.Binary;

namespace Dcp.Server.Sql;

/// <summary>
/// The parts of a text that matter for reads although they are no SQL: hints, and its likeness to others.
/// </summary>
internal static class ReadScan
{
    /// <summary>The six letters of SELECT in one number, and the bits that make letters small.</summary>
    private const ulong Select = 0x73656c656374,
        CaseBits = 0x2020202020200000;

    /// <summary>The text begins with SELECT, without a comment or a space in front.</summary>
    internal static bool IsSelect(ReadOnlySpan<byte> sql) =>
        sql.Length >= sizeof(ulong)
        && ((BinaryPrimitives.ReadUInt64BigEndian(sql) | CaseBits) >> 16) == Select
        && !SqlReader.IsWordPart(sql[6]);

    /// <summary>
    /// Removes comments at the beginning. A hint in them sets <paramref name="standby"/>: <c>/* dcp: primary */</c>,
    /// <c>/* dcp: standby */</c>; null if there is none.
    /// </summary>
    internal static ReadOnlySpan<byte> WithoutComments(ReadOnlySpan<byte> sql, out bool? standby)
    {
        standby = null;
        SqlReader reader = new(sql);
        reader.Read();
        var comments = sql[..reader.Start].Trim(" \t\r\n"u8);
        if (comments.StartsWith("/*"u8) && comments.IndexOf("dcp:"u8) is >= 0 and var at)
        {
            var word = comments[(at + 4)..].TrimStart((byte)' ');
            standby =
                word.StartsWith("standby"u8) ? true
                : word.StartsWith("primary"u8) ? false
                : null;
        }

        return sql[reader.Start..];
    }

    /// <summary>A hash that is equal for texts that only differ in their values.</summary>
    internal static ulong ShapeOf(ReadOnlySpan<byte> sql)
    {
        var hash = 14695981039346656037;
        SqlReader reader = new(sql);
        while (reader.Read())
        {
            if (reader.Kind is SqlTokenKind.Number or SqlTokenKind.Parameter)
                continue;
            var isValue = reader.Kind is SqlTokenKind.Text or SqlTokenKind.OtherText;
            foreach (var letter in isValue ? "?"u8 : reader.Token)
                hash = (hash ^ (uint)(letter | 0x20)) * 1099511628211;
            hash = (hash ^ ' ') * 1099511628211;
        }

        return hash;
    }
}
