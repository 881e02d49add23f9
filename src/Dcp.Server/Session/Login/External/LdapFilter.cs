using System.Formats.Asn1;
using System.Globalization;
using System.Text;

namespace Dcp.Server.Session;

/// <summary>
/// Translates a search filter from text (RFC 4515) to bytes (RFC 4511, 4.5.1.7): and, or, not, equality, order,
/// presence, substrings. Extensible matches are not supported.
/// </summary>
internal ref struct LdapFilter
{
    private const int MaxDepth = 20;

    private readonly ReadOnlySpan<char> _text;
    private readonly AsnWriter _output;
    private int _position;

    private LdapFilter(ReadOnlySpan<char> text, AsnWriter output)
    {
        _text = text;
        _output = output;
    }

    /// <summary>False if the text is not a supported filter.</summary>
    internal static bool TryWrite(string text, AsnWriter output)
    {
        LdapFilter filter = new(text.StartsWith('(') ? text : $"({text})", output);
        return filter.TryWriteFilter(0) && filter._position == filter._text.Length;
    }

    /// <summary>Escapes a value for use in a filter's text.</summary>
    internal static string Escape(string value)
    {
        StringBuilder escaped = new();
        foreach (var c in value)
        {
            if (c is '*' or '(' or ')' or '\\' or '\0')
                escaped.Append('\\').Append(((int)c).ToString("x2", CultureInfo.InvariantCulture));
            else
                escaped.Append(c);
        }

        return escaped.ToString();
    }

    private static Asn1Tag ContextTag(int number) => new(TagClass.ContextSpecific, number);

    private bool TryWriteFilter(int depth)
    {
        if (depth > MaxDepth || !TrySkip('(') || _position >= _text.Length)
            return false;
        var isValid = _text[_position] switch
        {
            '&' => TryWriteSet(0, depth),
            '|' => TryWriteSet(1, depth),
            '!' => TryWriteNot(depth),
            _ => TryWriteItem(),
        };
        return isValid && TrySkip(')');
    }

    private bool TryWriteSet(int tag, int depth)
    {
        _position++;
        using (_output.PushSetOf(ContextTag(tag)))
        {
            while (_position < _text.Length && _text[_position] == '(')
            {
                if (!TryWriteFilter(depth + 1))
                    return false;
            }
        }

        return true;
    }

    private bool TryWriteNot(int depth)
    {
        _position++;
        using (_output.PushSequence(ContextTag(2)))
            return TryWriteFilter(depth + 1);
    }

    private bool TryWriteItem()
    {
        var end = _text[_position..].IndexOfAny('(', ')');
        if (end <= 0)
            return false;
        var item = _text.Slice(_position, end);
        _position += end;
        var equalsIndex = item.IndexOf('=');
        if (equalsIndex < 1)
            return false;
        var operatorPrefix = item[equalsIndex - 1];
        var attribute = (
            operatorPrefix is '>' or '<' or '~' ? item[..(equalsIndex - 1)] : item[..equalsIndex]
        ).ToString();
        if (operatorPrefix == ':' || attribute.Length == 0)
            return false;
        var value = item[(equalsIndex + 1)..];
        if (operatorPrefix is '>' or '<' or '~')
            return TryWriteComparison(
                operatorPrefix == '>' ? 5
                    : operatorPrefix == '<' ? 6
                    : 8,
                attribute,
                value
            );
        if (value is "*")
        {
            _output.WriteOctetString(Encoding.UTF8.GetBytes(attribute), ContextTag(7));
            return true;
        }

        return value.Contains('*') ? TryWriteSubstrings(attribute, value) : TryWriteComparison(3, attribute, value);
    }

    private readonly bool TryWriteComparison(int tag, string attribute, ReadOnlySpan<char> value)
    {
        if (Unescape(value) is not { } bytes)
            return false;
        using (_output.PushSequence(ContextTag(tag)))
        {
            _output.WriteOctetString(Encoding.UTF8.GetBytes(attribute));
            _output.WriteOctetString(bytes);
        }

        return true;
    }

    private readonly bool TryWriteSubstrings(string attribute, ReadOnlySpan<char> value)
    {
        using (_output.PushSequence(ContextTag(4)))
        {
            _output.WriteOctetString(Encoding.UTF8.GetBytes(attribute));
            using (_output.PushSequence())
            {
                foreach (var part in value.Split('*'))
                {
                    if (part.Start.Value == part.End.Value)
                        continue;
                    if (Unescape(value[part]) is not { } bytes)
                        return false;
                    var partTag =
                        part.Start.Value == 0 ? 0
                        : part.End.Value == value.Length ? 2
                        : 1;
                    _output.WriteOctetString(bytes, ContextTag(partTag));
                }
            }
        }

        return true;
    }

    private static byte[]? Unescape(ReadOnlySpan<char> text)
    {
        List<byte> bytes = [];
        while (!text.IsEmpty)
        {
            var backslashIndex = text.IndexOf('\\');
            var literalText = backslashIndex < 0 ? text : text[..backslashIndex];
            bytes.AddRange(Encoding.UTF8.GetBytes(literalText.ToString()));
            if (backslashIndex < 0)
                break;
            if (
                text.Length < backslashIndex + 3
                || !byte.TryParse(text.Slice(backslashIndex + 1, 2), NumberStyles.HexNumber, null, out var code)
            )
                return null;
            bytes.Add(code);
            text = text[(backslashIndex + 3)..];
        }

        return [.. bytes];
    }

    private bool TrySkip(char expected)
    {
        if (_position >= _text.Length || _text[_position] != expected)
            return false;
        _position++;
        return true;
    }
}
