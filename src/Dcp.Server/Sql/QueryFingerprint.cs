using Dcp.Server.Telemetry;

namespace Dcp.Server.Sql;

/// <summary>
/// The fingerprint of a statement: its text without values, comments and differences in writing, so that all calls of
/// one statement share it. A constant, a parameter, and a list of them become one <c>?</c>. Text after an ambiguous
/// token is left out, so that no part of a value is taken for SQL. Takes any input, in one pass, and allocates nothing.
/// </summary>
internal ref struct QueryFingerprint
{
    /// <summary>Limit of a fingerprint that is kept, in bytes.</summary>
    internal const int MaxLength = 1000;

    /// <summary>Limit of the part of a text that is read for such a fingerprint, in bytes.</summary>
    private const int MaxInputLength = 4096;

    private readonly Span<byte> _output;
    private int _length;

    private QueryFingerprint(Span<byte> output) => _output = output;

    /// <summary>Stands for the rest of a fingerprint that is not whole.</summary>
    private static ReadOnlySpan<byte> Ellipsis => "..."u8;

    /// <summary>Writes the fingerprint; one that is too long for the output ends with three dots.</summary>
    internal static ReadOnlySpan<byte> Write(ReadOnlySpan<byte> sql, Span<byte> output) =>
        Write(sql, output, isTruncated: false);

    /// <summary>Writes the fingerprint of a text of any length, of which only the beginning is read.</summary>
    internal static ReadOnlySpan<byte> WritePrefix(ReadOnlySpan<byte> sql, Span<byte> output)
    {
        var isTruncated = sql.Length > MaxInputLength;
        return Write(isTruncated ? sql[..MaxInputLength] : sql, output, isTruncated);
    }

    private static ReadOnlySpan<byte> Write(ReadOnlySpan<byte> sql, Span<byte> output, bool isTruncated)
    {
        QueryFingerprint fingerprint = new(output[..^Ellipsis.Length]);
        var isComplete = fingerprint.Write(sql);
        var length = fingerprint._length;
        if (isComplete && !isTruncated)
            return output[..length];
        // The end of a list depends on where its text was cut.
        if (isComplete)
            length = output[..length].TrimEnd(" ,(?)"u8).Length;
        Ellipsis.CopyTo(output[length..]);
        return output[..(length + Ellipsis.Length)];
    }

    /// <summary>As text for people: nothing in it can end a line or change how the rest is shown.</summary>
    internal static string ToText(ReadOnlySpan<byte> fingerprint) => Printable.Decode(fingerprint);

    private bool Write(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        var end = 0;
        var (hasPendingSemicolon, isFirstToken, isInAlter, isInSet, isSetValue) = (false, true, false, false, false);
        while (lexer.Read())
        {
            // The rest of a number, which the lexer splits into several tokens.
            if (lexer.TokenStart < end)
                continue;
            if (hasPendingSemicolon && !WriteSymbol((byte)';', hasSpaceBefore: false))
                return false;
            hasPendingSemicolon = lexer.Kind == SqlTokenKind.Semicolon;
            var hasSpaceBefore = lexer.TokenStart > end;
            end = lexer.TokenEnd;
            var isWritten = lexer.Kind switch
            {
                SqlTokenKind.Semicolon => true,
                SqlTokenKind.Word or SqlTokenKind.QuotedWord or SqlTokenKind.EscapedWord when isSetValue =>
                    WritePlaceholder(),
                SqlTokenKind.Word => WriteSpace() && WriteLowercase(lexer.Token),
                SqlTokenKind.QuotedWord or SqlTokenKind.EscapedWord => WriteSpace()
                    && TryAppend("\""u8)
                    && TryAppend(lexer.Token)
                    && TryAppend("\""u8),
                SqlTokenKind.Symbol or SqlTokenKind.Number or SqlTokenKind.Parameter => WriteSymbolOrNumber(
                    sql,
                    lexer.TokenStart,
                    hasSpaceBefore,
                    ref end
                ),
                _ => WritePlaceholder() && HasUnambiguousEnd(sql[lexer.TokenStart..end]),
            };
            if (!isWritten)
                return false;

            // The value of a SET may be written like a name, also in ALTER ROLE and similar statements.
            isInAlter = isFirstToken ? lexer.Is("alter"u8) : isInAlter;
            isInSet = !hasPendingSemicolon && (isInSet || ((isFirstToken || isInAlter) && lexer.Is("set"u8)));
            isSetValue = isInSet && (isSetValue || lexer.IsSymbol('=') || lexer.Is("to"u8));
            isFirstToken = hasPendingSemicolon;
        }

        return true;
    }

    /// <summary>The string ends at the same place in every session, whatever its encoding and its escapes.</summary>
    private static bool HasUnambiguousEnd(ReadOnlySpan<byte> text)
    {
        if (!text.Contains((byte)'\\'))
            return true;

        const LexerRules shiftJis = LexerRules.AsciiUnsafe | LexerRules.ShiftJis;
        foreach (var encoding in (ReadOnlySpan<LexerRules>)[LexerRules.Standard, LexerRules.AsciiUnsafe, shiftJis])
        {
            SqlLexer standardLexer = new(text, encoding);
            SqlLexer escapingLexer = new(text, encoding | LexerRules.BackslashEscapes);
            if (
                !standardLexer.Read()
                || !escapingLexer.Read()
                || standardLexer.IsUnterminated
                || escapingLexer.IsUnterminated
                || Math.Min(standardLexer.TokenEnd, escapingLexer.TokenEnd) < text.Length
            )
                return false;
        }

        return true;
    }

    private bool WriteSymbolOrNumber(ReadOnlySpan<byte> sql, int start, bool hasSpaceBefore, ref int end)
    {
        var rest = sql[start..];
        var isParameter = rest is [(byte)'$', >= (byte)'0' and <= (byte)'9', ..];
        if (isParameter || BeginsNumber(rest) || rest[0] == (byte)'?')
        {
            end = start + (rest[0] == (byte)'?' ? 1 : FindNumberEnd(rest));
            return WritePlaceholder();
        }

        // An unterminated quote: what follows may be anything.
        if (rest[0] == (byte)'"')
            return false;
        if (rest[0] is (byte)'-' or (byte)'+' && BeginsNumber(rest[1..]) && !IsAfterValue)
            return true;
        return WriteSymbol(rest[0], hasSpaceBefore);
    }

    private static bool BeginsNumber(ReadOnlySpan<byte> rest) =>
        rest is [>= (byte)'0' and <= (byte)'9', ..] or [(byte)'.', >= (byte)'0' and <= (byte)'9', ..];

    /// <summary>
    /// Digits of any form: <c>1.5e-3</c>, <c>0x1F</c>, <c>1_000</c>; and any letters attached to them.
    /// </summary>
    private static int FindNumberEnd(ReadOnlySpan<byte> rest)
    {
        var end = 1;
        while (end < rest.Length)
        {
            var next = rest[end];
            var isSign =
                next is (byte)'+' or (byte)'-'
                && (rest[end - 1] | 0x20) == (byte)'e'
                && BeginsNumber(rest[(end + 1)..]);
            if (!isSign && !char.IsAsciiLetterOrDigit((char)next) && next is not ((byte)'.' or (byte)'_' or (byte)'$'))
                break;
            end++;
        }

        return end;
    }

    /// <summary>The output ends with a value or a name, so a sign behind it is an operator.</summary>
    private readonly bool IsAfterValue =>
        _length > 0
        && _output[_length - 1] is var last
        && (char.IsAsciiLetterOrDigit((char)last) || last >= 0x80 || "?)]\"_$"u8.Contains(last));

    private bool WritePlaceholder()
    {
        // A list of values collapses to one placeholder.
        if (EndsWith("?,"u8))
        {
            _length--;
            return true;
        }

        return WriteSpace() && TryAppend("?"u8);
    }

    private bool WriteSymbol(byte symbol, bool hasSpaceBefore)
    {
        var last = _length == 0 ? default : _output[_length - 1];
        var needsSpace = symbol switch
        {
            (byte)')' or (byte)']' or (byte)',' or (byte)'.' or (byte)':' or (byte)';' => false,
            (byte)'(' or (byte)'[' => hasSpaceBefore || last == (byte)',',
            _ => hasSpaceBefore || IsAfterValue,
        };
        if ((needsSpace && !WriteSpace()) || !TryAppend([symbol]))
            return false;
        // A list of rows collapses to one row.
        if (symbol == (byte)')' && EndsWith("(?), (?)"u8))
            _length -= ", (?)".Length;
        return true;
    }

    /// <summary>Writes a space, except at the start and after an opening bracket, a dot or a colon.</summary>
    private bool WriteSpace() => _length == 0 || "([.:"u8.Contains(_output[_length - 1]) || TryAppend(" "u8);

    private readonly bool EndsWith(scoped ReadOnlySpan<byte> text) => _output[.._length].EndsWith(text);

    private bool WriteLowercase(scoped ReadOnlySpan<byte> word)
    {
        if (!TryAppend(word))
            return false;
        foreach (ref var letter in _output[(_length - word.Length).._length])
        {
            if (letter is >= (byte)'A' and <= (byte)'Z')
                letter |= 0x20;
        }

        return true;
    }

    private bool TryAppend(scoped ReadOnlySpan<byte> bytes)
    {
        if (!bytes.TryCopyTo(_output[_length..]))
            return false;
        _length += bytes.Length;
        return true;
    }
}
