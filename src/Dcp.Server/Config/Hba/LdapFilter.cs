using System.Buffers;
using System.Formats.Asn1;
using System.Globalization;
using System.Text;

namespace Dcp.Server.Config.Hba;

/// <summary>
/// Translates a search filter from text (RFC 4515) to bytes (RFC 4511, 4.5.1.7). Like OpenLDAP's library, which
/// PostgreSQL uses, it also accepts spaces between a filter's parts, and the escapes of RFC 1960.
/// </summary>
internal ref struct LdapFilter
{
    private const int MaxDepth = 20;
    private const string Spaces = " \t\n";

    /// <summary>The characters of names, OIDs and options. Some directories also have names with underscores.</summary>
    private static readonly SearchValues<char> s_nameChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-.;_"
    );

    private readonly ReadOnlySpan<char> _text;
    private readonly AsnWriter _output;
    private int _position;

    private LdapFilter(ReadOnlySpan<char> text, AsnWriter output)
    {
        _text = text;
        _output = output;
    }

    /// <summary>False if the text is not a filter.</summary>
    internal static bool TryWrite(string text, AsnWriter output)
    {
        var start = text.AsSpan().TrimStart(' ');
        LdapFilter filter = new(start is ['(', ..] ? start : $"({start})", output);
        return filter.TryWriteFilter(0) && filter._position == filter._text.Length;
    }

    internal static bool IsValid(string text) => TryWrite(text, new AsnWriter(AsnEncodingRules.BER));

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

    private static bool IsName(ReadOnlySpan<char> text) => !text.IsEmpty && !text.ContainsAnyExcept(s_nameChars);

    private bool TryWriteFilter(int depth)
    {
        if (depth > MaxDepth || !TrySkip('('))
            return false;
        var isValid =
            TrySkip('&') ? TryWriteSet(0, depth)
            : TrySkip('|') ? TryWriteSet(1, depth)
            : TrySkip('!') ? TryWriteNot(depth)
            : TryWriteItem();
        return isValid && TrySkip(')');
    }

    private bool TryWriteSet(int tag, int depth)
    {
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
        using (_output.PushSequence(ContextTag(2)))
            return TryWriteFilter(depth + 1);
    }

    private bool TryWriteItem()
    {
        var item = _text[_position..];
        if (IndexOfUnescaped(item, "()") is >= 0 and var end)
            item = item[..end];
        _position += item.Length;
        var equalsIndex = item.IndexOf('=');
        if (equalsIndex < 1)
            return false;
        var attribute = item[..equalsIndex];
        var value = item[(equalsIndex + 1)..];
        return attribute[^1] switch
        {
            '>' => TryWriteComparison(5, attribute[..^1], value),
            '<' => TryWriteComparison(6, attribute[..^1], value),
            '~' => TryWriteComparison(8, attribute[..^1], value),
            ':' => TryWriteExtensible(attribute[..^1].ToString(), value),
            _ when !IsName(attribute) => false,
            _ when value is "*" => WritePresence(attribute),
            _ when IndexOfUnescaped(value, "*") >= 0 => TryWriteSubstrings(attribute, value),
            _ => TryWriteComparison(3, attribute, value),
        };
    }

    private readonly bool WritePresence(ReadOnlySpan<char> attribute)
    {
        WriteName(attribute, ContextTag(7));
        return true;
    }

    /// <param name="subject"><c>[ATTRIBUTE][:dn][:RULE]</c>, with at least the attribute or the rule.</param>
    private readonly bool TryWriteExtensible(string subject, ReadOnlySpan<char> value)
    {
        var parts = subject.Split(':');
        var matchesDn = parts is [_, var flag, ..] && flag.Equals("dn", StringComparison.OrdinalIgnoreCase);
        var (attribute, rules) = (parts[0], parts[(matchesDn ? 2 : 1)..]);
        var isValid = rules switch
        {
            [] => IsName(attribute),
            [var name] => IsName(name) && (attribute.Length == 0 || IsName(attribute)),
            _ => false,
        };
        if (!isValid || Unescape(value) is not { } bytes)
            return false;
        using (_output.PushSequence(ContextTag(9)))
        {
            if (rules is [var rule])
                WriteName(rule, ContextTag(1));
            if (attribute.Length > 0)
                WriteName(attribute, ContextTag(2));
            _output.WriteOctetString(bytes, ContextTag(3));
            if (matchesDn)
                _output.WriteBoolean(true, ContextTag(4));
        }

        return true;
    }

    private readonly bool TryWriteComparison(int tag, ReadOnlySpan<char> attribute, ReadOnlySpan<char> value)
    {
        if (!IsName(attribute) || Unescape(value) is not { } bytes)
            return false;
        using (_output.PushSequence(ContextTag(tag)))
        {
            WriteName(attribute);
            _output.WriteOctetString(bytes);
        }

        return true;
    }

    private readonly bool TryWriteSubstrings(ReadOnlySpan<char> attribute, ReadOnlySpan<char> value)
    {
        // The protocol needs at least one part.
        if (!value.ContainsAnyExcept('*'))
            return false;
        using (_output.PushSequence(ContextTag(4)))
        {
            WriteName(attribute);
            using (_output.PushSequence())
            {
                // The tags are 0 for the initial part, 1 for any other, and 2 for the final one.
                for (var tag = 0; !value.IsEmpty; tag = 1)
                {
                    var end = IndexOfUnescaped(value, "*");
                    if (Unescape(end < 0 ? value : value[..end]) is not { } bytes)
                        return false;
                    if (bytes.Length > 0)
                        _output.WriteOctetString(bytes, ContextTag(end < 0 ? 2 : tag));
                    value = end < 0 ? [] : value[(end + 1)..];
                }
            }
        }

        return true;
    }

    private readonly void WriteName(ReadOnlySpan<char> name, Asn1Tag? tag = null) =>
        _output.WriteOctetString(Encoding.UTF8.GetBytes(name.ToString()), tag);

    private static int IndexOfUnescaped(ReadOnlySpan<char> text, string wanted)
    {
        for (var i = 0; i < text.Length; i += text[i] == '\\' ? 2 : 1)
        {
            if (wanted.Contains(text[i]))
                return i;
        }

        return -1;
    }

    /// <summary>Null if the value has an invalid escape, or an asterisk without one.</summary>
    private static byte[]? Unescape(ReadOnlySpan<char> text)
    {
        List<byte> bytes = [];
        while (text.IndexOfAny('\\', '*') is >= 0 and var index)
        {
            bytes.AddRange(Encoding.UTF8.GetBytes(text[..index].ToString()));
            switch (text[index..])
            {
                case ['\\', '*' or '(' or ')' or '\\', ..]:
                    bytes.Add((byte)text[index + 1]);
                    text = text[(index + 2)..];
                    break;
                case ['\\', var high, var low, ..] when char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low):
                    bytes.AddRange(Convert.FromHexString(text.Slice(index + 1, 2)));
                    text = text[(index + 3)..];
                    break;
                default:
                    return null;
            }
        }

        return [.. bytes, .. Encoding.UTF8.GetBytes(text.ToString())];
    }

    /// <summary>Skips this character and the spaces after it.</summary>
    private bool TrySkip(char expected)
    {
        if (_position >= _text.Length || _text[_position] != expected)
            return false;
        _position = _text.Length - _text[(_position + 1)..].TrimStart(Spaces).Length;
        return true;
    }
}
