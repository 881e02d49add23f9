using System.Buffers.Binary;

namespace Dcp.Server.Sql;

/// <summary>
/// Scans SQL for read routing: finds routing hints in comments, and hashes texts without their values.
/// </summary>
internal static class ReadRoutingScan
{
    /// <summary>The six letters of SELECT in one number, and the bits that make letters lowercase.</summary>
    private const ulong SelectBytes = 0x73656c656374,
        CaseBits = 0x2020202020200000;

    /// <summary>The text begins with SELECT, without a comment or a space in front.</summary>
    internal static bool IsSelect(ReadOnlySpan<byte> sql) =>
        sql.Length >= sizeof(ulong)
        && ((BinaryPrimitives.ReadUInt64BigEndian(sql) | CaseBits) >> 16) == SelectBytes
        && !SqlLexer.IsWordPart(sql[6]);

    /// <summary>
    /// Removes comments at the beginning. A hint in them sets <paramref name="wantsStandby"/>: <c>/* dcp: primary
    /// */</c>, <c>/* dcp: standby */</c>; null if there is none.
    /// </summary>
    internal static ReadOnlySpan<byte> SkipLeadingComments(ReadOnlySpan<byte> sql, out bool? wantsStandby)
    {
        wantsStandby = null;
        SqlLexer lexer = new(sql);
        lexer.Read();
        var comments = sql[..lexer.TokenStart].Trim(" \t\r\n"u8);
        if (comments.StartsWith("/*"u8) && comments.IndexOf("dcp:"u8) is >= 0 and var at)
        {
            var word = comments[(at + 4)..].TrimStart((byte)' ');
            wantsStandby =
                word.StartsWith("standby"u8) ? true
                : word.StartsWith("primary"u8) ? false
                : null;
        }

        return sql[lexer.TokenStart..];
    }

    /// <summary>A hash that is equal for texts that only differ in their values.</summary>
    internal static ulong HashFingerprint(ReadOnlySpan<byte> sql)
    {
        var hash = 14695981039346656037;
        SqlLexer lexer = new(sql);
        while (lexer.Read())
        {
            if (lexer.Kind is SqlTokenKind.Number or SqlTokenKind.Parameter)
                continue;
            var isValue = lexer.Kind is SqlTokenKind.PlainString or SqlTokenKind.EncodedString;
            foreach (var letter in isValue ? "?"u8 : lexer.Token)
                hash = (hash ^ (uint)(letter | 0x20)) * 1099511628211;
            hash = (hash ^ ' ') * 1099511628211;
        }

        return hash;
    }
}
