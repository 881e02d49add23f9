using System.Globalization;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The shape of a statement: its text without values, comments and differences in writing, so that all calls of one
/// statement have the same. A constant, a parameter, and a list of them become one <c>?</c>. What follows on something
/// that may be read in two ways is left out, so that no part of a value is taken for SQL. Takes any input, in one pass,
/// and allocates nothing.
/// </summary>
internal ref struct StatementShape
{
    /// <summary>Limit of a shape that is kept, in bytes.</summary>
    internal const int Longest = 1000;

    /// <summary>Limit of the part of a text that is read for such a shape, in bytes.</summary>
    private const int LongestRead = 4096;

    private readonly Span<byte> _output;
    private int _length;

    private StatementShape(Span<byte> output) => _output = output;

    /// <summary>Stands for the rest of a shape that is not whole.</summary>
    private static ReadOnlySpan<byte> Rest => "..."u8;

    /// <summary>Writes the shape; one that is too long for the output ends with three dots.</summary>
    internal static ReadOnlySpan<byte> Write(ReadOnlySpan<byte> sql, Span<byte> output) =>
        Write(sql, output, isCut: false);

    /// <summary>Writes the shape of a text of any length, of which only the beginning is read.</summary>
    internal static ReadOnlySpan<byte> WriteBeginning(ReadOnlySpan<byte> sql, Span<byte> output)
    {
        var isCut = sql.Length > LongestRead;
        return Write(isCut ? sql[..LongestRead] : sql, output, isCut);
    }

    private static ReadOnlySpan<byte> Write(ReadOnlySpan<byte> sql, Span<byte> output, bool isCut)
    {
        StatementShape shape = new(output[..^Rest.Length]);
        var isWhole = shape.Write(sql);
        var length = shape._length;
        if (isWhole && !isCut)
            return output[..length];
        // The end of a list depends on where its text was cut.
        if (isWhole)
            length = output[..length].TrimEnd(" ,(?)"u8).Length;
        Rest.CopyTo(output[length..]);
        return output[..(length + Rest.Length)];
    }

    /// <summary>As text for people: nothing in it can end a line or change how the rest is shown.</summary>
    internal static string ToText(ReadOnlySpan<byte> shape) =>
        shape.ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? string.Concat(Encoding.UTF8.GetString(shape).Select(c => IsPlain(c) ? c : '\uFFFD'))
            : Encoding.ASCII.GetString(shape);

    private static bool IsPlain(char c) =>
        !char.IsControl(c)
        && char.GetUnicodeCategory(c)
            is not (UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);

    private bool Write(ReadOnlySpan<byte> sql)
    {
        SqlReader reader = new(sql);
        var end = 0;
        var (isOpen, isFirst, alters, sets, isValue) = (false, true, false, false, false);
        while (reader.Read())
        {
            // The rest of a number, which the reader takes apart.
            if (reader.Start < end)
                continue;
            if (isOpen && !Symbol((byte)';', isApart: false))
                return false;
            isOpen = reader.Kind == SqlTokenKind.Semicolon;
            var isApart = reader.Start > end;
            end = reader.Next;
            var isTaken = reader.Kind switch
            {
                SqlTokenKind.Semicolon => true,
                SqlTokenKind.Word or SqlTokenKind.QuotedWord or SqlTokenKind.EscapedWord when isValue => Value(),
                SqlTokenKind.Word => Space() && Lower(reader.Token),
                SqlTokenKind.QuotedWord or SqlTokenKind.EscapedWord => Space()
                    && Add("\""u8)
                    && Add(reader.Token)
                    && Add("\""u8),
                SqlTokenKind.Symbol or SqlTokenKind.Number or SqlTokenKind.Parameter => Other(
                    sql,
                    reader.Start,
                    isApart,
                    ref end
                ),
                _ => Value() && EndsByAnyRules(sql[reader.Start..end]),
            };
            if (!isTaken)
                return false;

            // The value of a SET may be written like a name, also in ALTER ROLE and its like.
            alters = isFirst ? reader.Is("alter"u8) : alters;
            sets = !isOpen && (sets || ((isFirst || alters) && reader.Is("set"u8)));
            isValue = sets && (isValue || reader.IsSymbol('=') || reader.Is("to"u8));
            isFirst = isOpen;
        }

        return true;
    }

    /// <summary>The string ends at the same place in every session, whatever its encoding and its escapes.</summary>
    private static bool EndsByAnyRules(ReadOnlySpan<byte> text)
    {
        if (!text.Contains((byte)'\\'))
            return true;

        const SqlRules japanese = SqlRules.TwoBytes | SqlRules.ShiftJis;
        foreach (var encoding in (ReadOnlySpan<SqlRules>)[SqlRules.Standard, SqlRules.TwoBytes, japanese])
        {
            SqlReader one = new(text, encoding);
            SqlReader other = new(text, encoding | SqlRules.Backslashes);
            if (
                !one.Read()
                || !other.Read()
                || one.IsBroken
                || other.IsBroken
                || Math.Min(one.Next, other.Next) < text.Length
            )
                return false;
        }

        return true;
    }

    private bool Other(ReadOnlySpan<byte> sql, int start, bool isApart, ref int end)
    {
        var rest = sql[start..];
        var isParameter = rest is [(byte)'$', >= (byte)'0' and <= (byte)'9', ..];
        if (isParameter || BeginsNumber(rest) || rest[0] == (byte)'?')
        {
            end = start + (rest[0] == (byte)'?' ? 1 : NumberEnd(rest));
            return Value();
        }

        // A quote that nothing ends: what follows may be anything.
        if (rest[0] == (byte)'"')
            return false;
        if (rest[0] is (byte)'-' or (byte)'+' && BeginsNumber(rest[1..]) && !IsAfterValue)
            return true;
        return Symbol(rest[0], isApart);
    }

    private static bool BeginsNumber(ReadOnlySpan<byte> rest) =>
        rest is [>= (byte)'0' and <= (byte)'9', ..] or [(byte)'.', >= (byte)'0' and <= (byte)'9', ..];

    /// <summary>Digits of any form: <c>1.5e-3</c>, <c>0x1F</c>, <c>1_000</c>; and what is written on to them.</summary>
    private static int NumberEnd(ReadOnlySpan<byte> rest)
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

    private bool Value()
    {
        // One of a list stands for all.
        if (EndsWith("?,"u8))
        {
            _length--;
            return true;
        }

        return Space() && Add("?"u8);
    }

    private bool Symbol(byte symbol, bool isApart)
    {
        var last = _length == 0 ? default : _output[_length - 1];
        var isSpaced = symbol switch
        {
            (byte)')' or (byte)']' or (byte)',' or (byte)'.' or (byte)':' or (byte)';' => false,
            (byte)'(' or (byte)'[' => isApart || last == (byte)',',
            _ => isApart || IsAfterValue,
        };
        if ((isSpaced && !Space()) || !Add([symbol]))
            return false;
        // One row of a list stands for all.
        if (symbol == (byte)')' && EndsWith("(?), (?)"u8))
            _length -= ", (?)".Length;
        return true;
    }

    /// <summary>Parts what follows from what was written, where that is usual.</summary>
    private bool Space() => _length == 0 || "([.:"u8.Contains(_output[_length - 1]) || Add(" "u8);

    private readonly bool EndsWith(scoped ReadOnlySpan<byte> text) => _output[.._length].EndsWith(text);

    private bool Lower(scoped ReadOnlySpan<byte> word)
    {
        if (!Add(word))
            return false;
        foreach (ref var letter in _output[(_length - word.Length).._length])
        {
            if (letter is >= (byte)'A' and <= (byte)'Z')
                letter |= 0x20;
        }

        return true;
    }

    private bool Add(scoped ReadOnlySpan<byte> bytes)
    {
        if (!bytes.TryCopyTo(_output[_length..]))
            return false;
        _length += bytes.Length;
        return true;
    }
}
