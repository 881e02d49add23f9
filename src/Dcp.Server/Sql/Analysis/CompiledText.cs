using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.Server.Sql;

/// <summary>
/// The parts of a function's body that a backend interprets once, and then keeps in plans: those of PL/pgSQL, or those
/// into which it has inlined a function in SQL.
/// </summary>
/// <param name="HasTimeLiteral">A string may be a date or a time, whose value depends on the session.</param>
/// <param name="RowTypeKeys">The keys of the tables before %ROWTYPE, without PostgreSQL's own.</param>
internal sealed partial record CompiledText(bool HasTimeLiteral, ulong[] RowTypeKeys)
{
    internal static CompiledText None { get; } = new(false, []);

    internal static CompiledText Scan(ReadOnlySpan<byte> body)
    {
        var hasTimeLiteral = false;
        HashSet<ulong> rowTypeKeys = [];
        for (SqlLexer lexer = new(body, LexerRules.Standard); lexer.Read(); )
        {
            if (lexer.IsString)
                hasTimeLiteral = hasTimeLiteral || TimePattern().IsMatch(Encoding.Latin1.GetString(lexer.Token));
            else if (PrecedesRowType(lexer) && !SqlLexer.StartsWithIgnoreCase(lexer.Token, "pg_"u8))
                rowTypeKeys.Add(NameKey.From(lexer.Token));
        }

        return hasTimeLiteral || rowTypeKeys.Count > 0 ? new(hasTimeLiteral, [.. rowTypeKeys]) : None;
    }

    private static bool PrecedesRowType(SqlLexer lexer) =>
        lexer is { IsName: true, NextByte: (byte)'%' } && lexer.Read() && lexer.IsFollowedBy("rowtype"u8);

    /// <summary>A false match costs little, because plans are kept between clients with the same settings.</summary>
    [GeneratedRegex(
        @"\d[-/.]\w{1,9}[-/.]\d|\d:\d\d|^\W*(\d{8}|now|today|tomorrow|yesterday)"
            + @"|\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}[-, ]{1,3}\d",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex TimePattern();
}
