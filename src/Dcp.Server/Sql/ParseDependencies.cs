using System.Text;

namespace Dcp.Server.Sql;

/// <summary>The things other than the schema that PostgreSQL builds into a statement when it parses the text.</summary>
[Flags]
internal enum ParseDependencies : byte
{
    None = 0,

    /// <summary>The client's encoding, because the text is not ASCII.</summary>
    Encoding = 1 << 0,

    /// <summary><see cref="SettingNames.NullSettings"/>, because the text may compare a value with NULL.</summary>
    Nulls = 1 << 1,

    /// <summary><see cref="SettingNames.LiteralSettings"/>, because the text has a string constant.</summary>
    Literals = 1 << 2,

    /// <summary>The time, because a constant may contain 'now', 'today' or a similar word.</summary>
    Clock = 1 << 3,

    /// <summary>The search path. The scan does not report it, because almost any text depends on it.</summary>
    Names = 1 << 4,
}

/// <summary>Finds the <see cref="ParseDependencies"/> of a text.</summary>
internal static class ParseDependencyScan
{
    /// <param name="sql">The part of a Parse's body after the name.</param>
    internal static ParseDependencies Find(ReadOnlySpan<byte> sql, LexerRules rules)
    {
        var text = sql.IndexOf((byte)0) is >= 0 and var end ? sql[..end] : sql;
        var dependencies = Ascii.IsValid(text) ? ParseDependencies.None : ParseDependencies.Encoding;
        SqlLexer lexer = new(text, rules);
        for (var isNullTest = false; lexer.Read(); isNullTest = lexer.Is("is"u8) || lexer.Is("not"u8))
        {
            if (lexer.Is("null"u8) && !isNullTest)
                dependencies |= ParseDependencies.Nulls;
            else if (lexer.IsString)
                dependencies |= ParseDependencies.Literals | (MayBeRelativeTime(lexer) ? ParseDependencies.Clock : 0);
        }

        return dependencies;
    }

    private static bool MayBeRelativeTime(scoped in SqlLexer lexer)
    {
        if (!lexer.TryGetString(out var text))
            return true;

        var start = 0;
        for (var i = 0; i <= text.Length; i++)
        {
            if (i < text.Length && char.IsAsciiLetter((char)text[i]))
                continue;
            if (IsRelativeTime(text[start..i]))
                return true;
            start = i + 1;
        }

        return false;
    }

    private static bool IsRelativeTime(ReadOnlySpan<byte> word) =>
        Ascii.EqualsIgnoreCase(word, "now"u8)
        || Ascii.EqualsIgnoreCase(word, "today"u8)
        || Ascii.EqualsIgnoreCase(word, "tomorrow"u8)
        || Ascii.EqualsIgnoreCase(word, "yesterday"u8);
}
