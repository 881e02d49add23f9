using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// Finds out from a statement's text which session state it may leave. In doubt it reports too much: a wrong report
/// only costs a question to the database, but missed state would reach the next client. Ordinary statements are
/// recognized by their first word and by the absence of certain characters, which is as fast as a text search. Only
/// others are read word by word.
/// </summary>
internal static class StateScan
{
    /// <summary>
    /// The effects of a text. With backslashes as escapes in strings (standard_conforming_strings = off), only plain
    /// texts can be read.
    /// </summary>
    internal static StateEffects Of(ReadOnlySpan<byte> sql, bool backslashes, CustomNames? names)
    {
        if (IsPlain(sql))
            return StateEffects.None;
        return backslashes ? StateEffects.Unknown : StatementEffects.Of(sql, names);
    }

    /// <summary>
    /// The text is a single statement of an ordinary kind, without names that could be temporary tables, and without
    /// calls of functions that may change the session.
    /// </summary>
    /// <param name="known">The functions of the database that may change the session. Null for a list of PostgreSQL's
    /// most common ones.</param>
    internal static bool IsPlain(ReadOnlySpan<byte> sql, SideEffects? known = null) =>
        LooksPlain(sql, known ?? SideEffects.None, out _);

    /// <param name="calls">The text may call functions, although none of <paramref name="known"/>.</param>
    /// <inheritdoc cref="IsPlain"/>
    internal static bool LooksPlain(ReadOnlySpan<byte> sql, SideEffects known, out bool calls)
    {
        calls = false;
        sql = SkipSpace(sql);
        var length = WordLength(sql);
        if (!IsUsual(sql[..length], out var reads))
            return length == 0 && sql.TrimStart(" \t\r\n;\0"u8).IsEmpty;
        sql = sql[length..];
        StateMarks marks = new(sql);
        while (marks.TryNext(out var at))
        {
            var rest = sql[(at + 1)..];
            var isPlain = sql[at] switch
            {
                (byte)';' => rest.TrimStart(" \t\r\n;\0"u8).IsEmpty,
                _ when rest is [(byte)'(', ..] => (calls = true) && !known.MayCall(sql, at),
                // A name with escapes may be any name.
                (byte)'&' => rest is not [(byte)'"', ..],
                (byte)'n' or (byte)'N' => !reads || at == 0 || !Begins(sql[(at - 1)..], "into"u8),
                (byte)'p' or (byte)'P' => !IsOfInterest(rest),
                _ => !FollowsValue(sql, at, out var name) || ((calls = true) && !known.MayCallByDot(name)),
            };
            if (!isPlain)
                return false;
        }

        return true;
    }

    /// <summary>
    /// INTO in a statement with this first word may create a table. In INSERT INTO and similar statements it does not.
    /// </summary>
    internal static bool MayMakeTables(ReadOnlySpan<byte> word) => !IsUsual(word, out var reads) || reads;

    /// <summary>
    /// The text names one of the functions for advisory locks, including those that end with the transaction.
    /// </summary>
    internal static bool NamesAdvisoryLock(ReadOnlySpan<byte> sql) =>
        sql.Contains((byte)'(') && (sql.IndexOf("_advisory_"u8) >= 0 || sql.IndexOf("_ADVISORY_"u8) >= 0);

    /// <summary>A plain statement that does not write to a table.</summary>
    internal static bool OnlyReads(ReadOnlySpan<byte> sql)
    {
        sql = SkipSpace(sql);
        return sql.Length > 0 && (sql[0] | 0x20) is 's' or 'f' or 'v' or 'b' or 'r' or 'e';
    }

    /// <summary>A plain statement that may take a value from a sequence: it writes, or calls a function.</summary>
    /// <param name="calls">False if the text is known to call no function.</param>
    internal static bool MayDraw(ReadOnlySpan<byte> sql, bool calls = true) =>
        !OnlyReads(sql) || (calls && sql.Contains((byte)'('));

    /// <summary>The dot after this mark may follow a value, and is not within a number, a name or a path.</summary>
    private static bool FollowsValue(ReadOnlySpan<byte> sql, int mark, out ReadOnlySpan<byte> after)
    {
        var dot = sql[mark + 1] == '.' ? mark + 1 : mark + 2;
        after = sql[(dot + 1)..];
        return sql[dot - 1] switch
        {
            (byte)'/' => sql[..dot].EndsWith("*/"u8),
            >= (byte)'0' and <= (byte)'9' => sql[..dot].TrimEnd("0123456789"u8).EndsWith((byte)'$'),
            _ => true,
        };
    }

    /// <summary>The text continues pg_temp or pg_prepared_statements after the first letter.</summary>
    private static bool IsOfInterest(ReadOnlySpan<byte> rest) =>
        Begins(rest, "g_temp"u8) || Begins(rest, "g_prepared_s"u8);

    private static bool IsUsual(ReadOnlySpan<byte> word, out bool reads)
    {
        reads = false;
        if (word.Length < 3)
            return false;
        switch (word[0] | 0x20)
        {
            case 's':
                reads = Is(word, "select"u8);
                return reads || Is(word, "savepoint"u8) || Is(word, "start"u8) || Is(word, "show"u8);
            case 'i':
                return Is(word, "insert"u8);
            case 'u':
                return Is(word, "update"u8);
            case 'd':
                return Is(word, "delete"u8);
            case 'b':
                return Is(word, "begin"u8);
            case 'c':
                return Is(word, "commit"u8) || Is(word, "copy"u8);
            case 'r':
                return Is(word, "rollback"u8) || Is(word, "release"u8);
            case 'e':
                return Is(word, "end"u8);
            case 'w':
                return reads = Is(word, "with"u8);
            case 'f':
                return Is(word, "fetch"u8);
            case 'm':
                return Is(word, "merge"u8);
            case 't':
                return Is(word, "truncate"u8);
            case 'v':
                return Is(word, "values"u8);
            default:
                return false;
        }
    }

    private static int WordLength(ReadOnlySpan<byte> sql)
    {
        var length = 0;
        while (length < sql.Length && (sql[length] | 0x20) is >= 'a' and <= 'z')
            length++;
        return length;
    }

    private static ReadOnlySpan<byte> SkipSpace(ReadOnlySpan<byte> sql)
    {
        var at = 0;
        while (at < sql.Length && sql[at] is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n')
            at++;
        return sql[at..];
    }

    /// <param name="word">Only letters.</param>
    /// <param name="other">Only small letters.</param>
    private static bool Is(ReadOnlySpan<byte> word, ReadOnlySpan<byte> other)
    {
        if (word.Length != other.Length)
            return false;
        for (var i = 0; i < word.Length; i++)
        {
            if ((word[i] | 0x20) != other[i])
                return false;
        }

        return true;
    }

    private static bool Begins(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        text.Length >= word.Length && Ascii.EqualsIgnoreCase(text[..word.Length], word);
}
