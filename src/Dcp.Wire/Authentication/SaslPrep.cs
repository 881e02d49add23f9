using System.Buffers;
using System.Text;

namespace Dcp.Wire.Authentication;

/// <summary>
/// SASLprep (RFC 4013) as PostgreSQL applies it to passwords. ASCII is never changed. Invalid UTF-8, or text that may
/// not be prepared, is used unchanged. The checks for forbidden characters use the text before its normalization.
/// </summary>
public static class SaslPrep
{
    /// <summary>The bytes that are hashed for a password.</summary>
    public static byte[] Prepare(ReadOnlySpan<byte> password) =>
        TryPrepare(password, out var prepared) ? prepared! : password.ToArray();

    public static byte[] Prepare(string password) => Prepare(WireText.GetBytes(password));

    /// <summary>
    /// False if the password is not UTF-8, is empty after the preparation, or has a character that is forbidden or
    /// unknown to Unicode 3.2.
    /// </summary>
    public static bool TryPrepare(ReadOnlySpan<byte> password, out byte[]? prepared)
    {
        prepared = null;
        if (Ascii.IsValid(password))
        {
            prepared = password.ToArray();
            return true;
        }
        if (!TryMap(password, out var mapped) || mapped.Count == 0)
            return false;
        var tables = SaslPrepTables.Instance;
        if (mapped.Exists(tables.IsProhibited) || !SatisfiesBidiRules(tables, mapped))
            return false;
        StringBuilder text = new();
        foreach (var codePoint in NfkcNormalizer.Normalize(mapped))
            text.Append(new Rune(codePoint));
        prepared = Encoding.UTF8.GetBytes(text.ToString());
        return true;
    }

    private static bool TryMap(ReadOnlySpan<byte> password, out List<int> mapped)
    {
        mapped = [];
        var tables = SaslPrepTables.Instance;
        while (!password.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(password, out var rune, out var consumed) != OperationStatus.Done)
                return false;
            password = password[consumed..];
            if (tables.IsSpace(rune.Value))
                mapped.Add(' ');
            else if (!tables.MapsToNothing(rune.Value))
                mapped.Add(rune.Value);
        }
        return true;
    }

    /// <summary>
    /// RFC 3454, section 6: text with right-to-left characters must begin and end with one, and contain no
    /// left-to-right ones.
    /// </summary>
    private static bool SatisfiesBidiRules(SaslPrepTables tables, List<int> codePoints)
    {
        if (!codePoints.Exists(tables.IsRightToLeft))
            return true;
        return tables.IsRightToLeft(codePoints[0])
            && tables.IsRightToLeft(codePoints[^1])
            && !codePoints.Exists(tables.IsLeftToRight);
    }
}
