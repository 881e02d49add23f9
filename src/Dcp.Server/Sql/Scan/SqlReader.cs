using System.Buffers.Text;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// Splits SQL into tokens as PostgreSQL does, and skips comments. The only code that knows where a string, a name or a
/// comment ends. Bytes as on the wire, up to the first zero. It allocates nothing and accepts any input.
/// </summary>
internal ref struct SqlReader(ReadOnlySpan<byte> sql, SqlRules rules = SqlRules.Standard)
{
    private readonly ReadOnlySpan<byte> _sql = sql;
    private int _at;

    /// <summary>A possible value ends directly before the present token.</summary>
    private bool _isValue;

    /// <summary>The way to decode the present <see cref="SqlTokenKind.OtherText"/>.</summary>
    private Coding _coding;

    private enum Coding : byte
    {
        Unreadable,
        Doubled,
        Escaped,
    }

    internal SqlTokenKind Kind { get; private set; }

    internal ReadOnlySpan<byte> Token { get; private set; }

    /// <summary>The beginning of the present token.</summary>
    internal int Start { get; private set; }

    /// <summary>The position after the present token.</summary>
    internal readonly int Next => _at;

    /// <summary>The text after the present token.</summary>
    internal readonly ReadOnlySpan<byte> Rest => _sql[_at..];

    /// <summary>A string or a name in quotes had no end, so the database refuses the whole text.</summary>
    internal bool IsBroken { get; private set; }

    /// <summary>
    /// The present token follows a value and a dot. <c>(7).f</c> is another way to write <c>f(7)</c>.
    /// </summary>
    internal bool IsByDot { get; private set; }

    internal readonly bool IsName => Kind is SqlTokenKind.Word or SqlTokenKind.QuotedWord;

    internal readonly bool IsText => Kind is SqlTokenKind.Text or SqlTokenKind.OtherText;

    /// <summary>The statement is over.</summary>
    internal readonly bool IsEnd => Kind is SqlTokenKind.Semicolon or SqlTokenKind.End;

    /// <summary>1 for an opening parenthesis or bracket, -1 for a closing one, otherwise 0.</summary>
    internal readonly int Nesting =>
        Kind != SqlTokenKind.Symbol ? 0
        : Token[0] is (byte)'(' or (byte)'[' ? 1
        : Token[0] is (byte)')' or (byte)']' ? -1
        : 0;

    /// <summary>The first byte of the next token; 0 at the end.</summary>
    internal readonly byte Peek => SkipBlank(_at) is var at && at < _sql.Length ? _sql[at] : default;

    /// <summary>The number of the present parameter; 0 if it has none that can be used.</summary>
    internal readonly int Parameter =>
        Kind == SqlTokenKind.Parameter && Utf8Parser.TryParse(Token[1..], out ushort number, out _) ? number : 0;

    /// <summary>The name in the present token, as PostgreSQL reads it.</summary>
    internal readonly string Name
    {
        get
        {
            var text = Encoding.UTF8.GetString(Token);
            if (Kind == SqlTokenKind.QuotedWord)
                return text.Replace("\"\"", "\"", StringComparison.Ordinal);

            return Ascii.IsValid(Token)
                ? text.ToLowerInvariant()
                : string.Concat(text.Select(letter => char.IsAscii(letter) ? char.ToLowerInvariant(letter) : letter));
        }
    }

    /// <summary>Moves to the next token. False at the end.</summary>
    internal bool Read()
    {
        var start = Start = _at = SkipBlank(_at);
        switch (At(start))
        {
            case 0:
                return Take(SqlTokenKind.End, start, start);
            case (byte)';':
                return Take(SqlTokenKind.Semicolon, start, start + 1);
            case (byte)'\'':
                return Quoted(start, (rules & SqlRules.Backslashes) != 0);
            case (byte)'"':
                return QuotedWord(start, SqlTokenKind.QuotedWord);
            case (byte)'$':
                return Dollar(start);
            case >= (byte)'0' and <= (byte)'9':
                return Take(SqlTokenKind.Number, start, NumberEnd(start));
            case var first when !IsWordStart(first):
                return Take(SqlTokenKind.Symbol, start, start + 1);
        }

        var end = WordEnd(start, withDollars: true);
        return (end == start + 1 && Prefixed(start)) || Take(SqlTokenKind.Word, start, end);
    }

    /// <summary>The present token is this keyword. It has to be given in lower case.</summary>
    internal readonly bool Is(ReadOnlySpan<byte> word) =>
        Kind == SqlTokenKind.Word && Token.Length == word.Length && Ascii.EqualsIgnoreCase(Token, word);

    /// <summary>The present token is this symbol.</summary>
    internal readonly bool IsSymbol(char symbol) => Kind == SqlTokenKind.Symbol && Token[0] == symbol;

    /// <summary>The present token names this function, table or similar. The name has to be in lower case.</summary>
    internal readonly bool Names(ReadOnlySpan<byte> name) =>
        Is(name) || (Kind == SqlTokenKind.QuotedWord && Token.SequenceEqual(name));

    /// <summary>Moves on if the present token is this keyword.</summary>
    internal bool Skip(scoped ReadOnlySpan<byte> word) => Is(word) && (Read() || true);

    /// <summary>Moves on if the present token is this symbol.</summary>
    internal bool Skip(char symbol) => IsSymbol(symbol) && (Read() || true);

    /// <summary>The next token is this keyword.</summary>
    internal readonly bool IsBefore(ReadOnlySpan<byte> word)
    {
        var next = this;
        return next.Read() && next.Is(word);
    }

    /// <summary>Moves to the end of the statement.</summary>
    internal void SkipStatement()
    {
        while (!IsEnd)
            Read();
    }

    /// <summary>Moves to the token that begins at this position, or to the next one.</summary>
    internal void MoveTo(int start)
    {
        _at = start;
        Read();
    }

    /// <summary>Reads a name with all its parts, and ends behind it. Null if there is none.</summary>
    internal string? ReadName()
    {
        if (!IsName)
            return null;

        var name = Name;
        StringBuilder? parts = null;
        while (Read() && IsSymbol('.'))
        {
            if (!Read() || !IsName)
                return null;

            (parts ??= new(name)).Append('.').Append(Name);
        }

        return parts?.ToString() ?? name;
    }

    /// <summary>The content of the present string. False for other tokens, and for escapes by number.</summary>
    internal readonly bool TryGetText(out ReadOnlySpan<byte> text)
    {
        text = Token;
        if (Kind != SqlTokenKind.OtherText || _coding == Coding.Unreadable)
            return Kind == SqlTokenKind.Text;

        var decoded = new byte[Token.Length];
        var length = 0;
        for (var i = 0; i < Token.Length; i++)
        {
            var letter = Token[i];
            if (LengthOf(letter) == 2 && i + 1 < Token.Length)
                (decoded[length++], letter) = (letter, Token[++i]);
            else if (letter == '\'')
                i++;
            else if (letter == '\\' && _coding == Coding.Escaped && (letter = Unescape(Token[++i])) == 0)
                return false;

            decoded[length++] = letter;
        }

        text = decoded.AsSpan(0, length);
        return true;
    }

    /// <summary>The text begins with these letters, in any case.</summary>
    internal static bool Begins(ReadOnlySpan<byte> text, ReadOnlySpan<byte> letters) =>
        text.Length >= letters.Length && Ascii.EqualsIgnoreCase(text[..letters.Length], letters);

    internal static bool IsWordStart(byte value) =>
        (value | 0x20) is >= (byte)'a' and <= (byte)'z' || value == (byte)'_' || value >= 0x80;

    internal static bool IsWordPart(byte value) => IsWordStart(value) || IsDigit(value) || value == (byte)'$';

    private static bool IsDigit(byte value) => value is >= (byte)'0' and <= (byte)'9';

    private static byte Unescape(byte letter) =>
        (char)letter switch
        {
            'n' => (byte)'\n',
            'r' => (byte)'\r',
            't' => (byte)'\t',
            '\\' or '\'' or '"' => letter,
            _ => 0,
        };

    private readonly byte At(int at) => (uint)at < (uint)_sql.Length ? _sql[at] : default;

    /// <summary>The number of bytes to skip, so that the second byte of a character is not taken for ASCII.</summary>
    private readonly int LengthOf(byte first) =>
        first < 0x80
        || (rules & SqlRules.TwoBytes) == 0
        || ((rules & SqlRules.ShiftJis) != 0 && first is >= 0xA1 and <= 0xDF)
            ? 1
            : 2;

    private bool Take(SqlTokenKind kind, int start, int end, int behind = 0)
    {
        // A call by a dot is a value itself.
        var isValue = IsByDot || Kind == SqlTokenKind.Parameter || IsSymbol(')') || IsSymbol(']');
        (IsByDot, _isValue) = (_isValue && IsSymbol('.'), isValue);
        Kind = kind;
        Token = _sql[start..end];
        _at = end + behind;
        return kind != SqlTokenKind.End;
    }

    private bool TakeBroken(SqlTokenKind kind, int start)
    {
        IsBroken = true;
        _coding = Coding.Unreadable;
        return Take(kind, start, _sql.Length);
    }

    private readonly int WordEnd(int at, bool withDollars)
    {
        while (At(at) is var part && IsWordPart(part) && (withDollars || part != '$'))
            at += LengthOf(part);

        return Math.Min(at, _sql.Length);
    }

    private readonly int DigitsEnd(int at)
    {
        while (IsDigit(At(at)))
            at++;

        return at;
    }

    /// <summary>Up to PostgreSQL 14, a word may follow a number directly.</summary>
    private readonly int NumberEnd(int at)
    {
        at = DigitsEnd(at);
        if (At(at) == '.' && At(at + 1) != '.')
            at = DigitsEnd(at + 1);

        var exponent = At(at + 1) is (byte)'+' or (byte)'-' ? at + 2 : at + 1;
        return (At(at) | 0x20) == 'e' && IsDigit(At(exponent)) ? DigitsEnd(exponent) : at;
    }

    private readonly int SkipBlank(int at, bool withBlocks = true)
    {
        while (true)
        {
            switch ((char)At(at))
            {
                case ' ' or '\t' or '\n' or '\r' or '\f' or '\v':
                    at++;
                    break;
                case '-' when At(at + 1) == '-':
                    at = _sql[at..].IndexOfAny((byte)'\n', (byte)'\r', (byte)0) is >= 0 and var end
                        ? at + end
                        : _sql.Length;
                    break;
                case '/' when withBlocks && At(at + 1) == '*':
                    at = CommentEnd(at + 2);
                    break;
                default:
                    return at;
            }
        }
    }

    private readonly int CommentEnd(int at)
    {
        for (var depth = 1; depth > 0; )
        {
            if (_sql[at..].IndexOfAny((byte)'*', (byte)'/') is not (>= 0 and var next))
                return _sql.Length;

            at += next;
            var change = (_sql[at], At(at + 1)) switch
            {
                ((byte)'/', (byte)'*') => 1,
                ((byte)'*', (byte)'/') => -1,
                _ => 0,
            };
            depth += change;
            at += change == 0 ? 1 : 2;
        }

        return at;
    }

    /// <summary>Reads a string or a name with a letter in front of its quote. False if there is none.</summary>
    private bool Prefixed(int start)
    {
        switch ((char)(_sql[start] | 0x20), (char)At(start + 1), (char)At(start + 2))
        {
            case ('e', '\'', _):
                return Quoted(start + 1, escapes: true);
            case ('n', '\'', _):
                return Quoted(start + 1, (rules & SqlRules.Backslashes) != 0, isReadable: false);
            case ('b' or 'x', '\'', _):
                return Quoted(start + 1, escapes: false, isReadable: false);
            case ('u', '&', '\''):
                return Quoted(start + 2, escapes: false, isReadable: false);
            case ('u', '&', '"'):
                return QuotedWord(start + 2, SqlTokenKind.EscapedWord);
            default:
                return false;
        }
    }

    private bool Quoted(int quote, bool escapes, bool isReadable = true)
    {
        var isPlain = true;
        for (var at = quote + 1; (at = NextInString(at, escapes)) >= 0; )
        {
            if (_sql[at] == '\\' || At(at + 1) == '\'')
            {
                isPlain = false;
                at += 1 + LengthOf(At(at + 1));
                continue;
            }

            // After a line break, the string continues by the same rules.
            var next = SkipBlank(at + 1, withBlocks: false);
            if (At(next) == '\'' && _sql[at..next].ContainsAny((byte)'\n', (byte)'\r'))
            {
                isReadable = false;
                at = next + 1;
                continue;
            }

            _coding =
                !isReadable ? Coding.Unreadable
                : escapes ? Coding.Escaped
                : Coding.Doubled;
            return Take(isPlain && isReadable ? SqlTokenKind.Text : SqlTokenKind.OtherText, quote + 1, at, behind: 1);
        }

        return TakeBroken(SqlTokenKind.OtherText, quote);
    }

    /// <summary>The next quote, or the next backslash that escapes; -1 if there is none.</summary>
    private readonly int NextInString(int at, bool escapes)
    {
        if (escapes && (rules & SqlRules.TwoBytes) != 0)
        {
            while (at < _sql.Length && _sql[at] is not ((byte)'\'' or (byte)'\\'))
                at += LengthOf(_sql[at]);

            return at < _sql.Length ? at : -1;
        }

        var rest = _sql[Math.Min(at, _sql.Length)..];
        var found = escapes ? rest.IndexOfAny((byte)'\'', (byte)'\\') : rest.IndexOf((byte)'\'');
        return found < 0 ? -1 : at + found;
    }

    private bool QuotedWord(int quote, SqlTokenKind kind)
    {
        for (var at = quote + 1; _sql[at..].IndexOf((byte)'"') is >= 0 and var found; at += found + 2)
        {
            if (At(at + found + 1) != '"')
                return Take(kind, quote + 1, at + found, behind: 1);
        }

        return TakeBroken(SqlTokenKind.Symbol, quote);
    }

    /// <summary>Reads a parameter, a string in dollar quotes, or a lone dollar sign.</summary>
    private bool Dollar(int start)
    {
        if (IsDigit(At(start + 1)))
            return Take(SqlTokenKind.Parameter, start, DigitsEnd(start + 1));

        var end = WordEnd(start + 1, withDollars: false);
        if (At(end) != '$')
            return Take(SqlTokenKind.Symbol, start, start + 1);

        var tag = _sql[start..++end];
        return _sql[end..].IndexOf(tag) is >= 0 and var length
            ? Take(SqlTokenKind.Text, end, end + length, behind: tag.Length)
            : TakeBroken(SqlTokenKind.OtherText, start);
    }
}
