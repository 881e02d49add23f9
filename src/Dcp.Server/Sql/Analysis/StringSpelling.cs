using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.Server.Sql;

/// <summary>
/// Reads a string in any spelling, to search it for names. What an escape outside ASCII means depends on the database's
/// encoding, so the result is not fit to be a value.
/// </summary>
internal static partial class StringSpelling
{
    private const string Continuation = @"'(?>\s|--[^\r\n]*)*'";

    /// <summary>The text of the lexer's current string.</summary>
    internal static string Approximate(scoped in SqlLexer lexer)
    {
        if (lexer.TryGetString(out var text))
            return Encoding.UTF8.GetString(text);

        var pattern = lexer.HasUnicodePrefix ? UnicodeEscapePattern() : EscapePattern();
        return pattern.Replace(Encoding.UTF8.GetString(lexer.Token), Decode);
    }

    private static string Decode(Match escape) =>
        escape.Groups["hex"] is { Success: true } hex
            ? FromCode(uint.Parse(hex.ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture))
        : escape.Groups["octal"] is { Success: true } octal ? FromCode(Convert.ToUInt32(octal.Value, 8))
        : escape.Groups["space"].Success ? " "
        : escape.Groups["self"].Value;

    /// <summary>Any letter can stand for those outside ASCII, which are all allowed in names.</summary>
    private static string FromCode(uint code) => code < 0x80 ? $"{(char)code}" : "\u00E9";

    [GeneratedRegex(
        @"\\(x(?<hex>[0-9a-fA-F]{1,2})|u(?<hex>[0-9a-fA-F]{4})|U(?<hex>[0-9a-fA-F]{8})|(?<octal>[0-7]{1,3})"
            + @"|(?<space>[bfnrtv])|(?<self>.))|'(?<self>')|"
            + Continuation
    )]
    private static partial Regex EscapePattern();

    [GeneratedRegex(@"\\((?<hex>[0-9a-fA-F]{4})|\+(?<hex>[0-9a-fA-F]{6})|(?<self>\\))|'(?<self>')|" + Continuation)]
    private static partial Regex UnicodeEscapePattern();
}
