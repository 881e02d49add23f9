namespace Dcp.Server.Sql;

/// <summary>The settings of a session that decide where a string or a name ends.</summary>
[Flags]
internal enum LexerRules : byte
{
    /// <summary>UTF8, and standard_conforming_strings = on.</summary>
    Standard = 0,

    /// <summary>standard_conforming_strings = off: a backslash escapes in every string.</summary>
    BackslashEscapes = 1 << 0,

    /// <summary>The client's encoding is not UTF8.</summary>
    NonUtf8 = 1 << 1,

    /// <summary>The second byte of a character may look like ASCII: BIG5, GBK, GB18030, JOHAB, UHC and SJIS.</summary>
    AsciiUnsafe = 1 << 2,

    /// <summary>As <see cref="AsciiUnsafe"/>, but the bytes from 0xA1 to 0xDF are characters by themselves.</summary>
    ShiftJis = 1 << 3,

    /// <summary>A statement that is not answered yet may change these settings.</summary>
    Uncertain = 1 << 4,
}
