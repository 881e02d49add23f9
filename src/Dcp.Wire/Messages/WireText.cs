using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Dcp.Wire;

/// <summary>
/// Converts between protocol text and strings without loss. The protocol's names and values are bytes in any encoding.
/// Valid UTF-8 becomes its characters. Any other byte is escaped as a lone surrogate from U+DC80 to U+DCFF, as in
/// Python's PEP 383. Logs and pages show such a byte as U+FFFD.
/// </summary>
public static class WireText
{
    private const int EscapeBase = 0xDC00;

    public static string GetString(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
            return Encoding.UTF8.GetString(bytes);

        var (text, length) = (new char[bytes.Length], 0);
        while (true)
        {
            Utf8.ToUtf16(bytes, text.AsSpan(length), out var read, out var written, replaceInvalidSequences: false);
            length += written;
            if (read == bytes.Length)
                return new string(text, 0, length);

            text[length++] = (char)(EscapeBase + bytes[read]);
            bytes = bytes[(read + 1)..];
        }
    }

    public static int GetByteCount(string text)
    {
        // An escaped byte counts as the three bytes of U+FFFD.
        var count = Encoding.UTF8.GetByteCount(text);
        return count == text.Length ? count : count - (2 * CountEscapes(text));
    }

    public static byte[] GetBytes(string text)
    {
        var bytes = new byte[GetByteCount(text)];
        GetBytes(text, bytes);
        return bytes;
    }

    /// <summary>Returns the number of bytes written.</summary>
    public static int GetBytes(ReadOnlySpan<char> text, Span<byte> bytes)
    {
        for (var length = 0; ; )
        {
            var status = Utf8.FromUtf16(text, bytes[length..], out var read, out var written, false);
            length += written;
            if (status == OperationStatus.Done)
                return length;

            if (status == OperationStatus.InvalidData && IsEscape(text[read]))
                bytes[length++] = (byte)(text[read] - EscapeBase);
            else
                length += Encoding.UTF8.GetBytes(text.Slice(read, 1), bytes[length..]);

            text = text[(read + 1)..];
        }
    }

    /// <summary>The text has bytes that do not stand for Unicode characters.</summary>
    public static bool HasEscapes(ReadOnlySpan<char> text) => CountEscapes(text) > 0;

    /// <summary>Escapes all bytes beyond ASCII, for a text that is not in UTF-8 even where it looks so.</summary>
    public static string EscapeAll(string text) =>
        Ascii.IsValid(text)
            ? text
            : new string(Array.ConvertAll(GetBytes(text), value => (char)(value < 0x80 ? value : EscapeBase + value)));

    private static bool IsEscape(char value) => value is >= '\uDC80' and <= '\uDCFF';

    private static int CountEscapes(ReadOnlySpan<char> text)
    {
        var count = 0;
        for (var i = text.IndexOfAnyInRange('\uDC80', '\uDCFF'); i >= 0 && i < text.Length; i++)
            count += IsEscape(text[i]) && (i == 0 || !char.IsHighSurrogate(text[i - 1])) ? 1 : 0;

        return count;
    }
}
