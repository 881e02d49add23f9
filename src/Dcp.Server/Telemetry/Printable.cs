using System.Globalization;
using System.Text;

namespace Dcp.Server.Telemetry;

/// <summary>Replaces control characters, which a name from a client can bring into a terminal or the log.</summary>
internal static class Printable
{
    internal static string Sanitize(string text) => Decode(Encoding.UTF8.GetBytes(text));

    internal static string Decode(ReadOnlySpan<byte> utf8) =>
        utf8.ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? string.Concat(Encoding.UTF8.GetString(utf8).Select(c => IsPrintable(c) ? c : '\uFFFD'))
            : Encoding.ASCII.GetString(utf8);

    private static bool IsPrintable(char c) =>
        !char.IsControl(c)
        && char.GetUnicodeCategory(c)
            is not (UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
