using System.Text;

namespace Dcp.Wire.Authentication;

/// <summary>Base64 with stricter rules than .NET's decoder: no white space, full padding, no unused bits.</summary>
internal static class StrictBase64
{
    public static bool TryDecode(string text, out byte[] bytes)
    {
        bytes = new byte[text.Length];
        if (!Convert.TryFromBase64String(text, bytes, out var length))
            return false;
        bytes = bytes[..length];
        return Convert.ToBase64String(bytes) == text;
    }

    /// <summary>Decodes a text with exactly the length of a key.</summary>
    public static bool TryDecodeKey(string text, out byte[] bytes) =>
        TryDecode(text, out bytes) && bytes.Length == ScramKeys.KeyLength;

    public static string Encode(ReadOnlySpan<byte> bytes) => Convert.ToBase64String(bytes);

    /// <summary>The bytes of a message whose text was read as Latin-1, so that none of them changes.</summary>
    public static byte[] ToLatin1Bytes(string text) => Encoding.Latin1.GetBytes(text);
}
