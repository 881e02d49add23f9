namespace Dcp.Server.Sql;

/// <summary>The kinds of tokens of <see cref="SqlLexer"/>.</summary>
internal enum SqlTokenKind : byte
{
    End,

    /// <summary>A name or keyword without quotes.</summary>
    Word,

    /// <summary>A name in double quotes. The token's text does not include them.</summary>
    QuotedWord,

    /// <summary>A name with Unicode escapes (<c>U&amp;"…"</c>), which may be any name.</summary>
    EscapedWord,

    /// <summary>A string constant that needs no decoding. The token's text does not include the quotes.</summary>
    PlainString,

    /// <summary>Any other string constant: with escapes, doubled quotes, a prefix, or in several parts.</summary>
    EncodedString,

    Number,

    /// <summary>A dollar sign with a number.</summary>
    Parameter,

    Semicolon,

    /// <summary>A single character of any other kind.</summary>
    Symbol,
}
