using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Reads the short statements that dcp answers itself. It accepts only texts that the database certainly accepts.
/// </summary>
internal static class LoneStatement
{
    /// <summary>The database truncates a longer identifier, and sends a notice.</summary>
    private const int MaxNameLength = 63;

    /// <summary>Reads the first token. False unless the text is complete and means the same in any encoding.</summary>
    internal static bool TryBegin(ClientRequest request, out SqlLexer lexer)
    {
        var sql = request.Sql[..Math.Max(0, request.Sql.IndexOf((byte)0))];
        lexer = new SqlLexer(sql);
        return Ascii.IsValid(sql) && lexer.Read();
    }

    /// <summary>The token is a valid name. No reserved word has a digit, whereas programs number their names.</summary>
    internal static bool IsValidName(in SqlLexer lexer) =>
        lexer
            is { IsName: true, IsUnterminated: false, HasUnicodePrefix: false, Token.Length: > 0 and <= MaxNameLength }
        && (lexer.Kind == SqlTokenKind.QuotedWord || lexer.Token.ContainsAnyInRange((byte)'0', (byte)'9'));

    /// <summary>The text has nothing but semicolons and complete comments.</summary>
    internal static bool IsEmpty(ReadOnlySpan<byte> text)
    {
        if (!text.ContainsAnyExcept("; \n"u8))
            return true;
        const int MaxLength = 1024;
        if (text.Length > MaxLength)
            return false;

        // An unterminated comment is an error. It is detected because it swallows the added semicolon.
        Span<byte> terminatedText = stackalloc byte[text.Length + 2];
        text.CopyTo(terminatedText);
        "\n;"u8.CopyTo(terminatedText[^2..]);
        SqlLexer lexer = new(terminatedText);
        while (lexer.Read() && lexer.Kind == SqlTokenKind.Semicolon)
        {
            if (lexer.Remaining.IsEmpty)
                return true;
        }

        return false;
    }
}
