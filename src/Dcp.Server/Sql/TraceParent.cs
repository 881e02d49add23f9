using System.Globalization;

namespace Dcp.Server.Sql;

/// <summary>
/// The span of an application that a statement belongs to, from a comment in the statement's text:
/// <c>/*traceparent='00-TRACE-SPAN-01'*/</c> (sqlcommenter, W3C Trace Context).
/// </summary>
/// <param name="IsSampled">The application records this trace.</param>
internal readonly record struct TraceParent(UInt128 TraceId, ulong SpanId, bool IsSampled)
{
    /// <summary>Length of <c>00-TRACE-SPAN-01</c>.</summary>
    private const int Length = 55;

    private const int RandomBits = 56;

    /// <summary>The text names a span.</summary>
    internal bool IsPresent => SpanId != 0;

    private static ReadOnlySpan<byte> CommentKey => "traceparent="u8;

    /// <summary>
    /// A number from 0 to 1 that is the same for all statements of a trace. The last 56 bits of its id are random.
    /// </summary>
    internal double SamplingValue => (double)((ulong)TraceId & ((1UL << RandomBits) - 1)) / (1UL << RandomBits);

    /// <summary>Reads the comment at the end or at the beginning of a text.</summary>
    internal static TraceParent Parse(ReadOnlySpan<byte> sql)
    {
        if (sql.IndexOf((byte)0) is >= 0 and var end)
            sql = sql[..end];
        sql = sql.Trim("; \t\r\n"u8);
        if (
            sql.EndsWith("*/"u8)
            && sql.LastIndexOf("/*"u8) is >= 0 and var commentStart
            && ParseComment(sql[commentStart..]) is { IsPresent: true } traceParent
        )
            return traceParent;
        return sql.StartsWith("/*"u8) && sql.IndexOf("*/"u8) is >= 0 and var commentEnd
            ? ParseComment(sql[..commentEnd])
            : default;
    }

    private static TraceParent ParseComment(ReadOnlySpan<byte> comment)
    {
        if (comment.IndexOf(CommentKey) is not (>= 0 and var at))
            return default;
        var value = comment[(at + CommentKey.Length)..].TrimStart((byte)'\'');
        // Versions after 00 begin in the same way.
        if (
            value.Length < Length
            || value[2] != (byte)'-'
            || value[35] != (byte)'-'
            || value[52] != (byte)'-'
            || !UInt128.TryParse(value[3..35], NumberStyles.AllowHexSpecifier, null, out var traceId)
            || !ulong.TryParse(value[36..52], NumberStyles.AllowHexSpecifier, null, out var spanId)
            || !byte.TryParse(value[53..Length], NumberStyles.AllowHexSpecifier, null, out var flags)
            || traceId == 0
            || spanId == 0
        )
            return default;
        return new TraceParent(traceId, spanId, (flags & 1) != 0);
    }
}
